public import Basics
import Foundation
import Products
public import Requests
import Scenes

/// Predicts the satellite passes over a location from the orbit's repeat cycle, in which each satellite has
/// its own day. This reveals passes that a catalogue lacks, before they show up as gaps in a mosaic.
public struct RevisitSchedule: Sendable {
    /// A month in which the catalogue has fewer passes than expected.
    public struct IncompleteMonth: Hashable, Sendable {
        /// The month, such as `2024-04`.
        public let month: String
        public let found: Int
        public let expected: Int
    }

    private static let day = 86_400.0
    /// A catalogue with fewer passes is taken for a selection of scenes, and is not checked.
    private static let minPasses = 3
    /// Scenes within this interval belong to one pass.
    private static let maxPassSeconds = 1_000.0
    /// A scene takes days to appear in a catalogue, so passes this recent are not expected yet.
    private static let publicationDelay = 5 * day

    /// The first second of each pass, ascending.
    private let passes: [Double]
    private let schedule: Product.Passes?
    /// The days of the cycle on which a satellite passes, each with its period of operation.
    private var slots: [(phase: Int, slot: Product.Passes.Slot)] = []
    /// The latitude in degrees, or nil without a footprint.
    private let latitude: Double?
    /// A time offset that moves passes to the middle of a day, at any longitude.
    private let middayShift: Double

    /// - Parameter scenes: all of a catalogue's scenes at one location, with any cloud cover. Products
    ///   without a repeat cycle are ignored.
    public init(_ scenes: [FoundScene]) {
        let cyclicScenes = scenes.filter { $0.period == nil && $0.about().profile.passes?.cycle ?? 0 > 0 }
        let product = cyclicScenes.first?.about().profile
        let acquisitions = cyclicScenes.filter { $0.about().profile == product }.compactMap { scene in
            scene.acquired.map { (time: $0, id: scene.id) }
        }.sorted { $0.time < $1.time }
        let latitudes =
            cyclicScenes.first?.footprint?.rings.joined().enumerated().filter { $0.offset % 2 == 1 }.map(
                \.element)
            ?? []
        latitude = latitudes.isEmpty ? nil : latitudes.reduce(0, +) / Double(latitudes.count)
        schedule = product?.passes
        middayShift =
            acquisitions.first.map { Self.day / 2 - $0.time.truncatingRemainder(dividingBy: Self.day) } ?? 0
        var passes: [Double] = []
        for scene in acquisitions where scene.time - (passes.last ?? -.infinity) > Self.maxPassSeconds {
            passes.append(scene.time)
        }
        self.passes = passes
        guard let schedule else { return }
        var seen: Set<[Int]> = []
        for scene in acquisitions {
            // A scene that names no satellite is attributed to one with global coverage.
            let allSlots = schedule.slots
            let slot = allSlots.firstIndex { scene.id.hasPrefix($0.satellite) && scene.time < $0.until } ?? 0
            guard allSlots.indices.contains(slot) else { continue }
            for other in allSlots.indices where !allSlots[other].isOptional || other == slot {
                let phase = phase(scene.time + Double(allSlots[other].day - allSlots[slot].day) * Self.day)
                if seen.insert([phase, other]).inserted { slots.append((phase, allSlots[other])) }
            }
        }
    }

    private func phase(_ time: Double) -> Int {
        Int(((time + middayShift) / Self.day).rounded(.down)) % (schedule?.cycle ?? 1)
    }

    /// Whether a satellite passes at this time, and the sun is high enough at noon.
    private func isExpected(at time: Double) -> Bool {
        let phase = phase(time)
        guard slots.contains(where: { $0.phase == phase && $0.slot.from <= time && time < $0.slot.until })
        else {
            return false
        }
        // The sun's declination is lowest at the December solstice, ten days before the year begins.
        let declination =
            -23.44 * cos(2 * Double.pi * (Double(DateNumbers(secondsSince1970: time).day) + 10) / 365.25)
        return latitude.map { 90 - abs($0 - declination) >= schedule?.minSunElevation ?? 0 } ?? true
    }

    /// How many passes there are in a period.
    public func count(in dates: DateRange) -> Int { passes.count(where: dates.contains) }

    /// Returns the months in which at least a third of the passes are missing.
    ///
    /// - Parameters:
    ///   - now: seconds since 1970.
    ///   - isArchive: the catalogue is meant to hold all passes, however few it has.
    public func incompleteMonths(in dates: DateRange, now: Double, isArchive: Bool) -> [IncompleteMonth] {
        guard let start = dates.start, isArchive || passes.count >= Self.minPasses else { return [] }
        let end = min(dates.end ?? now, now - Self.publicationDelay)
        func month(_ time: Double) -> String { String(Timestamp.day(time).prefix(7)) }
        var expected: [String: Int] = [:]
        // The first time in the period at which a satellite could pass.
        var time =
            ((max(start, slots.map(\.slot.from).min() ?? end) + middayShift) / Self.day - 0.5).rounded(.up)
            * Self.day + Self.day / 2 - middayShift
        while time < end {
            if isExpected(at: time) {
                expected[month(time), default: 0] += 1
            }
            time += Self.day
        }
        let found = Dictionary(grouping: passes.filter(dates.contains).map(month)) { $0 }
        return expected.sorted { $0.key < $1.key }.compactMap { name, count in
            let foundCount = found[name]?.count ?? 0
            return count >= 3 && foundCount * 3 <= count * 2
                ? IncompleteMonth(month: name, found: foundCount, expected: count) : nil
        }
    }

    /// Formats the months for a message, as in `2024-04: 3 of 12 expected passes`.
    public static func sentence(_ months: [IncompleteMonth]) -> String {
        let shown = months.prefix(3).map { "\($0.month): \($0.found) of \($0.expected) expected passes" }
        guard months.count > 3 else { return shown.joined(separator: ", ") }
        let more = months.count == 4 ? "1 more month" : "\(months.count - 3) more months"
        return shown.joined(separator: ", ") + ", and \(more)"
    }
}
