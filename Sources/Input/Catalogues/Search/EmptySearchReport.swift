public import Mosaic

/// Says why a search found nothing, and which dates and cloud limits would find something.
public struct SceneAbsence: Sendable {
    /// What was asked for.
    public var filter: SceneFilter
    /// Who was asked, and for what: `earth-search has no sentinel-2-l2a`.
    public var subject: String
    /// Scenes of the place from the same dates, with any clouds.
    public var cloudier: [FoundScene] = []
    /// Scenes of the place from other dates, within the cloud limit.
    public var others: [FoundScene] = []
    /// What helps where neither dates nor clouds do.
    public var remedy = "check the area, or use other dates"

    /// Nothing was found for `filter`.
    public init(_ filter: SceneFilter, subject: String) { (self.filter, self.subject) = (filter, subject) }

    /// Days before and after the period in which it is worth to look, near ones first.
    public static let reach = [20.0, 120, 1100]

    /// The days before or after the period that was asked for; nil where it is open.
    public static func periods(around dates: DateRange?, within days: Double, now: Double) -> [DateRange] {
        let before = dates?.start.map { DateRange(from: $0 - days * 86_400, to: $0 - 1) }
        let after = dates?.end.flatMap { end in
            end < now ? DateRange(from: end + 1, to: min(now, end + days * 86_400)) : nil
        }
        return [before, after].compactMap { $0 }
    }

    /// The sentence, with remedies in numbers.
    public var sentence: String {
        var text = subject
        if let area = filter.area { text += " in the area (\(area.sentence))" }
        if let dates = filter.dates { text += " from \(dates.sentence)" }
        if let limit = filter.maxCloud { text += " with at most \(Self.percent(limit)) clouds" }
        let remedies = [cloudRemedy, dateRemedy].compactMap { $0 }
        return text + "; "
            + (remedies.isEmpty ? remedy : remedies.joined(separator: "; "))
    }

    private var cloudRemedy: String? {
        guard !cloudier.isEmpty else { return nil }
        let count = SceneFilter.acquisitions(in: cloudier)
        guard let least = cloudier.compactMap(\.cloudCover).min() else {
            return "nothing says how cloudy the \(count == 1 ? "acquisition" : "\(count) acquisitions") then "
                + "\(count == 1 ? "is" : "are"); search without a cloud limit"
        }
        return "the clearest of \(count) acquisition\(count == 1 ? "" : "s") then has "
            + "\(Self.percent(least)) clouds; use a limit of \(Int(least.rounded(.up)))"
    }

    private var dateRemedy: String? {
        let (start, end) = (filter.dates?.start ?? -.infinity, filter.dates?.end ?? .infinity)
        let before = latest(of: others) { $0 < start }
        let after = latest(of: others, isReversed: true) { $0 > end }
        let near = [before, after].compactMap { $0 }
        return near.isEmpty ? nil : "the nearest dates are " + near.joined(separator: " and ")
    }

    /// The last day on which scenes were acquired at a time that `isWanted`, with its clouds; the first one,
    /// when the order is reversed.
    private func latest(
        of scenes: [FoundScene], isReversed: Bool = false, _ isWanted: (Double) -> Bool
    ) -> String? {
        var latest: Double?
        var cloud: Double?
        for scene in scenes {
            guard let time = scene.acquired, isWanted(time) else { continue }
            if let known = latest, (time > known) == isReversed { continue }
            (latest, cloud) = (time, scene.cloudCover)
        }
        return latest.map { Timestamp.day($0) + (cloud.map { " (\(Self.percent($0)) clouds)" } ?? "") }
    }

    private static func percent(_ number: Double) -> String {
        let tenths = (number * 10).rounded() / 10
        return (tenths == tenths.rounded() ? "\(Int(tenths))" : "\(tenths)") + " %"
    }
}
