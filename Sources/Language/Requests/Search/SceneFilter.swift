/// Chooses among scenes by place, date and clouds: those that a service answers with, or a node's own.
public struct SceneFilter: Hashable, Sendable {
    /// Which acquisitions come first, and stay when there are too many.
    public enum Order: Hashable, Sendable { case newest, leastCloud }

    public var area: Area?
    public var dates: DateRange?
    /// Percent. Scenes whose clouds nobody has counted do not pass it.
    public var maxCloud: Double?
    /// Acquisitions of each tile, at most.
    public var limit: Int?
    public var order = Order.newest
    /// Collections in the order in which they are preferred.
    public var collections: [String] = []

    /// Passes everything.
    public init() {}

    /// What a query asks for in an area; nil: anywhere.
    public init(_ query: SceneQuery, in area: Area?) {
        (self.area, dates, maxCloud, limit) = (area, query.datetime, query.maxCloud, query.limit)
        collections = query.collections
    }

    /// When which satellite saw a place.
    private struct Visit {
        let time: Double
        let satellite: String?

        /// Seconds between pieces of one acquisition.
        private static let pieces = 120.0

        init?(_ scene: FoundScene) {
            guard let time = scene.acquired else { return nil }
            (self.time, satellite) = (time, Overpass.satellite(named: [scene.datatake, scene.id]))
        }

        /// Catalogues date a tile by itself or by the beginning of its datatake, up to 13 minutes apart,
        /// while two satellites may pass within 11. One satellite has one datatake there.
        func isSame(_ other: Visit) -> Bool {
            guard let satellite, other.satellite != nil else { return abs(time - other.time) <= Self.pieces }
            return satellite == other.satellite && abs(time - other.time) <= Overpass.longest
        }
    }

    /// Whether a scene has the place, date and clouds that are asked for.
    public func admits(_ scene: FoundScene) -> Bool {
        if let dates {
            let isThen = scene.period.map(dates.overlaps) ?? scene.acquired.map(dates.contains)
            guard isThen == true else { return false }
        }
        if let maxCloud, !(scene.cloudCover.map { $0 <= maxCloud } ?? false) { return false }
        if let area, let footprint = scene.footprint, !footprint.touches(area) { return false }
        return true
    }

    /// The scenes that pass, in order: of each acquisition all pieces of its best processing.
    public func choose(_ scenes: [FoundScene]) -> [FoundScene] {
        let passing = scenes.filter(admits)
        var kept: [Acquisition] = []
        for (_, scenes) in Dictionary(grouping: passing, by: \.place).sorted(by: { $0.key < $1.key }) {
            let acquisitions = visits(scenes).map { Acquisition(best($0)) }.sorted(by: precedes)
            kept += acquisitions.prefix(limit ?? .max)
        }
        return kept.sorted(by: precedes).flatMap(\.scenes)
    }

    /// Of some scenes those whose acquisition is not among others already.
    public static func fresh(_ scenes: [FoundScene], besides known: [FoundScene]) -> [FoundScene] {
        let visits = Dictionary(grouping: known, by: \.place).mapValues { $0.compactMap(Visit.init) }
        return scenes.filter { scene in
            guard let visit = Visit(scene) else { return known.isEmpty }
            return !visits[scene.place, default: []].contains(where: visit.isSame)
        }
    }

    /// How many acquisitions some scenes are.
    public static func acquisitions(in scenes: [FoundScene]) -> Int {
        Dictionary(grouping: scenes, by: \.place).values.reduce(0) { $0 + SceneFilter().visits($1).count }
    }

    private struct Acquisition {
        let scenes: [FoundScene]
        let time: Double
        let cloud: Double

        init(_ scenes: [FoundScene]) {
            self.scenes = scenes
            time = scenes.compactMap(\.acquired).max() ?? -.infinity
            let clouds = scenes.compactMap(\.cloudCover)
            cloud = clouds.isEmpty ? 100 : clouds.reduce(0, +) / Double(clouds.count)
        }
    }

    private func precedes(_ a: Acquisition, _ b: Acquisition) -> Bool {
        if order == .leastCloud, a.cloud != b.cloud { return a.cloud < b.cloud }
        return a.time != b.time ? a.time > b.time : a.scenes[0].id < b.scenes[0].id
    }

    /// Scenes of one place by the passage in which they were taken. Halves of a granule and copies of another
    /// baseline differ by seconds; their names and datatakes may differ in more.
    private func visits(_ scenes: [FoundScene]) -> [[FoundScene]] {
        var visits: [[FoundScene]] = []
        var last: [Visit?] = []
        for scene in scenes.sorted(by: { ($0.acquired ?? 0, $0.id) < ($1.acquired ?? 0, $1.id) }) {
            let visit = Visit(scene)
            // Other satellites may have passed in between.
            if let place = last.indices.suffix(4).last(where: {
                last[$0].flatMap { visit?.isSame($0) } == true
            }) {
                visits[place].append(scene)
                last[place] = visit
            } else {
                visits.append([scene])
                last.append(visit)
            }
        }
        return visits
    }

    /// Of one acquisition the preferred collection's scenes of the highest baseline.
    private func best(_ scenes: [FoundScene]) -> [FoundScene] {
        func rank(_ scene: FoundScene) -> Int {
            collections.firstIndex(of: scene.collection) ?? collections.count
        }
        let preferred = scenes.map(rank).min() ?? 0
        let left = scenes.filter { rank($0) == preferred }
        let highest = left.compactMap(\.baseline).max()
        let kept = left.filter { $0.baseline == highest || highest == nil }
        // Another collection may have other bands of the job, such as heat beside rain.
        let known = Set(kept.flatMap(\.bands.keys)).subtracting([BandName.classification])
        let others = scenes.filter {
            rank($0) != preferred && !$0.bands.isEmpty && known.isDisjoint(with: $0.bands.keys)
        }
        return others.isEmpty ? kept : kept + best(others)
    }
}
