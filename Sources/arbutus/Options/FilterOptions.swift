import ArgumentParser
import Mosaic

/// Which scenes of a catalogue are wanted, besides their area.
struct FilterOptions: ParsableArguments {
    @Option(
        name: .customLong("collection"),
        help: ArgumentHelp(
            "Collection to search, in order of preference; repeatable (default for jobs: Sentinel-2 L2A).",
            valueName: "name"))
    var collections: [String] = []

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "Use only scenes of these dates: 2024-07, 2024-07-01/2024-07-31 or 2024-07-01/.. (default: "
                + "all; in catalogues, the periods of the formulas, or the last 12 months).",
            valueName: "period"))
    var datetime: String?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("Exclude scenes with a higher cloud cover.", valueName: "percent"))
    var maxCloud: String?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "Maximum acquisitions per tile: the newest, or the clearest with --select least-cloud.",
            valueName: "n"))
    var limit: String?

    /// The first of the options that was given.
    var given: String? {
        let options = [
            ("--collection", !collections.isEmpty), ("--datetime", datetime != nil),
            ("--max-cloud", maxCloud != nil), ("--limit", limit != nil),
        ]
        return options.first { $0.1 }?.0
    }

    /// The first of the options that only a search understands.
    var givenForSearch: String? {
        !collections.isEmpty ? "--collection" : limit != nil ? "--limit" : nil
    }

    /// Lays the options that also choose among named scenes over a request.
    ///
    /// - Throws: `RequestError` for a value that cannot be understood.
    func apply(to request: inout MosaicRequest) throws {
        var query = SceneQuery(stac: "")
        (query.datetime, query.maxCloud) = (request.datetime, request.maxCloud)
        try apply(to: &query)
        (request.datetime, request.maxCloud) = (query.datetime, query.maxCloud)
    }

    /// Lays the options over a query.
    ///
    /// - Throws: `RequestError` for a value that cannot be understood.
    func apply(to query: inout SceneQuery) throws {
        if !collections.isEmpty { query.collections = collections.flatMap(ArgumentText.list) }
        do { query.datetime = try datetime.map { try DateRange($0) } ?? query.datetime } catch {
            throw RequestError("--datetime: \(error)")
        }
        if let maxCloud {
            query.maxCloud = try ArgumentText.number(
                maxCloud.hasSuffix("%") ? String(maxCloud.dropLast()) : maxCloud, option: "--max-cloud",
                unit: "percent")
        }
        if let limit {
            guard let count = Int(limit) else {
                throw RequestError(
                    "invalid limit \(RequestError.quoted(limit)): use --limit with a whole number from 1")
            }
            query.limit = count
        }
    }
}
