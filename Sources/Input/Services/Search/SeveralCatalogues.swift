public import Mosaic
import Scenes

// Catalogues that complete each other: what the first one lacks, the next ones fill.

extension SceneSearch {
    /// Looks for a request's scenes, unless that was done. Where it names several services, the later ones
    /// fill the passes that those before lack.
    ///
    /// - Parameters:
    ///   - area: the request's, or that of its clip.
    ///   - bands: common names of what the job reads; nil: keep all bands.
    /// - Throws: `RequestError` when the request has to change, `ServiceError` when no service answers.
    public func find(_ request: MosaicRequest, in area: Area, bands: Set<String>?) async throws -> Outcome {
        guard let query = request.search, let others = query.also, !others.isEmpty, request.found == nil
        else {
            return try await findInOne(request, in: area, bands: bands)
        }
        let names = query.services
        let shown = try names.map { try services.service($0).name }
        var (scenes, notes): ([FoundScene], [String]) = ([], [])
        var answer: MosaicRequest?
        var failure: (any Error)?
        let isUsual = try query.collections.allSatisfy(services.service(query.stac).collections.contains)
        for (name, shown) in zip(names, shown) {
            var single = request
            single.search?.stac = name
            single.search?.also = nil
            // Those of Sentinel-2 have other names elsewhere.
            if name != query.stac, isUsual, try !services.service(name).collections.isEmpty {
                single.search?.collections = []
            }
            do {
                let outcome = try await findInOne(single, in: area, bands: bands, isAlone: false)
                let fresh = SceneFilter.fresh(outcome.request.found ?? [], besides: scenes)
                notes += answer == nil ? outcome.notes : [Self.note(on: fresh, from: shown)]
                scenes += fresh.map { scene in
                    var scene = scene
                    if name != query.stac { scene.service = name }
                    return scene
                }
                answer = answer ?? outcome.request
            } catch let error as CancellationError {
                throw error
            } catch {
                failure = failure ?? error
                notes.append("searching without \(shown): \(error)")
            }
        }
        guard var answer else { throw failure ?? RequestError("no service has a scene") }
        var filter = SceneFilter(query, in: nil)
        filter.collections = []
        if request.select == .leastCloud { filter.order = .leastCloud }
        answer.found = filter.choose(scenes)
        answer.search?.stac = query.stac
        answer.search?.also = others
        answer.search?.collections = Set(scenes.map(\.collection)).sorted()
        if answer.found?.isEmpty == false, request.filter == nil, let note = holes(of: query, scenes, area) {
            notes.append(note)
            answer.found?[0].warnings = [note]
        }
        return Outcome(request: answer, notes: notes)
    }

    private static func note(on fresh: [FoundScene], from name: String) -> String {
        let count = SceneFilter.acquisitions(in: fresh)
        return count == 0
            ? "\(name): no further acquisition"
            : "\(name): \(count) further acquisition\(count == 1 ? "" : "s")"
    }

    // MARK: Holes

    private static func isArchive(_ name: String) -> Bool {
        SceneService.builtIn.contains { $0.name == name }
    }

    /// The months of which all services together lack passes; nil where a limit hides some scenes.
    private func holes(of query: SceneQuery, _ scenes: [FoundScene], _ area: Area) -> String? {
        guard let dates = query.datetime, query.maxCloud ?? 100 >= 100, query.limit == nil else { return nil }
        var narrow = SceneFilter()
        (narrow.area, narrow.dates) = (area.middle, dates)
        let holes = PassRhythm(narrow.choose(scenes)).holes(
            in: dates, now: now, isArchive: query.services.contains(where: Self.isArchive))
        return holes.isEmpty ? nil : "these services lack passes; \(PassRhythm.sentence(holes))"
    }

    /// Says of which months a service lacks passes, and which one has more of them. Only the middle of the
    /// area is looked at. Searches that fail leave the note out: the scenes were found without it.
    ///
    /// - Parameter found: what the search gave.
    func holes(
        _ filter: SceneFilter, _ found: [FoundScene], _ catalogue: Catalogue, _ reader: ItemReader
    ) async -> String? {
        guard let dates = filter.dates, let area = filter.area?.middle else { return nil }
        var narrow = SceneFilter()
        (narrow.area, narrow.dates, narrow.collections) = (area, dates, filter.collections)
        var listed = narrow.choose(found)
        if filter.maxCloud ?? 100 < 100 || filter.limit != nil {
            guard case .success(let all) = await passes(narrow, catalogue, reader) else { return nil }
            listed = all
        }
        let rhythm = PassRhythm(listed)
        let holes = rhythm.holes(in: dates, now: now, isArchive: Self.isArchive(catalogue.service.name))
        guard !holes.isEmpty else { return nil }
        let name = catalogue.service.name
        let sentence = "\(name) lacks passes; \(PassRhythm.sentence(holes))"
        var best: (name: String, count: Int)?
        for other in rivals(of: catalogue.service) {
            guard let catalogue = try? self.catalogue(other) else {
                continue
            }
            narrow.collections = other.collections
            guard case .success(let all) = await passes(narrow, catalogue, reader) else { continue }
            let count = PassRhythm(all).count(in: dates)
            if count > max(rhythm.count(in: dates), best?.count ?? 0) { best = (other.name, count) }
        }
        guard let best else { return sentence }
        return sentence + ". \(best.name) has \(best.count) there, and \(name) \(rhythm.count(in: dates)); "
            + "search there, too"
    }

    /// Services with the same scenes that may be asked without being named: of those that everybody may use,
    /// or else of the user's own.
    private func rivals(of service: SceneService) -> [SceneService] {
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
        let late = ServiceError("\(catalogue.service.name) did not answer in time", mayPass: true)
        do {
            return .success(
                try await Deadline.within(.seconds(15), orThrow: late) {
                    filter.choose(try await catalogue.scenes(searches, reader: reader, maxPages: 2).scenes)
                })
        } catch { return .failure(error) }
    }
}

extension Area {
    /// A spot in its middle, which one or two granules cover.
    fileprivate var middle: Area {
        let (x, y) = ((west + unwrappedEast) / 2, (south + north) / 2)
        let centre = x > 180 ? x - 360 : x
        return Area(west: centre - 0.001, south: y - 0.001, east: centre + 0.001, north: y + 0.001)
    }
}
