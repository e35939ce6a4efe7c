import Basics
import Catalogues
import Foundation
public import HTTP
public import Requests
import Scenes

/// Searches STAC catalogues for the scenes of a request, with this machine's services and credentials.
public struct SceneSearch: Sendable {
    let services: ServiceList
    let environment: [String: String]
    let http: HTTPClient
    private let fixedTime: Double?
    /// The current time in seconds since 1970.
    var now: Double { fixedTime ?? Date().timeIntervalSince1970 }

    /// - Parameters:
    ///   - environment: where credentials are looked for.
    ///   - now: a fixed time in seconds since 1970, or nil to use the system clock.
    public init(
        _ services: ServiceList, environment: [String: String], http: HTTPClient = HTTPClient(),
        now: Double? = nil
    ) {
        self.services = services
        self.environment = environment
        self.http = http
        fixedTime = now
    }

    /// A request with the scenes that were found, and notes for the user.
    public struct Outcome: Sendable {
        public var request: MosaicRequest
        public var notes: [String]
        /// The error of a service without which the search has continued.
        public var failure: String?
        /// Whether a service has reported more items for a part of a job than it has returned.
        public var isShort = false
    }

    /// The most scenes in the plan of a job. Tests and benchmarks lower it, to have small jobs planned sheet
    /// by sheet.
    var maxScenes: Int {
        max(0, min(MosaicRequest.maxScenes, environment["ARBUTUS_PLAN_SCENES"].flatMap { Int($0) } ?? .max))
    }

    /// The page size when any few scenes will do.
    private static let samplePageSize = 50
    /// A search without dates covers one year, so that it includes all seasons.
    private static let year = 365.0 * 86_400
    /// This many acquisitions per tile are enough for a mosaic without gaps.
    private static let defaultLimit = 12

    /// Searches the request's first service, unless the request already has search results.
    ///
    /// - Parameter isAlone: whether this is the only service, in which case missing passes are reported.
    /// - Throws: `RequestError` when the request has to change, `ServiceError` when the service fails.
    func findInOne(
        _ request: MosaicRequest, in area: Area, bands: Set<String>?, isAlone: Bool = true
    ) async throws -> Outcome {
        guard let query = request.search, request.found == nil else {
            return Outcome(request: request, notes: [])
        }
        let service = try services.service(query.stac)
        let catalogue = try catalogue(service)
        if SceneService.builtIn.contains(service), query.collections.isEmpty, bands != nil {
            try request.checkIdentifiers(among: ItemReader.usualNames)
        }
        let reader = try reader(for: request, bands, of: service)
        var filter = SceneFilter(query, in: area)
        if request.select == .leastCloud { filter.order = .leastCloud }
        var notes: [String] = []
        if filter.dates == nil, let span = try request.timeline().span {
            notes.append("no dates given; searching the periods that the formulas use, \(span.sentence)")
            filter.dates = span
        }
        if service.access == .signedItems, query.collections.isEmpty {
            guard query.scope == .job else { throw Self.mixedCollectionsError(service.name) }
            if let mosaics = try await mosaics(filter, catalogue, reader) {
                return makeOutcome(request, mosaics, filter, notes: [mosaics.sentence(of: service.name)])
            }
            notes.append(
                "\(service.name) has no ready-made mosaic there; using single scenes, the clearest first")
            filter.order = .leastCloud
            if filter.dates == nil, filter.limit == nil { filter.limit = Self.defaultLimit }
        }
        if filter.dates == nil { notes.append(limitToLastYear(&filter)) }
        filter.collections =
            query.collections.isEmpty ? try await collections(of: catalogue) : query.collections
        let hasKnownAssets = query.collections.isEmpty && bands?.isSubset(of: BandName.common) != false
        let assets = hasKnownAssets ? service.assets(of: reader.bands) : []
        let maxItems = bands == nil ? .max : maxItems(of: request, filter)
        var (results, cloudier) = try await searchWithFallbacks(
            filter, assets, catalogue, reader, query.scope, maxItems: maxItems)
        guard query.scope == .job else { return partialOutcome(request, results, filter, from: service.name) }
        if query.datetime == nil, filter.collections != service.collections, cloudier.isEmpty,
            results.leftOut.isEmpty, results.rejected.isEmpty, filter.choose(results.scenes).isEmpty,
            let undated = try await singleDateScenes(filter, catalogue, reader)
        {
            results = undated
            filter.dates = nil
            notes = ["no dates given; using the only date that is available for each location"]
        }
        let condition = try request.filter.map(ItemFilter.init)
        let chosen = ChosenScenes(filter.choose(results.scenes), filter)
        guard !chosen.scenes.isEmpty else {
            throw try await emptySearchError(filter, catalogue, reader, results, request, cloudier: cloudier)
        }
        notes.append(chosen.sentence(of: service.name))
        notes += results.notes(about: service.name)
        let reportsGaps = isAlone && query.datetime != nil && condition == nil
        let gapNote =
            reportsGaps
            ? await missingPassesNote(filter, results.scenes, catalogue, reader)
            : condition?.warning(about: results.rejected)
        if let gapNote { notes.append(gapNote) }
        if !reader.acceptsRequesterPays, let note = chosen.requesterPaysNote {
            notes.append("\(service.name): \(note)")
        }
        var outcome = makeOutcome(request, chosen, filter, notes: notes)
        // Attaching the warning to a scene carries it into plans and outputs.
        if let gapNote { outcome.request.found?[0].warnings = [gapNote] }
        return outcome
    }

