/// Divides time into calendar periods in UTC, for one mosaic per period or for temporal resampling.
public enum PeriodRule: RawRepresentable, Hashable, Codable, CaseIterable, Sendable {
    case date
    /// Dekads, as in agricultural reports. They start on the 1st, 11th and 21st of each month.
    case tenDays
    /// Periods of N days from 1 January, like MODIS composites. The last one of a year is shorter.
    case span(Int)
    case month
    /// Three months, starting in December, March, June or September.
    case season
    case year
    /// All Januaries together, and so on.
    case monthOfYear
    /// Periods of N days, each pooled over all years.
    case spanOfYear(Int)

    public static let sixteenDays = span(16)
    /// The rules that web forms offer.
    public static let allCases = [date, tenDays, sixteenDays, month, season, year, monthOfYear]
    public static let words = allCases.map(\.rawValue) + ["N-days", "N-days-of-year"]

    /// The rule's name in requests.
    public var rawValue: String {
        switch self {
        case .date: "date"
        case .tenDays, .span: "\(days)-days"
        case .month: "month"
        case .season: "season"
        case .year: "year"
        case .monthOfYear: "month-of-year"
        case .spanOfYear: "\(days)-days-of-year"
        }
    }

    public init?(rawValue: String) {
        let count = max(1, min(366, Int(rawValue.prefix { $0 != "-" }) ?? 1))
        let all = Self.allCases + [.span(count), .spanOfYear(count)]
        guard let rule = all.first(where: { $0.rawValue == rawValue }) else { return nil }
        self = rule
    }

    /// The equivalent rule that does not pool years.
    package var inOneYear: PeriodRule {
        if case .spanOfYear(let count) = self { return count == 10 ? .tenDays : .span(count) }
        return self == .monthOfYear ? .month : self
    }

    package var poolsYears: Bool { inOneYear != self }

    /// The display name, which completes "a mosaic for each …".
    public var title: String {
        switch self {
        case .date: "day"
        case .tenDays: "ten days"
        case .span: "\(days) days"
        case .spanOfYear: "\(days) days, over all years"
        case .month: "month"
        case .season: "season"
        case .year: "year"
        case .monthOfYear: "month, over all years"
        }
    }

    /// The approximate length of a period in days.
    package var days: Int {
        switch self {
        case .date: 1
        case .tenDays: 10
        case .span(let count), .spanOfYear(let count): count
        case .month, .monthOfYear: 30
        case .season: 91
        case .year: 365
        }
    }

    /// Help text for the rules whose names are not self-explanatory.
    public static let help =
        "10-days periods start on the 1st, 11th and 21st of each month. Other N-days periods are counted "
        + "from 1 January. Seasons are three months long and start on 1 December, March, June and "
        + "September. month-of-year and N-days-of-year combine the same period of all years"

    /// The first and the last day of the period that a day belongs to.
    package func days(with date: CivilDate) -> (first: CivilDate, last: CivilDate) {
        let (year, month) = (date.year, date.month)
        switch self {
        case .date: return (date, date)
        case .tenDays:
            let first = min(21, (date.day - 1) / 10 * 10 + 1)
            let last = first < 21 ? first + 9 : CivilDate.lastDay(of: month, year)
            return (CivilDate(year, month, first), CivilDate(year, month, last))
        case .spanOfYear: return inOneYear.days(with: date)
        case .span(let count):
            let (start, end) = (CivilDate(year, 1, 1).number, CivilDate(year, 12, 31).number)
            let first = start + (date.number - start) / count * count
            return (CivilDate(number: first), CivilDate(number: min(end, first + count - 1)))
        case .month, .monthOfYear:
            return (CivilDate(year, month, 1), CivilDate(year, month, CivilDate.lastDay(of: month, year)))
        case .season:
            let start = month / 3 * 3
            let first = start == 0 ? CivilDate(year - 1, 12, 1) : CivilDate(year, start, 1)
            let end = (year: first.year + (first.month == 12 ? 1 : 0), month: first.month % 12 + 2)
            return (first, CivilDate(end.year, end.month, CivilDate.lastDay(of: end.month, end.year)))
        case .year: return (CivilDate(year, 1, 1), CivilDate(year, 12, 31))
        }
    }

}

