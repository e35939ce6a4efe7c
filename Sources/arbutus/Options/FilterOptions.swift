import ArgumentParser
import Basics
import Requests

/// The options that filter scenes by collection, date, cloud cover and count.
struct FilterOptions: ParsableArguments {
    @Option(
        name: .customLong("collection"),
        help: ArgumentHelp(
            """
            Collection to search; repeat the option to list several in order of preference (default for \
            jobs: Sentinel-2 L2A).
            """,
            valueName: "name"))
    var collections: [String] = []

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "Use only scenes of these dates: 2024-07, 2024-07-01/2024-07-31, 2024-07-01/.. or, for the "
                + "last 30 days, P30D/now (default: "
                + "all; a catalogue search uses the dates in the formulas, or else the last 12 months).",
            valueName: "period"))
    var datetime: String?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("Exclude scenes whose cloud cover is above this percentage.", valueName: "percent")
    )
    var maxCloud: String?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            """
            Maximum number of acquisitions per tile. Keeps the newest, or the clearest with --select \
            least-cloud.
            """,
            valueName: "n"))
    var limit: String?

    /// The name of the first of these options that the user gave, for error messages.
    var given: String? {
        let options = [
            ("--collection", !collections.isEmpty), ("--datetime", datetime != nil),
            ("--max-cloud", maxCloud != nil), ("--limit", limit != nil),
        ]
        return options.first { $0.1 }?.0
    }

    /// The name of the first given option that requires a catalogue search.
    var givenForSearch: String? {
        !collections.isEmpty ? "--collection" : limit != nil ? "--limit" : nil
    }

    /// Applies the date and cloud filters, which also work on scenes given by path, to a request.
    ///
    /// - Throws: `RequestError` for a value that cannot be understood.
    func apply(to request: inout MosaicRequest) throws {
        var query = SceneQuery(stac: "")
        query.datetime = request.datetime
        query.maxCloud = request.maxCloud
        try apply(to: &query)
        request.datetime = query.datetime
        request.maxCloud = query.maxCloud
    }

    /// Overrides a query's values with the options that were given.
    ///
    /// - Throws: `RequestError` for a value that cannot be understood.
    func apply(to query: inout SceneQuery) throws {
        if !collections.isEmpty { query.collections = collections.flatMap(ArgumentText.list) }
        do {
            query.datetime = try datetime.map { try DateRange(possiblyRelative: $0) } ?? query.datetime
        } catch {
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
                    "invalid limit \(RequestError.quoted(limit)): use --limit with an integer of at least 1")
            }
            query.limit = count
        }
    }
}