    /// Gives a search the default dates, and returns a note that says so.
    private func limitToLastYear(_ filter: inout SceneFilter) -> String {
        let dates = DateRange(
            from: ((now - Self.year) / 86_400).rounded(.down) * 86_400, to: now.rounded(.down))
        filter.dates = dates
        return "no dates given; searching the last 12 months, \(dates.sentence)"
    }

    /// Returns the number of items above which a job's scenes cannot fit into one plan, even without the
    /// copies in other collections and the reprocessed ones. A filter or a limit may leave any number.
    private func maxItems(of request: MosaicRequest, _ filter: SceneFilter) -> Int {
        guard request.search?.scope == .job, request.filter == nil, filter.limit == nil else { return .max }
        return maxScenes * max(1, filter.collections.count) * 3 / 2
    }

    private static func mixedCollectionsError(_ service: String) -> RequestError {
        RequestError(
            "\(service) would give ready-made mosaics for some sheets and single scenes for others; "
                + "name the collection to search"
        )
    }

    func reader(for request: MosaicRequest, _ bands: Set<String>?, of service: SceneService) throws
        -> ItemReader
    {
        var reader = try ItemReader(required: bands, for: request)
        reader.prefersS3 = service.access == .storageKeys
        reader.acceptsRequesterPays = environment["AWS_REQUEST_PAYER"]?.lowercased() == "requester"
        return reader
    }

    /// Returns all scenes of a collection with one date per location, such as a DEM, or nil if it is empty.
    ///
    /// - Throws: `RequestError` with the available dates if a location has several.
    private func singleDateScenes(_ filter: SceneFilter, _ catalogue: Catalogue, _ reader: ItemReader)
        async throws -> Catalogue.SearchResults?
    {
        var filter = filter
        var results = Catalogue.SearchResults()
        filter.dates = nil
        filter.limit = nil
        // The first page is enough to detect a time series, which may have thousands of items.
        for pages in [1, Int.max] {
            results = try await catalogue.scenes(
                ItemSearch.all(filter, collections: filter.collections), reader: reader, maxPages: pages)
            let chosen = ChosenScenes(filter.choose(results.scenes), filter)
            guard let period = chosen.period else {
                return results.leftOut.isEmpty && results.rejected.isEmpty ? nil : results
            }
            let scenesByLocation = Dictionary(grouping: chosen.scenes, by: \.locationKey).values
            guard scenesByLocation.allSatisfy({ Set($0.map { $0.acquired.map(Timestamp.day) }).count == 1 })
            else {
                throw RequestError(
                    "\(catalogue.service.name) has no scene of the last 12 months in this area, "
                        + "but has some from \(period.sentence); "
                        + "choose dates, such as `datetime=\(Timestamp.day(period.end ?? 0).prefix(4))`")
            }
        }
        return results
    }

