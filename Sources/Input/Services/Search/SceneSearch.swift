import Foundation
public import HTTP
public import Mosaic
import Scenes

/// Finds the scenes that a request asks for, with this machine's services and credentials.
public struct SceneSearch: Sendable {
    let services: ServiceList
    let environment: [String: String]
    let http: HTTPClient
    private let fixedTime: Double?
    /// Seconds since 1970.
    var now: Double { fixedTime ?? Date().timeIntervalSince1970 }

    /// - Parameters:
    ///   - environment: where credentials are looked for.
    ///   - now: a time that does not pass, in seconds since 1970; nil: the clock's.
    public init(
        _ services: ServiceList, environment: [String: String], http: HTTPClient = HTTPClient(),
        now: Double? = nil
    ) {
        (self.services, self.environment, self.http, fixedTime) = (services, environment, http, now)
    }

    /// A request with the scenes that were found, and what its user should know of them.
    public struct Outcome: Sendable {
        public var request: MosaicRequest
        public var notes: [String]
    }

    /// What a search without dates looks through: a year has all seasons.
    private static let year = 365.0 * 86_400
    /// Acquisitions of a tile that make a mosaic without gaps, where nobody said how many.
    private static let enough = 12

    /// Looks for a request's scenes with its first service, unless that was done.
    ///
    /// - Parameter isAlone: no other service fills what it lacks, so its holes are named.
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
            try request.checkWords(among: ItemReader.usualNames)
        }
        let reader = try reader(for: request, bands, of: service)
        var filter = SceneFilter()
        (filter.area, filter.dates, filter.maxCloud) = (area, query.datetime, query.maxCloud)
        filter.limit = query.limit
        if request.select == .leastCloud { filter.order = .leastCloud }
        var notes: [String] = []
        if filter.dates == nil, let span = try request.timeline().span {
            notes.append("no dates given; searching the periods of the formulas, \(span.sentence)")
            filter.dates = span
        }
        if service.access == .signedItems, query.collections.isEmpty {
            if let mosaics = try await mosaics(filter, catalogue, reader) {
                return settled(request, mosaics, filter, notes: [mosaics.sentence(of: service.name)])
            }
            notes.append(
                "\(service.name) has no mosaic of its own there; using single scenes, the clearest first")
            filter.order = .leastCloud
            if filter.dates == nil, filter.limit == nil { filter.limit = Self.enough }
        }
        if filter.dates == nil {
            let dates = DateRange(
                from: ((now - Self.year) / 86_400).rounded(.down) * 86_400, to: now.rounded(.down))
            notes.append("no dates given; searching the last 12 months, \(dates.sentence)")
            filter.dates = dates
        }
        filter.collections =
            query.collections.isEmpty ? try await collections(of: catalogue) : query.collections
        let assets =
            query.collections.isEmpty && bands?.isSubset(of: BandName.common) != false
            ? service.assets(of: reader.bands) : []
        var (findings, cloudier) = try await findings(filter, assets, catalogue, reader)
        if query.datetime == nil, filter.collections != service.collections, cloudier.isEmpty,
            findings.leftOut.isEmpty, findings.rejected.isEmpty, filter.choose(findings.scenes).isEmpty,
            let all = try await timeless(filter, catalogue, reader)
        {
            (findings, filter.dates, notes) = (
                all, nil, ["no dates given; using the only date that each place has"]
            )
        }
        let condition = try request.filter.map(ItemFilter.init)
        let chosen = Chosen(filter.choose(findings.scenes), filter)
        guard !chosen.scenes.isEmpty else {
            throw try await absence(filter, catalogue, reader, findings, request, cloudier: cloudier)
        }
        notes.append(chosen.sentence(of: service.name))
        notes += findings.notes(about: service.name)
        let namesHoles = isAlone && query.datetime != nil && condition == nil
        let hole =
            namesHoles
            ? await holes(filter, findings.scenes, catalogue, reader)
            : condition?.warning(about: findings.rejected)
        if let hole { notes.append(hole) }
        if !reader.pays, let note = chosen.costs { notes.append("\(service.name): \(note)") }
        var outcome = settled(request, chosen, filter, notes: notes)
        // So plans and outputs say it, too.
        if let hole { outcome.request.found?[0].warnings = [hole] }
        return outcome
    }

    func reader(for request: MosaicRequest, _ bands: Set<String>?, of service: SceneService) throws
        -> ItemReader
    {
        var reader = try ItemReader(required: bands, for: request)
        reader.prefersS3 = service.access == .storageKeys
        reader.pays = environment["AWS_REQUEST_PAYER"]?.lowercased() == "requester"
        return reader
    }

    /// All scenes of a collection that has one date for each place, as heights have; nil where it has none.
    ///
    /// - Throws: `RequestError` with the dates of one that has several.
    private func timeless(_ filter: SceneFilter, _ catalogue: Catalogue, _ reader: ItemReader) async throws
        -> Catalogue.Findings?
    {
        var (filter, findings) = (filter, Catalogue.Findings())
        (filter.dates, filter.limit) = (nil, nil)
        // The first page shows a series, which may have thousands.
        for pages in [1, Int.max] {
            findings = try await catalogue.scenes(
                ItemSearch.all(filter, collections: filter.collections), reader: reader, maxPages: pages)
            let chosen = Chosen(filter.choose(findings.scenes), filter)
            guard let period = chosen.period else {
                return findings.leftOut.isEmpty && findings.rejected.isEmpty ? nil : findings
            }
            let places = Dictionary(grouping: chosen.scenes, by: \.place).values
            guard places.allSatisfy({ Set($0.map { $0.acquired.map(Timestamp.day) }).count == 1 }) else {
                throw RequestError(
                    "\(catalogue.service.name) has no scene of the last 12 months there, "
                        + "but some from \(period.sentence); "
                        + "choose dates, such as `datetime=\(Timestamp.day(period.end ?? 0).prefix(4))`")
            }
        }
        return findings
    }

    /// What a search gives by the conditions that the server knows, or else by those that are looked at here;
    /// beside it the scenes that only the cloud limit keeps out.
    private func findings(
        _ filter: SceneFilter, _ assets: [String], _ catalogue: Catalogue, _ reader: ItemReader
    ) async throws -> (findings: Catalogue.Findings, cloudier: [FoundScene]) {
        func search(_ filter: SceneFilter, maxPages: Int = .max) async throws -> Catalogue.Findings {
            let searches = ItemSearch.all(filter, collections: filter.collections, assets: assets)
            return try await catalogue.scenes(searches, reader: reader, maxPages: maxPages)
        }
        var findings = try await search(filter)
        guard filter.choose(findings.scenes).isEmpty, findings.leftOut.isEmpty else { return (findings, []) }
        var wider = filter
        wider.maxCloud = nil
        if filter.maxCloud != nil {
            // The server may count clouds under another name than it is asked for, or not at all.
            findings = try await search(wider)
        }
        let cloudier = wider.choose(findings.scenes)
        guard cloudier.isEmpty, findings.leftOut.isEmpty, !SceneService.builtIn.contains(catalogue.service)
        else { return (findings, cloudier) }
        // Some servers look at the moment of an item alone, and composites have none.
        wider.dates = nil
        let composites = try await search(wider, maxPages: 1).scenes.filter { $0.period != nil }
        wider.dates = filter.dates
        findings.scenes += composites
        return (findings, wider.choose(composites))
    }

    /// Scenes, and how they were chosen.
    private struct Chosen {
        let scenes: [FoundScene]
        let collections: [String]

        init(_ scenes: [FoundScene], _ filter: SceneFilter) {
            self.scenes = scenes
            let used = Set(scenes.map(\.collection))
            collections = filter.collections.filter(used.contains)
        }

        /// From the first to the last of them.
        var period: DateRange? {
            let times = scenes.compactMap(\.acquired)
            return times.min().flatMap { first in times.max().map { DateRange(from: first, to: $0) } }
        }

        /// What scenes ask of their reader whose files are sold; nil when none is.
        var costs: String? {
            let count = scenes.count { scene in scene.bands.values.contains { $0.isSold == true } }
            guard count > 0 else { return nil }
            return "the files of \(count == scenes.count ? "these scenes" : "\(count) of these scenes") are "
                + "in a bucket whose reader pays for the transfer; to read them with your AWS keys, set "
                + "AWS_REQUEST_PAYER=requester"
        }

        /// `earth-search: 14 acquisitions (sentinel-2-c1-l2a), 2024-07-02 to 2024-07-29`
        func sentence(of name: String) -> String {
            let count = SceneFilter.acquisitions(in: scenes)
            let days = period.map { ", \($0.sentence)" } ?? ""
            return "\(name): \(count) acquisition\(count == 1 ? "" : "s") "
                + "(\(collections.joined(separator: ", ")))\(days)"
        }
    }

    /// The request as it can be run, now and later.
    private func settled(
        _ request: MosaicRequest, _ chosen: Chosen, _ filter: SceneFilter, notes: [String]
    ) -> Outcome {
        var request = request
        request.found = chosen.scenes
        request.search?.collections = chosen.collections
        request.search?.datetime = filter.dates ?? chosen.period
        return Outcome(request: request, notes: notes)
    }

    // MARK: Collections

    /// Those that are searched when the request names none.
    ///
    /// - Throws: `RequestError` that lists them when the choice is the user's.
    func collections(of catalogue: Catalogue) async throws -> [String] {
        guard catalogue.service.collections.isEmpty else { return catalogue.service.collections }
        let known = try await catalogue.collections()
        let usual = SceneService.builtIn[0].collections.filter(known.contains)
        guard usual.isEmpty else { return usual }
        if known.count == 1 { return known }
        throw RequestError(
            "\(catalogue.service.name) has several collections; choose one: \(CollectionNames.shown(known))")
    }

    /// EarthDaily's mosaics of the area: the newest, or those of the dates that were asked for. Nobody counts
    /// their clouds. nil when there are none.
    private func mosaics(
        _ filter: SceneFilter, _ catalogue: Catalogue, _ reader: ItemReader
    ) async throws -> Chosen? {
        let known = try await catalogue.collections().filter { $0.hasPrefix("ai-ready-mosaics") }
        var filter = filter
        filter.maxCloud = nil
        filter.order = .newest
        if filter.dates == nil { filter.limit = 1 }
        // The plain name is the shortest; previews and samples follow.
        for name in known.sorted(by: { ($0.count, $0) < ($1.count, $1) }) {
            filter.collections = [name]
            let searches = ItemSearch.all(filter, collections: [name])
            let findings = try await catalogue.scenes(searches, reader: reader)
            let chosen = filter.choose(findings.scenes)
            if !chosen.isEmpty { return Chosen(chosen, filter) }
        }
        return nil
    }

    // MARK: Nothing found

    /// Why there is nothing: the collection, the bands, the clouds or the dates.
    func absence(
        _ filter: SceneFilter, _ catalogue: Catalogue, _ reader: ItemReader, _ findings: Catalogue.Findings,
        _ request: MosaicRequest, cloudier: [FoundScene]
    ) async throws -> RequestError {
        let (name, leftOut, rejected) = (
            catalogue.service.name, cloudier.isEmpty ? findings.leftOut : [], findings.rejected
        )
        if let condition = try request.filter.map(ItemFilter.init), !rejected.isEmpty, leftOut.isEmpty,
            cloudier.isEmpty
        {
            return RequestError(
                "`filter` leaves none of the \(rejected.count) items of \(name): "
                    + "\(condition.values(in: rejected)); \(ItemFilter.remedy)"
            )
        }
        if let first = leftOut.first {
            return RequestError(
                "\(name) has no usable scene: \(first)"
                    + (leftOut.count > 1 ? ", and similarly for \(leftOut.count - 1) more" : "")
                    + "; name its bands in `indices` or `expressions`, describe them with `product`, "
                    + "or choose another collection"
                    + BandWords.pointer)
        }
        var known: [String] = []
        do {
            known = try await catalogue.collections()
            for name in filter.collections where !known.isEmpty && !known.contains(name) {
                if try await catalogue.has(name) { known.append(name) }
            }
        } catch let error as ServiceError where !error.mayPass {
            // The search was answered: not every API has a list.
            known = []
        }
        // Of those that nobody named, one is enough.
        let isUsual = filter.collections == catalogue.service.collections
        let wanted = isUsual && filter.collections.contains(where: known.contains) ? [] : filter.collections
        if let complaint = CollectionNames.complaint(about: wanted, among: known, at: name) {
            return complaint
        }
        let subject = "\(name) has no scene of \(filter.collections.joined(separator: " or "))"
        var absence = SceneAbsence(filter, subject: subject)
        absence.cloudier = cloudier
        var wider = filter
        for days in SceneAbsence.reach where absence.others.isEmpty {
            for dates in SceneAbsence.periods(around: filter.dates, within: days, now: now) {
                wider.dates = dates
                absence.others += try await scenes(wider, catalogue, reader)
            }
        }
        return RequestError(absence.sentence)
    }

    private func scenes(
        _ filter: SceneFilter, _ catalogue: Catalogue, _ reader: ItemReader
    ) async throws -> [FoundScene] {
        let searches = ItemSearch.all(filter, collections: filter.collections)
        return filter.choose(try await catalogue.scenes(searches, reader: reader).scenes)
    }
}

extension Catalogue.Findings {
    /// What was left out, and what never came.
    fileprivate func notes(about name: String) -> [String] {
        var notes: [String] = []
        if let first = leftOut.first {
            let more = leftOut.count > 1 ? ", and \(leftOut.count - 1) more" : ""
            notes.append("ignored: \(first)\(more)")
        }
        if shortfall > 0 {
            notes.append(
                "\(name) reports \(shortfall) more items than it returned; search a shorter "
                    + "period to see them")
        }
        return notes
    }
}
