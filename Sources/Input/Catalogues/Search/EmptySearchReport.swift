public import Basics
public import Requests

/// Says why a search found nothing, and which dates and cloud limits would find something.
public struct EmptySearchReport: Sendable {
    /// The criteria of the search.
    public var filter: SceneFilter
    /// The start of the message, such as `earth-search has no sentinel-2-l2a`.
    public var subject: String
    /// The scenes that match the area and dates, with any cloud cover.
    public var cloudier: [FoundScene] = []
    /// The scenes that match the area and cloud limit, on other dates.
    public var onOtherDates: [FoundScene] = []
    /// The advice to give if neither other dates nor a higher cloud limit would help.
    public var remedy = "check the area, or use other dates"

    /// Starts the explanation for a `filter` that matched nothing.
    public init(_ filter: SceneFilter, subject: String) {
        self.filter = filter
        self.subject = subject
    }

    /// The margins in days by which the period is widened, in turn, to find the nearest dates.
    public static let marginDays = [20.0, 120, 1100]

    /// Returns the periods just before and after the requested dates, except at an open end.
    public static func periods(around dates: DateRange?, within days: Double, now: Double) -> [DateRange] {
        let before = dates?.start.map { DateRange(from: $0 - days * 86_400, to: $0 - 1) }
        let after = dates?.end.flatMap { end in
            end + 1 <= now ? DateRange(from: end + 1, to: min(now, end + days * 86_400)) : nil
        }
        return [before, after].compactMap { $0 }
    }

    /// The error message, with the cloud limit and dates that would find scenes.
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
            return
                "the cloud cover of the \(count == 1 ? "acquisition" : "\(count) acquisitions") in "
                + "that period is unknown; search without a cloud limit"
        }
        return
            "the clearest of \(count) acquisition\(count == 1 ? "" : "s") in that period has "
            + "\(Self.percent(least)) clouds; use a cloud limit of \(Int(least.rounded(.up)))"
    }

    private var dateRemedy: String? {
        let (start, end) = (filter.dates?.start ?? -.infinity, filter.dates?.end ?? .infinity)
        let before = latest(of: onOtherDates) { $0 < start }
        let after = latest(of: onOtherDates, isReversed: true) { $0 > end }
        let near = [before, after].compactMap { $0 }
        return near.isEmpty ? nil : "the nearest dates are " + near.joined(separator: " and ")
    }

    /// Formats the day and cloud cover of the latest scene whose time satisfies `isWanted`, or of the
    /// earliest if `isReversed` is set.
    private func latest(
        of scenes: [FoundScene], isReversed: Bool = false, _ isWanted: (Double) -> Bool
    ) -> String? {
        var latest: Double?
        var cloud: Double?
        for scene in scenes {
            guard let time = scene.acquired, isWanted(time) else { continue }
            if let known = latest, (time > known) == isReversed { continue }
            latest = time
            cloud = scene.cloudCover
        }
        return latest.map { Timestamp.day($0) + (cloud.map { " (\(Self.percent($0)) clouds)" } ?? "") }
    }

    private static func percent(_ number: Double) -> String {
        let tenths = (number * 10).rounded() / 10
        return (tenths == tenths.rounded() ? "\(Int(tenths))" : "\(tenths)") + " %"
    }
}
