public import Basics
public import Requests
import Scenes

/// Searches the scenes on the nodes' disks, with the same selection rules as a catalogue search.
public struct ListedSearch: Sendable {
    private let scenes: [FoundScene]

    /// - Parameter scenes: all scenes that the nodes have indexed.
    public init(_ scenes: [FoundScene]) { self.scenes = scenes }

    /// A request with the scenes that were found, and notes for the user.
    public struct Outcome: Sendable {
        public var request: MosaicRequest
        public var notes: [String] = []
    }

    /// Searches for a request's scenes, unless it already has results. Without dates, any date matches.
    ///
    /// - Parameters:
    ///   - area: the bounding box of the request or of its clip polygons.
    ///   - bands: common names of the bands that the job reads; nil: any.
    /// - Throws: `RequestError` with suggestions if no scene matches.
    public func find(_ request: MosaicRequest, in area: Area, bands: Set<String>?) throws -> Outcome {
        guard let query = request.search, request.found == nil else { return Outcome(request: request) }
        var filter = SceneFilter(query, in: area)
        if request.select == .leastCloud { filter.order = .leastCloud }
        // A name such as `ndvi` may also be a band that a scene stores, instead of an index to compute.
        let stored = try bands.map { _ in
            try request.reading(storedBands: request.bandIdentifiers()).neededBands()
        }
        let usable = scenes.filter { $0.has(bands ?? []) || $0.has(stored ?? []) }
        if usable.isEmpty, !scenes.isEmpty {
            // A name that no scene knows is more likely a misspelling than a missing file.
            let aliases = (bands ?? []).filter { name in scenes.contains { $0.has([name]) } }
            try request.checkIdentifiers(among: aliases.union(scenes.flatMap { $0.bandNames ?? [] }))
        }
        filter.collections = try collections(query, filter, usable)
        let candidates = usable.filter { filter.collections.contains($0.collection) }
        let chosen = filter.choose(candidates)
        guard !chosen.isEmpty else { throw emptySearchError(filter, candidates, bands ?? []) }
        var outcome = Outcome(request: request)
        outcome.request.found = chosen.map { scene in
            var scene = scene
            scene.bandNames = nil
            return scene
        }
        let used = Set(chosen.map(\.collection))
        outcome.request.search?.collections = filter.collections.filter(used.contains)
        let times = chosen.compactMap(\.acquired)
        let period = times.min().flatMap { first in times.max().map { DateRange(from: first, to: $0) } }
        outcome.request.search?.datetime = filter.dates ?? period
        let count = SceneFilter.acquisitions(in: chosen)
        outcome.notes.append(
            "\(SceneQuery.nodes): \(count) acquisition\(count == 1 ? "" : "s") "
                + "(\(used.sorted().joined(separator: ", ")))\(period.map { ", \($0.sentence)" } ?? "")")
        if request.filter != nil {
            outcome.notes.append("this list ignores `filter`, which is applied only when a job is planned")
        }
        outcome.notes += unusedCollectionNotes(
            besides: used, filter, usable, isChosen: !query.collections.isEmpty)
        return outcome
    }

    /// Returns all scenes that match a query, newest first, including several processings of one acquisition.
    /// If the query has a limit, only the scenes that a job would select are returned.
    ///
    /// - Parameter area: the area to search, or nil for the whole world.
    /// - Throws: `RequestError` for an unknown collection.
    public func list(_ query: SceneQuery, in area: Area?) throws -> [FoundScene] {
        let filter = SceneFilter(query, in: area)
        let wanted = query.collections.isEmpty ? [] : Set(try collections(query, filter, []))
        let scenes = scenes.filter { wanted.isEmpty || wanted.contains($0.collection) }
        return query.limit == nil ? scenes.filter(filter.admits) : filter.choose(scenes)
    }

    /// Returns the requested collections, or else the first collection with a matching scene, or else all.
    private func collections(
        _ query: SceneQuery, _ filter: SceneFilter, _ usable: [FoundScene]
    ) throws -> [String] {
        let known = ListedCollection.allCases.map(\.rawValue)
        if let error = CollectionNames.unknownCollectionError(
            about: query.collections, among: known, at: SceneQuery.nodes)
        {
            throw error
        }
        guard query.collections.isEmpty else { return query.collections }
        let available = Set(usable.filter(filter.admits).map(\.collection))
        return known.first(where: available.contains).map { [$0] } ?? known
    }

    /// Returns a note about unused collections with matching scenes, unless the user chose the collections.
    private func unusedCollectionNotes(
        besides used: Set<String>, _ filter: SceneFilter, _ usable: [FoundScene], isChosen: Bool
    ) -> [String] {
        guard !isChosen else { return [] }
        let unused = Set(usable.filter(filter.admits).map(\.collection)).subtracting(used).sorted()
        guard !unused.isEmpty else { return [] }
        return [
            "these collections are available too, but were not used: \(unused.joined(separator: ", ")); to "
                + "use them, name the collections"
        ]
    }

    private func emptySearchError(
        _ filter: SceneFilter, _ candidates: [FoundScene], _ bands: Set<String>
    ) -> RequestError {
        guard !scenes.isEmpty else {
            return RequestError(
                "the nodes have no scenes; add scene folders to their work.scene_roots setting, or wait if "
                    + "a new node is still reading its folders")
        }
        // If scenes match the area and dates, report their missing bands instead of suggesting another area.
        let missing =
            scenes.filter(filter.admits).map { $0.missingBands(bands) }.min { $0.count < $1.count } ?? []
        let missingText = missing.isEmpty ? "" : " with \(missing.joined(separator: ", "))"
        var report = EmptySearchReport(filter, subject: "the nodes have no scene\(missingText)")
        if !missing.isEmpty { report.remedy = "add files of the missing bands, or choose another index" }
        var wider = filter
        if filter.maxCloud != nil {
            wider.maxCloud = nil
            report.cloudier = wider.choose(candidates)
            wider.maxCloud = filter.maxCloud
        }
        wider.dates = nil
        report.onOtherDates = wider.choose(candidates)
        return RequestError(report.sentence)
    }
}

extension FoundScene {
    /// Returns whether the scene has these bands, or substitutes for them.
    fileprivate func has(_ bands: Set<String>) -> Bool { missingBands(bands).isEmpty }

    fileprivate func missingBands(_ bands: Set<String>) -> [String] {
        guard let bandNames else { return [] }
        let about = about()
        return bands.filter { name in
            about.band(for: name, bandNames.contains) == nil
        }.sorted()
    }
}
