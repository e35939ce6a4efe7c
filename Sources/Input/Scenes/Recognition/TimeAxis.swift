import Basics
import Formats
import Products
import Requests

/// Decodes the time axis of a data cube according to the CF conventions (version 1.11, section 4.4).
enum TimeAxis {
    private static let secondsPerUnit: [String: Double] = [
        "nanosecond": 1e-9, "microsecond": 1e-6, "millisecond": 1e-3, "second": 1, "sec": 1, "s": 1,
        "nsec": 1e-9, "usec": 1e-6, "msec": 1e-3, "minute": 60,
        "min": 60, "hour": 3600, "hr": 3600, "h": 3600, "day": 86_400, "d": 86_400, "week": 604_800,
    ]

    /// The range of valid times: the years 1 to 9999, in seconds since 1970.
    static let possible = -62_135_596_800.0..<253_402_300_800

    /// The date of each step; nil for units, a calendar or values that are not understood.
    static func dates(of axis: CubeVariable.Axis) -> [SceneDate]? {
        guard axis.values.count == axis.count, let calendar = Calendar(axis.calendar ?? "standard"),
            let times = seconds(axis.values, in: axis.units, calendar)
        else { return nil }
        guard let bounds = axis.bounds.flatMap({ seconds($0, in: axis.units, calendar) }) else {
            return times.map { SceneDate($0, .file) }
        }
        return times.enumerated().map { step, time in
            let (start, end) = (
                min(bounds[2 * step], bounds[2 * step + 1]), max(bounds[2 * step], bounds[2 * step + 1])
            )
            // Bounds that neither start nor end at the step's time may be stale after processing.
            return time == start || time == end
                ? SceneDate(start, until: end - 1, .file) : SceneDate(time, .file)
        }
    }

    /// Returns notes for the job summary on how the dates were interpreted.
    static func notes(on axis: CubeVariable.Axis) -> [String] {
        var notes: [String] = []
        if let bounds = axis.bounds, bounds[0] < bounds[1], bounds[1] == axis.values.first {
            notes.append(
                "time: the timestamps mark the end of each time step; each step is dated to its start "
                    + "instead")
        }
        if let name = axis.calendar?.lowercased(), !name.hasSuffix("gregorian"), name != "standard" {
            notes.append("time: dates are taken unchanged from the \(name.onOneLine) calendar")
        }
        return notes
    }

    private static func seconds(_ all: [Double], in units: String?, _ calendar: Calendar) -> [Double]? {
        let values = all.filter { abs($0) < 9.2e18 }
        // CDO can write absolute dates instead of offsets.
        let times =
            units?.hasPrefix("day as %Y%m%d") == true
            ? values.compactMap { value in
                Timestamp.seconds("\(Int(value))").map { $0 + (value - value.rounded(.down)) * 86_400 }
            }
            : secondsSinceReference(values, in: units, calendar)
        return times.count == all.count && times.allSatisfy(possible.contains)
            ? times.map { $0.rounded() } : nil
    }