/// A day of the proleptic Gregorian calendar, in UTC.
package struct CivilDate: Hashable, Sendable, CustomStringConvertible {
    package let year: Int
    package let month: Int
    package let day: Int

    package init(_ year: Int, _ month: Int, _ day: Int) {
        self.year = year
        self.month = month
        self.day = day
    }

    /// Returns nil outside the years 1 to 9999. 1 January 1970 is day number 719,468.
    package init?(secondsSince1970 seconds: Double) {
        guard (-62_135_596_800..<253_402_300_800).contains(seconds) else { return nil }
        self.init(number: Int((seconds / 86_400).rounded(.down)) + 719_468)
    }

    /// - Parameter number: days since 1 March of the year 0.
    ///
    /// This is H. Hinnant's civil_from_days. It counts in eras of 400 years (146,097 days) that begin in
    /// March, so that the leap day is the last of a year.
    init(number: Int) {
        let era = number / 146_097
        let day = number % 146_097
        let yearOfEra = (day - day / 1460 + day / 36_524 - day / 146_096) / 365
        let dayOfYear = day - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
        let fromMarch = (5 * dayOfYear + 2) / 153
        self.day = dayOfYear - (153 * fromMarch + 2) / 5 + 1
        month = fromMarch < 10 ? fromMarch + 3 : fromMarch - 9
        year = era * 400 + yearOfEra + (month <= 2 ? 1 : 0)
    }

    /// Days since 1 March of the year 0.
    package var number: Int {
        let (year, fromMarch) = month > 2 ? (year, month - 3) : (year - 1, month + 9)
        return 365 * year + year / 4 - year / 100 + year / 400 + (153 * fromMarch + 2) / 5 + day - 1
    }

    /// Creates the first day of a month, counted from January of the year 0.
    package init(monthNumber: Int) { self.init(monthNumber / 12, monthNumber % 12 + 1, 1) }

    package var monthNumber: Int { 12 * year + month - 1 }

    /// The start of the day.
    package var secondsSince1970: Double { Double(number - 719_468) * 86_400 }

    package static func lastDay(of month: Int, _ year: Int) -> Int {
        let next = month == 12 ? CivilDate(year + 1, 1, 1) : CivilDate(year, month + 1, 1)
        return CivilDate(number: next.number - 1).day
    }

    /// The date in ISO 8601: `2024-07-03`.
    package var description: String {
        func digits(_ number: Int, _ count: Int) -> String {
            let text = String(number)
            return String(repeating: "0", count: max(0, count - text.count)) + text
        }
        return [digits(year, 4), digits(month, 2), digits(day, 2)].joined(separator: "-")
    }
}

extension CivilDate {
    /// Returns the name of the period that contains the day, as used in file names: `2024-07-03`, `2024-07`,
    /// `2024`, or a range such as `2024-07-01_2024-07-10`.
    package func text(_ rule: PeriodRule) -> String {
        switch rule {
        case .date: return description
        case .month: return String(description.prefix(7))
        case .year: return String(description.prefix(4))
        case .monthOfYear: return "month-" + description.dropFirst(5).prefix(2)
        case .spanOfYear(let count):
            // Dekads are counted as in a year without a leap day.
            let first = rule.days(with: count == 10 ? CivilDate(1, month, day) : self).first
            // Adding 1000 and dropping the first digit pads the day of the year to three digits.
            return "day-" + String(1001 + first.number - CivilDate(first.year, 1, 1).number).dropFirst()
        case .tenDays, .span, .season:
            let (first, last) = rule.days(with: self)
            return "\(first)_\(last)"
        }
    }
}
