public import Mosaic

/// Chooses among the scenes on the nodes' disks for a request, by the rules that hold for services.
public struct ListedSearch: Sendable {
    private let scenes: [FoundScene]

    /// - Parameter scenes: all that the nodes list.
    public init(_ scenes: [FoundScene]) { self.scenes = scenes }

    /// A request with the scenes that were found, and what its user should know of them.
    public struct Outcome: Sendable {
        public var request: MosaicRequest
        public var notes: [String] = []
    }

    /// Looks for a request's scenes, unless that was done. Without dates all are looked through.
    ///
    /// - Parameters:
    ///   - area: the request's, or that of its clip.
    ///   - bands: common names of what the job reads; nil: any.
    /// - Throws: `RequestError` when there is none, with what would find some.
    public func find(_ request: MosaicRequest, in area: Area, bands: Set<String>?) throws -> Outcome {
        guard let query = request.search, request.found == nil else { return Outcome(request: request) }
        var filter = SceneFilter(query, in: area)
        if request.select == .leastCloud { filter.order = .leastCloud }
        let stored = try bands.map { _ in try request.reading(own: request.namedWords()).neededBands() }
        let usable = scenes.filter { $0.has(bands ?? []) || $0.has(stored ?? []) }
        filter.collections = try collections(query, filter, usable)
        let candidates = usable.filter { filter.collections.contains($0.collection) }
        let chosen = filter.choose(candidates)
        guard !chosen.isEmpty else { throw absence(filter, candidates, bands ?? []) }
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
            outcome.notes.append("`filter` chooses among these scenes when a job is planned")
        }
        outcome.notes += others(besides: used, filter, usable, isChosen: !query.collections.isEmpty)
        return outcome
    }

    /// All scenes that a query asks for, the newest first, also several processings of one acquisition; with
    /// a limit those that a job would take.
    ///
    /// - Parameter area: nil: anywhere.
    /// - Throws: `RequestError` for a collection that there is not.
    public func list(_ query: SceneQuery, in area: Area?) throws -> [FoundScene] {
        let filter = SceneFilter(query, in: area)
        let wanted = query.collections.isEmpty ? [] : Set(try collections(query, filter, []))
        let scenes = scenes.filter { wanted.isEmpty || wanted.contains($0.collection) }
        return query.limit == nil ? scenes.filter(filter.admits) : filter.choose(scenes)
    }

    /// The collections that were asked for, else the usual one of those that have a scene there.
    private func collections(
        _ query: SceneQuery, _ filter: SceneFilter, _ usable: [FoundScene]
    ) throws -> [String] {
        let known = ListedCollection.allCases.map(\.rawValue)
        if let complaint = CollectionNames.complaint(
            about: query.collections, among: known, at: SceneQuery.nodes)
        {
            throw complaint
        }
        guard query.collections.isEmpty else { return query.collections }
        let there = Set(usable.filter(filter.admits).map(\.collection))
        return known.first(where: there.contains).map { [$0] } ?? known
    }

    /// Says that scenes of other satellites are there, too.
    private func others(
        besides used: Set<String>, _ filter: SceneFilter, _ usable: [FoundScene], isChosen: Bool
    ) -> [String] {
        guard !isChosen else { return [] }
        let left = Set(usable.filter(filter.admits).map(\.collection)).subtracting(used).sorted()
        guard !left.isEmpty else { return [] }
        return [
            "not used, but also available: \(left.joined(separator: ", ")); to use them, name the "
                + "collections"
        ]
    }

    private func absence(
        _ filter: SceneFilter, _ candidates: [FoundScene], _ bands: Set<String>
    ) -> RequestError {
        guard !scenes.isEmpty else {
            return RequestError(
                "the nodes have no scenes; add folders with scenes to work.scene_roots of the "
                    + "nodes, or wait for a new node to read its folders")
        }
        // Scenes of the place and the time are there: what they lack is what counts, and not where to look.
        let lacks = scenes.filter(filter.admits).map { $0.lacked(bands) }.min { $0.count < $1.count } ?? []
        let lack = lacks.isEmpty ? "" : " with \(lacks.joined(separator: ", "))"
        var absence = SceneAbsence(filter, subject: "the nodes have no scene\(lack)")
        if !lacks.isEmpty { absence.remedy = "add files of the missing bands, or choose another index" }
        var wider = filter
        if filter.maxCloud != nil {
            wider.maxCloud = nil
            absence.cloudier = wider.choose(candidates)
            wider.maxCloud = filter.maxCloud
        }
        wider.dates = nil
        absence.others = wider.choose(candidates)
        return RequestError(absence.sentence)
    }
}

extension FoundScene {
    /// Whether it has these bands, or what replaces them.
    fileprivate func has(_ bands: Set<String>) -> Bool { lacked(bands).isEmpty }

    /// Those of these bands that it has not.
    fileprivate func lacked(_ bands: Set<String>) -> [String] {
        guard let bandNames else { return [] }
        let about = about()
        return bands.filter { name in
            about.band(meant: name, bandNames.contains) == nil
        }.sorted()
    }
}