    private static func secondsSinceReference(_ values: [Double], in units: String?, _ calendar: Calendar)
        -> [Double]
    {
        let pattern = compiled(
            #/
            \s* ([a-z]+?) s? \s+ since \s+ (\d{1,4}) (?:-(\d\d?))? (?:-(\d\d?))?
            (?:[t\s]+ (\d\d?) (?::(\d\d?))? (?::([\d.]+))?)?
            \s* (?:z|utc|gmt)? \s* (?:([-+\s]\d\d?):?(\d\d)?)? \s*
            /#)
        let text = units?.lowercased().replacing(compiled(/since\s+(\d{4})\/?(\d\d)\/?(\d\d)/)) {
            "since \($0.1)-\($0.2)-\($0.3)"
        }
        .replacing(compiled(/^\s*([mun])s\s/)) { "\($0.1)sec " }
        guard let found = text?.wholeMatch(of: pattern) else { return [] }
        func part(_ text: Substring?, _ usual: Int = 0) -> Int { text.flatMap { Int($0) } ?? usual }
        let unit = String(found.1)
        let year = part(found.2)
        let month = part(found.3, 1)
        let day = part(found.4, 1)
        let zone =
            part(found.8?.drop(while: \.isWhitespace)) * 60 + (found.8?.first == "-" ? -1 : 1) * part(found.9)
        let timeOfDay =
            Double(part(found.5) * 3600 + (part(found.6) - zone) * 60) + (found.7.flatMap { Double($0) } ?? 0)
        guard (1...12).contains(month), (1...31).contains(day) else { return [] }
        return values.compactMap { value -> Double? in
            // Months vary in length, so whole months are counted in the calendar.
            guard let months = ["month": 1.0, "year": 12][unit].map({ $0 * value }) else {
                return secondsPerUnit[unit].flatMap {
                    calendar.time(year, month, day, plus: timeOfDay + value * $0)
                }
            }
            guard abs(months) < 120_000 else { return nil }
            let whole = Int(months.rounded(.down))
            let part = months - months.rounded(.down)
            let count = year * 12 + month - 1 + whole
            return count < 0
                ? nil : calendar.time(count / 12, count % 12 + 1, day, plus: timeOfDay + part * 30 * 86_400)
        }

    }

    private enum Calendar {
        /// Dates before 15 October 1582 are Julian, as in "hours since 1-1-1" of old reanalyses.
        case standard
        case proleptic
        /// Every fourth year has a 29 February.
        case julian
        /// Every year has these month lengths, as in climate models.
        case fixed([Int])

        init?(_ name: String) {
            let usual = [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
            switch name.lowercased() {
            case "standard", "gregorian": self = .standard
            case "proleptic_gregorian", "utc", "tai": self = .proleptic
            case "julian": self = .julian
            case "noleap", "no_leap", "365_day": self = .fixed(usual)
            case "all_leap", "366_day": self = .fixed([31, 29] + usual.dropFirst(2))
            case "360_day", "360": self = .fixed([Int](repeating: 30, count: 12))
            default: return nil
            }
        }

        /// Adds seconds to a date. A day beyond the end of the real month becomes its last day.
        func time(_ year: Int, _ month: Int, _ day: Int, plus seconds: Double) -> Double? {
            guard abs(seconds) < 4e11 else { return nil }
            if case .julian = self {
                // The Julian calendar repeats every four years (1461 days), as the years from 2000 on do.
                let wholeDays = (seconds / 86_400).rounded(.down)
                let first = Timestamp.days(2000, 1, 1)
                let number =
                    year / 4 * 1461 + Timestamp.days(2000 + year % 4, month, day) - first + Int(wholeDays)
                let leap = number / 1461 * 4
                let rest = number % 1461
                let days =
                    rest < 59 ? Timestamp.days(leap, 1, 1) + rest : Timestamp.days(leap, 3, 1) + rest - 60
                return number < 366 ? nil : (Double(days) - wholeDays) * 86_400 + seconds
            }
            guard case .fixed(let months) = self else {
                var days = Timestamp.days(year, month, day)
                if case .standard = self, (year, month, day) < (1582, 10, 15) {
                    let counted = month <= 2 ? year - 1 : year
                    days += counted / 100 - counted / 400 - 2
                }
                return Double(days) * 86_400 + seconds
            }
            let length = months.reduce(0, +)
            let wholeDays = (seconds / 86_400).rounded(.down)
            let number = year * length + months[..<(month - 1)].reduce(0, +) + day - 1 + Int(wholeDays)
            guard number >= length else { return nil }
            var rest = number % length
            var monthNumber = 1
            while rest >= months[monthNumber - 1] {
                rest = rest - months[monthNumber - 1]
                monthNumber += 1
            }
            let next = Timestamp.days(number / length + monthNumber / 12, monthNumber % 12 + 1, 1)
            let days = min(Timestamp.days(number / length, monthNumber, 1) + rest, next - 1)
            return (Double(days) - wholeDays) * 86_400 + seconds
        }
    }
}
