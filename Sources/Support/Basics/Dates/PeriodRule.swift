/// For what a job makes a mosaic of its own, in UTC.
public enum PeriodRule: RawRepresentable, Hashable, Codable, CaseIterable, Sendable {
    case date
    /// From the 1st, 11th and 21st of each month, the last up to its end: the dekads of agricultural reports.
    case tenDays
    /// From 1 January on, as the composites of MODIS: the last one of a year is shorter.
    case span(Int)
    case month
    /// From 1 December, March, June and September on.
    case season
    case year
    /// All Januaries together, and so on.
    case monthOfYear
    /// The same for the periods of so many days.
    case spanOfYear(Int)

    public static let sixteenDays = span(16)
    /// Those that a form offers.
    public static let allCases = [date, tenDays, sixteenDays, month, season, year, monthOfYear]
    public static let words = allCases.map(\.rawValue) + ["N-days", "N-days-of-year"]

    /// As people write it.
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

    /// The rule within one year; itself where it joins no years.
    var inOneYear: PeriodRule {
        if case .spanOfYear(let count) = self { return count == 10 ? .tenDays : .span(count) }
        return self == .monthOfYear ? .month : self
    }

    var joinsYears: Bool { inOneYear != self }

    /// For people: a mosaic for each …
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

    /// How long a period is, about.
    var days: Int {
        switch self {
        case .date: 1
        case .tenDays: 10
        case .span(let count), .spanOfYear(let count): count
        case .month, .monthOfYear: 30
        case .season: 91
        case .year: 365
        }
    }

    /// What the words say too little about.
    public static let help =
        "10-days: from the 1st, 11th and 21st of a month; N-days: any other number, from 1 January on; "
        + "season: three months from 1 December, March, June and September on; "
        + "month-of-year, N-days-of-year: the same periods over all years"

    /// The first and the last day of the period that a day belongs to.
    func days(with date: CivilDate) -> (first: CivilDate, last: CivilDate) {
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
            let end = (first.year + (first.month == 12 ? 1 : 0), first.month % 12 + 2)
            return (first, CivilDate(end.0, end.1, CivilDate.lastDay(of: end.1, end.0)))
        case .year: return (CivilDate(year, 1, 1), CivilDate(year, 12, 31))
        }
    }

}

/// A day of the proleptic Gregorian calendar, in UTC.
struct CivilDate: Hashable, Sendable, CustomStringConvertible {
    let year: Int
    let month: Int
    let day: Int

    init(_ year: Int, _ month: Int, _ day: Int) { (self.year, self.month, self.day) = (year, month, day) }

    /// nil outside the years 1 to 9999.
    init?(secondsSince1970 seconds: Double) {
        guard (-62_135_596_800..<253_402_300_800).contains(seconds) else { return nil }
        self.init(number: Int((seconds / 86_400).rounded(.down)) + 719_468)
    }

    /// - Parameter number: days since 1 March of the year 0.
    ///
    /// Counts them in eras of 400 years that begin in March, so that the leap day is the last of a year.
    init(number: Int) {
        let (era, day) = (number / 146_097, number % 146_097)
        let ofEra = (day - day / 1460 + day / 36_524 - day / 146_096) / 365
        let ofYear = day - (365 * ofEra + ofEra / 4 - ofEra / 100)
        let fromMarch = (5 * ofYear + 2) / 153
        self.day = ofYear - (153 * fromMarch + 2) / 5 + 1
        month = fromMarch < 10 ? fromMarch + 3 : fromMarch - 9
        year = era * 400 + ofEra + (month <= 2 ? 1 : 0)
    }

    /// Days since 1 March of the year 0.
    var number: Int {
        let (year, fromMarch) = month > 2 ? (year, month - 3) : (year - 1, month + 9)
        return 365 * year + year / 4 - year / 100 + year / 400 + (153 * fromMarch + 2) / 5 + day - 1
    }

    /// Creates the first day of a month, counted from January of the year 0.
    init(monthNumber: Int) { self.init(monthNumber / 12, monthNumber % 12 + 1, 1) }

    var monthNumber: Int { 12 * year + month - 1 }

    /// Of its beginning.
    var secondsSince1970: Double { Double(number - 719_468) * 86_400 }

    static func lastDay(of month: Int, _ year: Int) -> Int {
        let next = month == 12 ? CivilDate(year + 1, 1, 1) : CivilDate(year, month + 1, 1)
        return CivilDate(number: next.number - 1).day
    }

    /// As ISO 8601 writes it: `2024-07-03`.
    var description: String {
        func digits(_ number: Int, _ count: Int) -> String {
            let text = String(number)
            return String(repeating: "0", count: max(0, count - text.count)) + text
        }
        return [digits(year, 4), digits(month, 2), digits(day, 2)].joined(separator: "-")
    }
}

extension CivilDate {
    /// What the period of a rule that the day belongs to is called, in file names, too: `2024-07-03`,
    /// `2024-07` and `2024` as ISO 8601 has them, others by their first and last day,
    /// `2024-07-01_2024-07-10`.
    func text(_ rule: PeriodRule) -> String {
        switch rule {
        case .date: return description
        case .month: return String(description.prefix(7))
        case .year: return String(description.prefix(4))
        case .monthOfYear: return "month-" + description.dropFirst(5).prefix(2)
        case .spanOfYear(let count):
            // Dekads are counted as in a year without a leap day.
            let first = rule.days(with: count == 10 ? CivilDate(1, month, day) : self).first
            return "day-" + String(1001 + first.number - CivilDate(first.year, 1, 1).number).dropFirst()
        case .tenDays, .span, .season:
            let (first, last) = rule.days(with: self)
            return "\(first)_\(last)"
        }
    }
}
