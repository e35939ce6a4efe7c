extension MosaicRequest {
    /// The words in its formulas, other than common names, that scenes may have bands for.
    ///
    /// - Throws: `RequestError` for a formula that cannot be read.
    public func namedWords() throws -> Set<String> {
        let outputs = try RequestedOutputs(self)
        _ = try SceneCondition(of: self)
        let condition = try condition.map { try ExpressionParser.parse($0, in: outputs.scope).words } ?? []
        return outputs.words.union(condition).union(try outputs.guide()?.named.planes[0].words ?? [])
    }

    /// The same request where these words are bands under their own names.
    public func reading(own: some Sequence<String>) -> MosaicRequest {
        var request = self
        request.words.own = Set(own)
        return request
    }

    /// The same request with what the files of its models say.
    public func calling(_ models: [String: PlannedModel]?) -> MosaicRequest {
        var request = self
        request.words.models = models?.mapValues(\.signature) ?? [:]
        request.adoptTrainingOptions()
        return request
    }

    /// Whether only the file of a model can tell which bands it reads.
    ///
    /// - Throws: `RequestError` for a formula that cannot be read.
    public func hasOpenArguments() throws -> Bool {
        try models != nil && RequestedOutputs(self).all.flatMap(\.planes).contains(where: \.isOpen)
    }

    /// - Parameter known: the names that its scenes have for their bands.
    /// - Throws: `RequestError` that points at a word which means nothing, and proposes the nearest name.
    public func checkWords(among known: Set<String>) throws {
        var request = self
        request.words.known = known
        _ = try request.neededBands()
    }
}
