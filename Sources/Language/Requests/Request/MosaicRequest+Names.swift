/// Resolves the identifiers in a request's formulas against the bands of its scenes and against its
/// trained models.
extension MosaicRequest {
    /// Returns the identifiers, other than common band names, that scenes may store as bands.
    ///
    /// - Throws: `RequestError` for a formula that cannot be read.
    public func bandIdentifiers() throws -> Set<String> {
        let outputs = try RequestedOutputs(self)
        _ = try SceneCondition(of: self)
        let condition =
            try condition.map { try ExpressionParser.parse($0, in: outputs.scope).bandIdentifiers } ?? []
        return outputs.bandIdentifiers.union(condition).union(
            try outputs.guide()?.named.planes[0].bandIdentifiers ?? [])
    }

    /// Returns a copy in which these names refer to stored bands.
    public func reading(storedBands: some Sequence<String>) -> MosaicRequest {
        var request = self
        request.formulaNames.storedBands = Set(storedBands)
        return request
    }

    /// The sorted identifiers that refer to stored bands, such as a precomputed `ndvi`.
    public var storedBands: [String] { formulaNames.storedBands.sorted() }

    /// Returns the request with the band names of its scenes and the signatures and options of its models.
    ///
    /// The bands come first, because a model's feature that is a stored band needs no training options.
    public func resolved(ownBands: some Sequence<String>, models: [String: PlannedModel]?) -> MosaicRequest {
        var request = reading(storedBands: ownBands)
        request.formulaNames.models = models?.mapValues(\.signature) ?? [:]
        request.adoptTrainingOptions()
        return request
    }

    /// Whether only the file of a model can tell which bands it reads.
    ///
    /// - Throws: `RequestError` for a formula that cannot be read.
    public func hasUnresolvedArguments() throws -> Bool {
        try models != nil
            && RequestedOutputs(self).all.flatMap(\.planes).contains(where: \.hasUnresolvedArguments)
    }

    /// - Parameter known: the names that its scenes have for their bands.
    /// - Throws: `RequestError` that points at an unknown identifier, and suggests the nearest name.
    public func checkIdentifiers(among known: Set<String>) throws {
        var request = self
        request.formulaNames.sceneBands = known
        _ = try request.neededBands()
    }
}
