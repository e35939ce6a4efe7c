import Mosaic

/// What a request says of how its scenes are read.
struct ReadingWishes: Sendable {
    /// What they are; nil: names and metadata tell.
    var product: Product?
    /// The words of its formulas that bands may have as their own names; nil: any name that they have.
    var words: Set<String>? = []
    /// Its own masks, with `{scene}` where the name of a scene belongs.
    private var maskFile: String?
    var filter: ItemFilter?
    /// Whether scenes keep all properties of their items, and not only those of the filter.
    var keepsProperties = false

    private(set) var assignsBands = false
    private(set) var readsMasks = true
    /// Whether its outputs make sense only of several scenes.
    private(set) var looksOverTime = false
    private(set) var searchedDates: DateRange?
    private var dates: DateRange?

    init() {}

    /// - Throws: `RequestError` for a product that there is not, and a formula that cannot be read.
    init(_ request: MosaicRequest) throws {
        product = try request.product.map(Product.init(requested:))
        (words, maskFile) = (try request.namedWords(), request.maskFile)
        filter = try request.filter.map(ItemFilter.init)
        (assignsBands, readsMasks) = (!request.bands.isEmpty, request.mask != .none && maskFile == nil)
        (dates, searchedDates) = (request.datetime ?? request.search?.datetime, request.search?.datetime)
        looksOverTime =
            try request.select != .first || request.each != nil
            || SpectralIndex.resolve(request).contains(where: \.isOverTime)
    }

    /// Whether a step of a cube has one of the request's dates.
    func wants(_ date: SceneDate?) -> Bool { dates.flatMap { date?.belongs(to: $0) } ?? true }

    /// Whether a cube of this period may have such a step.
    func mayWant(_ period: SceneDate?) -> Bool {
        guard let period, let dates else { return true }
        return period.start <= dates.end ?? .infinity
            && dates.start ?? -.infinity <= period.end ?? period.start
    }

    /// Of some names of bands, the place of the one that each word means: the same name, else the only one
    /// that contains the word, as `250m_16_days_NDVI` does.
    func places(among names: [NameWords]) -> [String: Int] {
        var found: [String: Int] = [:]
        for word in words ?? Set(names.map(\.identifier).filter(BandWords.isBand)) {
            let wanted = NameWords(word)
            let all = names.indices.filter { names[$0].range(of: wanted) != nil }
            let near = all.filter {
                all.count == 1 || names[$0].range(of: wanted).map(names[$0].isQualified) == false
            }
            found[word] = near.first { names[$0].words == wanted.words } ?? (near.count == 1 ? near[0] : nil)
        }
        return found.filter { $0.key != BandName.classification }
    }

    /// Whether a file is one of the request's own masks. One that is named as its scene is that scene.
    func isMask(_ path: String) -> Bool {
        guard let maskFile else { return false }
        let parts = maskFile.split(separator: "{scene}", omittingEmptySubsequences: false)
        guard parts.count > 1, let first = parts.first, let last = parts.last else { return false }
        let isMarked = BandFileName.stem(String(last)).contains(where: \.isLetter) || !first.isEmpty
        return isMarked && path.hasSuffix(last)
            && (first.isEmpty || ("/" + path).contains(first.hasPrefix("/") ? first : "/" + first))
    }
}
