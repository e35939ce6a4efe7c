public import Basics

/// Filters search results by area, date and cloud cover, and removes duplicates of the same acquisition.
public struct SceneFilter: Hashable, Sendable {
    /// The sort order, which also decides which acquisitions are kept under `limit`.
    public enum Order: Hashable, Sendable { case newest, leastCloud }

    public var area: Area?
    public var dates: DateRange?
    /// The maximum cloud cover in percent. Scenes of unknown cloud cover fail it.
    public var maxCloud: Double?
    /// The maximum number of acquisitions per tile.
    public var limit: Int?
    public var order = Order.newest
    /// Collections in the order in which they are preferred.
    public var collections: [String] = []

    /// Creates a filter that accepts every scene.
    public init() {}

    /// Creates the filter of a query, optionally restricted to an area.
    public init(_ query: SceneQuery, in area: Area?) {
        self.area = area
        dates = query.datetime
        maxCloud = query.maxCloud
        limit = query.limit
        collections = query.collections
    }

    private struct Visit {
        let time: Double
        let satellite: String?

        /// The maximum number of seconds between pieces of one acquisition.
        private static let maxGapSeconds = 120.0

        init?(_ scene: FoundScene) {
            guard let time = scene.acquired else { return nil }
            self.time = time
            satellite = Overpass.satellite(named: [scene.datatake, scene.id])
        }

        /// Catalogues give a tile's sensing time or its datatake's start, up to 13 minutes apart, while two
        /// satellites may pass within 11. So the wide tolerance applies only to the same satellite.
        func isSame(_ other: Visit) -> Bool {
            guard let satellite, other.satellite != nil else {
                return abs(time - other.time) <= Self.maxGapSeconds
            }
            return satellite == other.satellite && abs(time - other.time) <= Overpass.maxDuration
        }
    }

    /// Returns whether a scene matches the requested area, dates and cloud cover.
    public func admits(_ scene: FoundScene) -> Bool {
        if let dates {
            let isInDates = scene.period.map(dates.overlaps) ?? scene.acquired.map(dates.contains)
            guard isInDates == true else { return false }
        }
        if let maxCloud, !(scene.cloudCover.map { $0 <= maxCloud } ?? false) { return false }
        if let area, let footprint = scene.footprint, !footprint.touches(area) { return false }
        return true
    }

    /// Returns the matching scenes in order, keeping only the best processing version of each.
    public func choose(_ scenes: [FoundScene]) -> [FoundScene] {
        let passing = scenes.filter(admits)
        var kept: [Acquisition] = []
        for (_, scenes) in Dictionary(grouping: passing, by: \.locationKey).sorted(by: { $0.key < $1.key }) {
            let acquisitions = visits(scenes).map { Acquisition(best($0)) }.sorted(by: precedes)
            kept += acquisitions.prefix(limit ?? .max)
        }
        return kept.sorted(by: precedes).flatMap(\.scenes)
    }

    /// Returns the scenes that do not duplicate a known acquisition.
    public static func newScenes(_ scenes: [FoundScene], besides known: [FoundScene]) -> [FoundScene] {
        let (known, offered) = (
            Dictionary(grouping: known, by: \.locationKey), Dictionary(grouping: scenes, by: \.locationKey)
        )
        return scenes.filter { scene in
            guard let visit = Visit(scene) else { return known.isEmpty }
            func pieces(in scenesByLocation: [String: [FoundScene]]) -> [FoundScene] {
                scenesByLocation[scene.locationKey, default: []].filter {
                    abs(($0.acquired ?? 0) - visit.time) <= Overpass.maxDuration
                        && Visit($0).map(visit.isSame) == true
                }
            }
            let kept = pieces(in: known)
            return kept.isEmpty || completes(scene, of: pieces(in: offered), kept)
        }
    }

    /// Counts the distinct acquisitions.
    public static func acquisitions(in scenes: [FoundScene]) -> Int {
        Dictionary(grouping: scenes, by: \.locationKey).values.reduce(0) {
            $0 + SceneFilter().visits($1).count
        }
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

    /// Groups the scenes of one tile by pass. Halves of a granule and reprocessed copies differ by seconds,
    /// whereas their names and datatakes may differ more.
    private func visits(_ scenes: [FoundScene]) -> [[FoundScene]] {
        var visits: [[FoundScene]] = []
        var last: [Visit?] = []
        for scene in scenes.sorted(by: { ($0.acquired ?? 0, $0.id) < ($1.acquired ?? 0, $1.id) }) {
            let visit = Visit(scene)
            // Other satellites may have passed in between.
            if let index = last.indices.suffix(4).last(where: {
                last[$0].flatMap { visit?.isSame($0) } == true
            }) {
                visits[index].append(scene)
                last[index] = visit
            } else {
                visits.append([scene])
                last.append(visit)
            }
        }
        return visits
    }

    /// Returns the scenes of one acquisition from the preferred collection and the highest processing
    /// baseline, plus any other scenes that add missing bands or areas.
    private func best(_ scenes: [FoundScene]) -> [FoundScene] {
        let processings = Dictionary(grouping: scenes) { scene in
            [
                Double(collections.firstIndex(of: scene.collection) ?? collections.count),
                -(scene.baseline ?? -1),
            ]
        }
        var kept: [FoundScene] = []
        for (_, pieces) in processings.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
            // Another collection may supply other bands, such as temperature beside rainfall.
            let known = Set(kept.flatMap(\.bands.keys)).subtracting([BandName.classification])
            kept += pieces.filter { scene in
                let addsBands =
                    !scene.bands.isEmpty && known.isDisjoint(with: scene.bands.keys)
                    && !kept.contains { $0.collection == scene.collection }
                return kept.isEmpty || addsBands || Self.completes(scene, of: pieces, kept)
            }
        }
        return kept
    }

    /// Returns whether a scene is a piece of a split granule that `kept` lacks.
    ///
    /// - Parameter pieces: the acquisition's scenes with the same collection and baseline as `scene`.
    private static func completes(_ scene: FoundScene, of pieces: [FoundScene], _ kept: [FoundScene]) -> Bool
    {
        let strips = Set(kept.compactMap(\.strip))
        if let strip = scene.strip {
            if strips.contains(strip) { return false }
            if !strips.isEmpty, strips.isSubset(of: pieces.compactMap(\.strip)) { return true }
        }
        // Reprocessing may rename a datastrip, and catalogues draw one outline with different precision.
        // So a piece counts as new only if over 15 % of its footprint lies outside the kept ones.
        let outlines = kept.compactMap(\.footprint)
        return outlines.count == kept.count && scene.footprint?.fraction(outside: outlines) ?? 0 > 0.15
    }
}
