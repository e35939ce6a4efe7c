public import Basics
import Catalogues
public import Requests
import Scenes

// Searches several STAC catalogues for one request, and warns about satellite passes that they lack.

extension SceneSearch {
    /// Searches for a request's scenes, unless it already has results. Each further service contributes only
    /// the passes that the earlier ones lack.
    ///
    /// - Parameters:
    ///   - area: the bounding box of the request or of its clip polygons.
    ///   - bands: common names of the bands that the job reads; nil: keep all bands.
    /// - Throws: `RequestError` when the request has to change, `ServiceError` when no service answers,
    ///   `TooManyScenes` when a job's scenes do not fit into one plan.
    public func find(_ request: MosaicRequest, in area: Area, bands: Set<String>?) async throws -> Outcome {
        let outcome = try await findInAll(request, in: area, bands: bands)
        let count = outcome.request.found?.count ?? 0
        guard count > maxScenes, bands != nil, request.found == nil, request.search?.scope == .job else {
            return outcome
        }
        throw TooManyScenes(count: count, dates: outcome.request.search?.datetime)
    }

    private func findInAll(_ request: MosaicRequest, in area: Area, bands: Set<String>?) async throws
        -> Outcome
    {
        guard let query = request.search, let others = query.also, !others.isEmpty, request.found == nil
        else {
            return try await findInOne(request, in: area, bands: bands)
        }
        let names = query.services
        let displayNames = try names.map { try services.service($0).name }
        var (scenes, notes): ([FoundScene], [String]) = ([], [])
        var combined: MosaicRequest?
        var failure: (any Error)?
        var isShort = false
        let usesDefaultCollections = try query.collections.allSatisfy(
            services.service(query.stac).collections.contains)
        for (name, displayName) in zip(names, displayNames) {
            var single = request
            single.search?.stac = name
            single.search?.also = nil
            // Each service has its own names for the Sentinel-2 collections.
            if name != query.stac, usesDefaultCollections, try !services.service(name).collections.isEmpty {
                single.search?.collections = []
            }
            do {
                let outcome = try await findInOne(single, in: area, bands: bands, isAlone: false)
                let fresh = SceneFilter.newScenes(outcome.request.found ?? [], besides: scenes)
                notes +=
                    combined == nil || query.scope != .job
                    ? outcome.notes : [Self.note(on: fresh, from: displayName)]
                scenes += fresh.map { scene in
                    var scene = scene
                    if name != query.stac { scene.service = name }
                    return scene
                }
                combined = combined ?? outcome.request
                isShort = isShort || outcome.isShort
            } catch let error
                where error is CancellationError || error is TooManyScenes || query.scope != .job
            {
                // A sheet that did without a service would differ from its neighbours.
                throw error
            } catch {
                failure = failure ?? error
                notes.append("searching without \(displayName): \(error)")
            }
        }
        guard var combined else { throw failure ?? RequestError("no service has a scene") }
        var filter = SceneFilter(query, in: nil)
        filter.collections = []
        if request.select == .leastCloud { filter.order = .leastCloud }
        combined.found = filter.choose(scenes)
        combined.search?.stac = query.stac
        combined.search?.also = others
        combined.search?.collections = Set(scenes.map(\.collection)).sorted()
        if combined.found?.isEmpty == false, request.filter == nil, query.scope == .job,
            let note = missingPassesNote(of: query, scenes, area)
        {
            notes.append(note)
            combined.found?[0].warnings = [note]
        }
        return Outcome(request: combined, notes: notes, failure: failure.map { "\($0)" }, isShort: isShort)
    }

    private static func note(on fresh: [FoundScene], from name: String) -> String {
        let count = SceneFilter.acquisitions(in: fresh)
        return count == 0
            ? "\(name): no further acquisition"
            : "\(name): \(count) further acquisition\(count == 1 ? "" : "s")"
    }

    // MARK: Missing passes

    private static func isArchive(_ name: String) -> Bool {
        SceneService.builtIn.contains { $0.name == name }
    }