    /// Searches with server-side conditions, and falls back to filtering locally. Also returns the scenes
    /// that only the cloud limit excludes.
    private func searchWithFallbacks(
        _ filter: SceneFilter, _ assets: [String], _ catalogue: Catalogue, _ reader: ItemReader,
        _ scope: SceneQuery.Scope, maxItems: Int
    ) async throws -> (results: Catalogue.SearchResults, cloudier: [FoundScene]) {
        func search(_ wanted: SceneFilter, maxPages: Int = .max, maxItems: Int = .max) async throws
            -> Catalogue.SearchResults
        {
            var searches = ItemSearch.all(wanted, collections: wanted.collections, assets: assets)
            guard scope == .sample, maxPages > 1 else {
                return try await catalogue.scenes(
                    searches, reader: reader, maxPages: maxPages, maxItems: maxItems)
            }
            for index in searches.indices { searches[index].pageSize = Self.samplePageSize }
            var pages = 1
            while true {
                let results = try await catalogue.scenes(searches, reader: reader, maxPages: pages)
                guard results.hasMore, !results.scenes.contains(where: filter.admits) else { return results }
                pages *= 4
            }
        }
        var results = try await search(filter, maxItems: maxItems)
        guard filter.choose(results.scenes).isEmpty, results.leftOut.isEmpty else { return (results, []) }
        var wider = filter
        wider.maxCloud = nil
        if filter.maxCloud != nil {
            // The server may store the cloud cover under another name, or not at all.
            results = try await search(wider)
        }
        let cloudier = wider.choose(results.scenes)
        guard cloudier.isEmpty, results.leftOut.isEmpty, !SceneService.builtIn.contains(catalogue.service)
        else { return (results, cloudier) }
        // Some servers compare only an item's `datetime`, which composites lack.
        wider.dates = nil
        let composites = try await search(wider, maxPages: 1).scenes.filter { $0.period != nil }
        wider.dates = filter.dates
        results.scenes += composites
        return (results, wider.choose(composites))
    }

    /// The selected scenes and their collections.
    private struct ChosenScenes {
        let scenes: [FoundScene]
        let collections: [String]

        init(_ scenes: [FoundScene], _ filter: SceneFilter) {
            self.scenes = scenes
            let used = Set(scenes.map(\.collection))
            collections = filter.collections.filter(used.contains)
        }

        /// The period from the first to the last acquisition.
        var period: DateRange? {
            let times = scenes.compactMap(\.acquired)
            return times.min().flatMap { first in times.max().map { DateRange(from: first, to: $0) } }
        }

        /// A note about scenes in requester-pays buckets, or nil if there are none.
        var requesterPaysNote: String? {
            let count = scenes.count { scene in scene.bands.values.contains { $0.isRequesterPays == true } }
            guard count > 0 else { return nil }
            return "the files of \(count == scenes.count ? "these scenes" : "\(count) of these scenes") are "
                + "in a requester-pays bucket, so you pay for the transfer; to read them with your AWS "
                + "keys, set AWS_REQUEST_PAYER=requester"
        }

        /// Returns a line like `earth-search: 14 acquisitions (sentinel-2-c1-l2a), 2024-07-02 to 2024-07-29`.
        func sentence(of name: String) -> String {
            let count = SceneFilter.acquisitions(in: scenes)
            let days = period.map { ", \($0.sentence)" } ?? ""
            return "\(name): \(count) acquisition\(count == 1 ? "" : "s") "
                + "(\(collections.joined(separator: ", ")))\(days)"
        }
    }

    /// Records the scenes, collections and dates in the request, so that it can be repeated later.
    private func makeOutcome(
        _ request: MosaicRequest, _ chosen: ChosenScenes, _ filter: SceneFilter, notes: [String]
    ) -> Outcome {
        var request = request
        request.found = chosen.scenes
        request.search?.collections = chosen.collections
        request.search?.datetime = filter.dates ?? chosen.period
        return Outcome(request: request, notes: notes)
    }

    /// Returns the outcome for a sample or a part of a job, which may have no scenes.
    private func partialOutcome(
        _ request: MosaicRequest, _ results: Catalogue.SearchResults, _ filter: SceneFilter, from name: String
    ) -> Outcome {
        let chosen = ChosenScenes(filter.choose(results.scenes), filter)
        var outcome = makeOutcome(request, chosen, filter, notes: results.notes(about: name))
        outcome.isShort = results.shortfall > 0
        return outcome
    }

    // MARK: Collections

    /// Returns the collections to search when the request names none.
    ///
    /// - Throws: `RequestError` that lists them when the choice is the user's.
    func collections(of catalogue: Catalogue) async throws -> [String] {
        guard catalogue.service.collections.isEmpty else { return catalogue.service.collections }
        let known = try await catalogue.collections()
        let standardCollections = SceneService.builtIn[0].collections.filter(known.contains)
        guard standardCollections.isEmpty else { return standardCollections }
        if known.count == 1 { return known }
        throw RequestError(
            "\(catalogue.service.name) has several collections; choose one: \(CollectionNames.shown(known))")
    }

