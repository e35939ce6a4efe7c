/// How many passes of Sentinel-2 a place must have had, by the rhythm of its orbits: each satellite flies the
/// same track every ten days, and another one five days after it. Catalogues lack some, and nobody notices
/// until the mosaic has holes.
public struct PassRhythm: Sendable {
    /// A month with fewer passes than there were.
    public struct Hole: Hashable, Sendable {
        /// `2024-04`
        public let month: String
        public let found: Int
        public let expected: Int
    }

    private static let day = 86_400.0
    private static let cycle = 10
    /// A catalogue with fewer passes is a collection of single scenes, and has no rhythm.
    private static let fewest = 3
    /// Passes of less than this are one.
    private static let onePass = 1_000.0
    /// From March 2018 on two satellites covered all land (ESA, Sentinel-2 mission guide).
    private static let twins = 1_519_862_400.0
    /// Since then Sentinel-2A is a third one, on a track of its own.
    private static let threeSatellites = 1_737_417_600.0
    /// It takes days until a catalogue has a scene.
    private static let delay = 5 * day

    /// The first second of each pass, ascending.
    private let passes: [Double]
    /// The days of the ten on which satellites pass.
    private let phases: Set<Int>
    /// Makes passes fall into the middle of a day, wherever on the globe they are.
    private let shift: Double

    /// - Parameter scenes: all that a catalogue lists of one place, whatever their clouds; others than those
    ///   of Sentinel-2 are left out.
    public init(_ scenes: [FoundScene]) {
        let own = scenes.filter { $0.sensor == .sentinel2 && $0.period == nil }.compactMap { scene in
            scene.acquired.map { (time: $0, isA: scene.id.hasPrefix("S2A")) }
        }.sorted { $0.time < $1.time }
        var (passes, phases): ([Double], Set<Int>) = ([], [])
        let shift = own.first.map { Self.day / 2 - $0.time.truncatingRemainder(dividingBy: Self.day) } ?? 0
        for scene in own where scene.time - (passes.last ?? -.infinity) > Self.onePass {
            passes.append(scene.time)
            let phase = Self.phase(scene.time + shift)
            phases.insert(phase)
            if scene.time > Self.twins, !scene.isA || scene.time < Self.threeSatellites {
                phases.insert((phase + Self.cycle / 2) % Self.cycle)
            }
        }
        (self.passes, self.phases, self.shift) = (passes, phases, shift)
    }

    private static func phase(_ time: Double) -> Int { Int((time / day).rounded(.down)) % cycle }

    /// How many passes there are in a period.
    public func count(in dates: DateRange) -> Int { passes.count(where: dates.contains) }

    /// The months of a period of which a third of the passes is missing, or more.
    ///
    /// - Parameters:
    ///   - now: seconds since 1970.
    ///   - isArchive: the catalogue is meant to hold all passes, however few it has.
    public func holes(in dates: DateRange, now: Double, isArchive: Bool) -> [Hole] {
        guard let start = dates.start, isArchive || passes.count >= Self.fewest else { return [] }
        let end = min(dates.end ?? now, now - Self.delay)
        func month(_ time: Double) -> String? { CivilDate(secondsSince1970: time)?.text(.month) }
        var expected: [String: Int] = [:]
        // The first time in the period at which a satellite could pass.
        var time =
            ((max(start, Self.twins) + shift) / Self.day - 0.5).rounded(.up) * Self.day + Self.day / 2 - shift
        while time < end {
            if phases.contains(Self.phase(time + shift)), let name = month(time) {
                expected[name, default: 0] += 1
            }
            time += Self.day
        }
        let found = Dictionary(grouping: passes.filter(dates.contains).compactMap(month)) { $0 }
        return expected.sorted { $0.key < $1.key }.compactMap { name, count in
            let there = found[name]?.count ?? 0
            return count >= 3 && there * 3 <= count * 2
                ? Hole(month: name, found: there, expected: count) : nil
        }
    }

    /// `2024-04: 3 of 12 expected passes`
    public static func sentence(_ holes: [Hole]) -> String {
        let shown = holes.prefix(3).map { "\($0.month): \($0.found) of \($0.expected) expected passes" }
        guard holes.count > 3 else { return shown.joined(separator: ", ") }
        let more = holes.count == 4 ? "1 more month" : "\(holes.count - 3) more months"
        return shown.joined(separator: ", ") + ", and \(more)"
    }
}