    /// Reports the months with passes that no service has. Returns nil if a limit excludes some scenes.
    private func missingPassesNote(of query: SceneQuery, _ scenes: [FoundScene], _ area: Area) -> String? {
        guard let dates = query.datetime, query.maxCloud ?? 100 >= 100, query.limit == nil else { return nil }
        var centreFilter = SceneFilter()
        centreFilter.area = area.middle
        centreFilter.dates = dates
        let incompleteMonths = RevisitSchedule(centreFilter.choose(scenes)).incompleteMonths(
            in: dates, now: now, isArchive: query.services.contains(where: Self.isArchive))
        return incompleteMonths.isEmpty
            ? nil
            : "some satellite passes are missing from these services; "
                + "\(RevisitSchedule.sentence(incompleteMonths))"
    }

    /// Reports the months in which a service lacks passes, and which service has more. Only the centre of the
    /// area is checked. Failed searches are ignored, because the scenes have already been found.
    ///
    /// - Parameter found: the results of the main search.
    func missingPassesNote(
        _ filter: SceneFilter, _ found: [FoundScene], _ catalogue: Catalogue, _ reader: ItemReader
    ) async -> String? {
        guard let dates = filter.dates, let area = filter.area?.middle else { return nil }
        var centreFilter = SceneFilter()
        centreFilter.area = area
        centreFilter.dates = dates
        centreFilter.collections = filter.collections
        var listed = centreFilter.choose(found)
        if filter.maxCloud ?? 100 < 100 || filter.limit != nil {
            guard case .success(let all) = await passes(centreFilter, catalogue, reader) else { return nil }
            listed = all
        }
        let schedule = RevisitSchedule(listed)
        let incompleteMonths = schedule.incompleteMonths(
            in: dates, now: now, isArchive: Self.isArchive(catalogue.service.name))
        guard !incompleteMonths.isEmpty else { return nil }
        let name = catalogue.service.name
        let sentence = "\(name) lacks passes; \(RevisitSchedule.sentence(incompleteMonths))"
        var best: (name: String, count: Int)?
        for other in alternatives(of: catalogue.service) {
            guard let catalogue = try? self.catalogue(other) else { continue }
            centreFilter.collections = other.collections
            guard case .success(let all) = await passes(centreFilter, catalogue, reader) else { continue }
            let count = RevisitSchedule(all).count(in: dates)
            if count > max(schedule.count(in: dates), best?.count ?? 0) { best = (other.name, count) }
        }
        guard let best else { return sentence }
        return sentence + ". \(best.name) has \(best.count) passes in that period, and \(name) has "
            + "\(schedule.count(in: dates)); search \(best.name) too"
    }

    /// Returns the services that may be queried for comparison without being named: built-in ones for a
    /// built-in service, and configured ones for a configured service.
    private func alternatives(of service: SceneService) -> [SceneService] {
        let isPublic = SceneService.builtIn.contains(service)
        return services.services.filter { other in
            other != service && !other.collections.isEmpty && other.access != .signedItems
                && SceneService.builtIn.contains(other) == isPublic
        }
    }

    private func passes(
        _ filter: SceneFilter, _ catalogue: Catalogue, _ reader: ItemReader
    ) async -> Result<[FoundScene], any Error> {
        let assets = catalogue.service.assets(of: reader.bands)
        let searches = ItemSearch.all(filter, collections: filter.collections, assets: assets)
        let timeoutError = ServiceError("\(catalogue.service.name) did not answer in time", isTransient: true)
        do {
            return .success(
                try await Deadline.within(.seconds(15), orThrow: timeoutError) {
                    filter.choose(try await catalogue.scenes(searches, reader: reader, maxPages: 2).scenes)
                })
        } catch { return .failure(error) }
    }
}

extension Area {
    /// A tiny box at the centre of the area, which one or two granules cover.
    fileprivate var middle: Area {
        let (x, y) = ((west + unwrappedEast) / 2, (south + north) / 2)
        let centre = x > 180 ? x - 360 : x
        return Area(west: centre - 0.001, south: y - 0.001, east: centre + 0.001, north: y + 0.001)
    }
}
