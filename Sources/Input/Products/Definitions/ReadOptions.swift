package import Basics
package import Requests

/// Holds the options of a request that affect how its scenes are found and read.
package struct ReadOptions: Sendable {
    /// The product that the user specified, or nil to detect it from names and metadata.
    package var product: Product?
    /// The identifiers in the formulas that may be band names, or nil to accept all bands.
    package var identifiers: Set<String>? = []
    /// The path of the custom masks, in which `{scene}` is replaced by the name of each scene.
    private var maskFile: String?
    package var filter: ItemFilter?
    /// Whether scenes keep all properties of their items, and not only those of the filter.
    package var keepsProperties = false

    /// Whether scenes get `Scene.itemProperties`.
    package private(set) var needsItemProperties = false
    /// Whether the request maps band names to band numbers itself.
    package private(set) var assignsBands = false
    package private(set) var readsMasks = true
    /// Whether the outputs need a time series of scenes.
    package private(set) var needsTimeSeries = false
    package private(set) var each: PeriodRule?
    package private(set) var searchedDates: DateRange?
    private var dates: DateRange?
    /// Whether the skipped entries of folders are listed.
    package private(set) var listsSkipped = false
    /// The file names of the request's layers and other inputs that are no scenes.
    private var otherInputs: Set<String> = []

    package init() {}

    /// - Throws: `RequestError` for an unknown product, and a formula that cannot be read.
    package init(_ request: MosaicRequest) throws {
        product = try request.product.map(Product.init(requested:))
        identifiers = try request.bandIdentifiers()
        maskFile = request.maskFile
        listsSkipped = true
        let others = [request.clipPath, request.fieldsPath, maskFile].compactMap(\.self)
        otherInputs = Set((request.rasterPaths + others).map(SourceAddress.name))
        needsItemProperties = request.needsItemProperties
        filter = try request.filter.map(ItemFilter.init)
        assignsBands = !request.bands.isEmpty
        readsMasks = request.mask != .none && maskFile == nil
        dates = request.datetime ?? request.search?.datetime
        searchedDates = request.search?.datetime
        each = request.each
        // `select` is the compositing method, and `each` asks for one mosaic per period.
        needsTimeSeries =
            try request.select != .first || request.each != nil
            || OutputLayer.resolve(request).contains(where: \.isOverTime)
    }

    /// Whether a time step of a data cube has one of the request's dates.
    package func wants(_ date: SceneDate?) -> Bool { dates.flatMap { date?.belongs(to: $0) } ?? true }

    /// Whether a data cube of this period may have a time step with one of the request's dates.
    package func mayWant(_ period: SceneDate?) -> Bool {
        guard let period, let dates else { return true }
        return period.start <= dates.end ?? .infinity
            && dates.start ?? -.infinity <= period.end ?? period.start
    }

    /// Maps each identifier to the index of its band: the one with the same name, or else the only one whose
    /// name contains it, as `250m_16_days_NDVI` contains `ndvi`.
    package func bandIndices(among names: [NameWords]) -> [String: Int] {
        var found: [String: Int] = [:]
        for word in identifiers ?? Set(names.map(\.identifier).filter(FormulaNames.isBand)) {
            let wanted = NameWords(word)
            let containing = names.indices.filter { names[$0].range(of: wanted) != nil }
            let candidates = containing.filter {
                containing.count == 1 || names[$0].range(of: wanted).map(names[$0].isQualified) == false
            }
            found[word] =
                candidates.first { names[$0].words == wanted.words }
                ?? (candidates.count == 1 ? candidates[0] : nil)
        }
        return found.filter { $0.key != BandName.classification }
    }

    /// Returns whether the request reads a file as something other than a scene.
    package func isOtherInput(_ path: String) -> Bool {
        isMask(path) || otherInputs.contains(SourceAddress.name(of: path))
    }

    /// Returns whether a file is one of the custom masks. A mask named exactly like its scene is the scene.
    package func isMask(_ path: String) -> Bool {
        guard let maskFile else { return false }
        let parts = maskFile.split(separator: "{scene}", omittingEmptySubsequences: false)
        guard parts.count > 1, let first = parts.first, let last = parts.last else { return false }
        let isMarked = BandFileName.stem(String(last)).contains(where: \.isLetter) || !first.isEmpty
        return isMarked && path.hasSuffix(last)
            && (first.isEmpty || ("/" + path).contains(first.hasPrefix("/") ? first : "/" + first))
    }
}
