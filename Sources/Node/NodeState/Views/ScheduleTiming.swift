import Basics
public import Cluster
import Foundation
import Requests

/// Says when a schedule is due, in the form that users write: `6h`, `1mo`, or `1d at 06:30 Europe/Vienna`.
public struct ScheduleTiming: Equatable, Sendable, CustomStringConvertible {
    private static let day = 86_400

    /// The interval in seconds. For calendar months it is 31 days.
    public let interval: Int
    public let calendar: CalendarRule?

    /// Describes an existing schedule.
    public init(interval: Int, calendar: CalendarRule?) {
        self.interval = interval
        self.calendar = calendar
    }

    /// - Throws: `RequestError` that shows the right form.
    public init(_ text: String) throws {
        func refusal(_ advice: String) -> RequestError {
            RequestError("invalid interval \(RequestError.quoted(text)): \(advice)")
        }
        let words = text.split(separator: " ").map(String.init)
        let isMonthly = words.first == "1mo"
        guard let seconds = isMonthly ? 31 * Self.day : words.first.flatMap(IntervalText.seconds),
            Schedule.intervals.contains(seconds)
        else {
            throw refusal(
                "use minutes, hours, days or weeks from 1m to 366d, such as 30m, 6h, 1d or 2w, or 1mo for "
                    + "each calendar month")
        }
        interval = seconds
        guard words.count > 1 else {
            calendar = isMonthly ? CalendarRule(minute: 0, zone: "UTC", isMonthly: true) : nil
            return
        }
        let clock = words.dropFirst(2).first?.split(separator: ":", omittingEmptySubsequences: false) ?? []
        guard words.count == 4, words[1] == "at", clock.count == 2, clock[1].count == 2,
            let hour = UInt8(clock[0]), let minute = UInt8(clock[1]), hour < 24, minute < 60
        else {
            throw refusal(
                "give a time and its zone, such as \"1d at 06:30 Europe/Vienna\" or \"1w at 22:00 UTC\"")
        }
        guard seconds.isMultiple(of: Self.day) else {
            throw refusal("a time of day needs whole days, weeks or 1mo")
        }
        // Abbreviations such as CST are ambiguous.
        guard words[3] == "UTC" || words[3].contains("/"), TimeZone(identifier: words[3]) != nil else {
            throw refusal("use UTC or the name of a time zone, such as Europe/Vienna or America/Vancouver")
        }
        calendar = CalendarRule(minute: 60 * Int(hour) + Int(minute), zone: words[3], isMonthly: isMonthly)
    }

    public var description: String {
        let every = calendar?.isMonthly == true ? "1mo" : IntervalText.text(interval)
        return every
            + (calendar.map { String(format: " at %02d:%02d ", $0.minute / 60, $0.minute % 60) + $0.zone }
                ?? "")
    }

    /// Returns the latest due time that is not after `time` and the next one, or nil for a plain interval. A
    /// time of day that a change of the clocks skips or repeats is due once.
    package static func period(of schedule: Schedule, at time: Int) -> Range<Int>? {
        guard let rule = schedule.calendar, let zone = TimeZone(identifier: rule.zone) else { return nil }
        var calendar = Calendar(identifier: .gregorian)
        calendar.timeZone = zone
        func date(_ seconds: Int) -> Date { Date(timeIntervalSince1970: Double(seconds)) }
        func localDay(_ seconds: Int) -> Int { (seconds + zone.secondsFromGMT(for: date(seconds))) / day }
        let today = calendar.dateComponents([.year, .month, .day], from: date(time))
        let days = max(1, schedule.interval / day)
        let elapsed = (localDay(time) - localDay(schedule.anchor)) % days
        let times = (-2...2).compactMap { step -> Int? in
            var parts = today
            (parts.hour, parts.minute) = (rule.minute / 60, rule.minute % 60)
            parts.month = today.month.map { $0 + (rule.isMonthly ? step : 0) }
            parts.day = rule.isMonthly ? 1 : today.day.map { $0 - elapsed + step * days }
            return calendar.date(from: parts).map { Int($0.timeIntervalSince1970) }
        }
        guard let last = times.last(where: { $0 <= time }), let next = times.first(where: { $0 > time })
        else {
            return nil
        }
        return last..<next
    }
}