    /// Returns EarthDaily's mosaics of the area for the requested dates, or else the newest, or nil if there
    /// are none. Mosaics have no cloud cover to filter by.
    private func mosaics(
        _ filter: SceneFilter, _ catalogue: Catalogue, _ reader: ItemReader
    ) async throws -> ChosenScenes? {
        let known = try await catalogue.collections().filter { $0.hasPrefix("ai-ready-mosaics") }
        var filter = filter
        filter.maxCloud = nil
        filter.order = .newest
        if filter.dates == nil { filter.limit = 1 }
        // The main collection has the shortest name, so it is tried before previews and samples.
        for name in known.sorted(by: { ($0.count, $0) < ($1.count, $1) }) {
            filter.collections = [name]
            let searches = ItemSearch.all(filter, collections: [name])
            let results = try await catalogue.scenes(searches, reader: reader)
            let chosen = filter.choose(results.scenes)
            if !chosen.isEmpty { return ChosenScenes(chosen, filter) }
        }
        return nil
    }

    // MARK: Nothing found

    /// Explains an empty result by the collection, the bands, the clouds or the dates.
    func emptySearchError(
        _ filter: SceneFilter, _ catalogue: Catalogue, _ reader: ItemReader,
        _ results: Catalogue.SearchResults,
        _ request: MosaicRequest, cloudier: [FoundScene]
    ) async throws -> RequestError {
        let name = catalogue.service.name
        let leftOut = cloudier.isEmpty ? results.leftOut : []
        let rejected = results.rejected
        if let condition = try request.filter.map(ItemFilter.init), !rejected.isEmpty, leftOut.isEmpty,
            cloudier.isEmpty
        {
            return RequestError(
                "`filter` matches none of the \(rejected.count) items of \(name): "
                    + "\(condition.values(in: rejected)); \(ItemFilter.remedy)"
            )
        }
        if let first = leftOut.first {
            return RequestError(
                "\(name) has no usable scene: \(first)"
                    + (leftOut.count > 1 ? ", and similarly for \(leftOut.count - 1) more" : "")
                    + "; name its bands in `indices` or `expressions`, describe them with `product`, "
                    + "or choose another collection"
                    + FormulaNames.inspectHint)
        }
        var known: [String] = []
        do {
            known = try await catalogue.collections()
            for name in filter.collections where !known.isEmpty && !known.contains(name) {
                if try await catalogue.has(name) { known.append(name) }
            }
        } catch let error as ServiceError where !error.isTransient {
            // The search itself succeeded, and not every API lists its collections.
            known = []
        }
        // Only one of the default collections has to exist.
        let usesDefaults = filter.collections == catalogue.service.collections
        let wanted =
            usesDefaults && filter.collections.contains(where: known.contains) ? [] : filter.collections
        if let error = CollectionNames.unknownCollectionError(about: wanted, among: known, at: name) {
            return error
        }
        let subject = "\(name) has no scene of \(filter.collections.joined(separator: " or "))"
        var report = EmptySearchReport(filter, subject: subject)
        report.cloudier = cloudier
        if !results.otherCollections.isEmpty {
            report.remedy += ", or choose a collection that it returned instead: \(results.shownCollections)"
        }
        var wider = filter
        for days in EmptySearchReport.marginDays where report.onOtherDates.isEmpty {
            for dates in EmptySearchReport.periods(around: filter.dates, within: days, now: now) {
                wider.dates = dates
                report.onOtherDates += try await scenes(wider, catalogue, reader)
            }
        }
        return RequestError(report.sentence)
    }

    private func scenes(
        _ filter: SceneFilter, _ catalogue: Catalogue, _ reader: ItemReader
    ) async throws -> [FoundScene] {
        let searches = ItemSearch.all(filter, collections: filter.collections)
        return filter.choose(try await catalogue.scenes(searches, reader: reader).scenes)
    }
}

extension Catalogue.SearchResults {
    fileprivate var shownCollections: String { CollectionNames.shown(Array(otherCollections)) }

    /// Returns notes about items that were ignored, or that the service did not return.
    fileprivate func notes(about name: String) -> [String] {
        var notes: [String] = []
        if let first = leftOut.first {
            let more = leftOut.count > 1 ? ", and \(leftOut.count - 1) more" : ""
            notes.append("ignored: \(first)\(more)")
        }
        if !otherCollections.isEmpty {
            notes.append("ignored: items that \(name) returned from other collections (\(shownCollections))")
        }
        if shortfall > 0 {
            notes.append(
                "\(name) reports \(shortfall) more items than it returned; search a shorter "
                    + "period to see them")
        }
        return notes
    }
}
