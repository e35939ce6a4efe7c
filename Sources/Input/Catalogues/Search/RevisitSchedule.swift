import Foundation
public import Mosaic

/// How many passes a place must have had, by the rhythm of a product's orbits: each satellite flies the same
/// track once in a cycle, on its own day. Catalogues lack some, and nobody notices until the mosaic has
/// holes.
public struct PassRhythm: Sendable {
    /// A month with fewer passes than there were.
    public struct Hole: Hashable, Sendable {
        /// `2024-04`
        public let month: String
        public let found: Int
        public let expected: Int
    }

    private static let day = 86_400.0
    /// A catalogue with fewer passes is a collection of single scenes, and has no rhythm.
    private static let fewest = 3
    /// Passes of less than this are one.
    private static let onePass = 1_000.0
    /// It takes days until a catalogue has a scene.
    private static let delay = 5 * day

    /// The first second of each pass, ascending.
    private let passes: [Double]
    private let rhythm: Product.Passes?
    /// The days of the cycle on which satellites pass, each for some time.
    private var slots: [(phase: Int, slot: Product.Passes.Slot)] = []
    /// Degrees; nil where no scene says it.
    private let latitude: Double?
    /// Makes passes fall into the middle of a day, wherever on the globe they are.
    private let shift: Double

    /// - Parameter scenes: all that a catalogue lists of one place, whatever their clouds; those of products
    ///   without a cycle are left out.
    public init(_ scenes: [FoundScene]) {
        let known = scenes.filter { $0.period == nil && $0.about().profile.passes?.cycle ?? 0 > 0 }
        let product = known.first?.about().profile
        let own = known.filter { $0.about().profile == product }.compactMap { scene in
            scene.acquired.map { (time: $0, id: scene.id) }
        }.sorted { $0.time < $1.time }
        let latitudes =
            known.first?.footprint?.rings.joined().enumerated().filter { $0.offset % 2 == 1 }.map(\.element)
            ?? []
        latitude = latitudes.isEmpty ? nil : latitudes.reduce(0, +) / Double(latitudes.count)
        rhythm = product?.passes
        shift = own.first.map { Self.day / 2 - $0.time.truncatingRemainder(dividingBy: Self.day) } ?? 0
        var passes: [Double] = []
        for scene in own where scene.time - (passes.last ?? -.infinity) > Self.onePass {
            passes.append(scene.time)
        }
        self.passes = passes
        guard let rhythm else { return }
        var seen: Set<[Int]> = []
        for scene in own {
            // A scene that names no satellite is taken for one of those that come everywhere.
            let all = rhythm.slots
            let place = all.firstIndex { scene.id.hasPrefix($0.satellite) && scene.time < $0.until } ?? 0
            guard all.indices.contains(place) else { continue }
            for other in all.indices where !all[other].isOptional || other == place {
                let phase = phase(scene.time + Double(all[other].day - all[place].day) * Self.day)
                if seen.insert([phase, other]).inserted { slots.append((phase, all[other])) }
            }
        }
    }

    private func phase(_ time: Double) -> Int {
        Int(((time + shift) / Self.day).rounded(.down)) % (rhythm?.cycle ?? 1)
    }

    /// Whether a satellite passes at this time, and the sun is high enough at noon.
    private func isExpected(at time: Double) -> Bool {
        let phase = phase(time)
        guard slots.contains(where: { $0.phase == phase && $0.slot.from <= time && time < $0.slot.until })
        else {
            return false
        }
        let declination =
            -23.44 * cos(2 * Double.pi * (Double(DateNumbers(secondsSince1970: time).day) + 10) / 365.25)
        return latitude.map { 90 - abs($0 - declination) >= rhythm?.leastSun ?? 0 } ?? true
    }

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
        func month(_ time: Double) -> String { String(Timestamp.day(time).prefix(7)) }
        var expected: [String: Int] = [:]
        // The first time in the period at which a satellite could pass.
        var time =
            ((max(start, slots.map(\.slot.from).min() ?? end) + shift) / Self.day - 0.5).rounded(.up)
            * Self.day + Self.day / 2 - shift
        while time < end {
            if isExpected(at: time) {
                expected[month(time), default: 0] += 1
            }
            time += Self.day
        }
        let found = Dictionary(grouping: passes.filter(dates.contains).map(month)) { $0 }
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
