/// How a job cuts time (Time.md).
public struct TimeRules: Codable, Hashable, Sendable {
    /// The only months that count.
    public var months: MonthSet?
    /// The periods that get a mosaic each.
    public var each: PeriodRule?
    /// The periods that get one value each before statistics see them.
    public var step: PeriodRule?
    public var fill: FillRule?
    /// How far `lag` and `moving` may have to look beyond a period, where there are no steps.
    var windowSeconds: Double?
    /// Is nil in the plans of releases up to 0.5.0, whose brackets and windows ignored `months` and `each`.
    var revision: Int? = 1

    var isLegacy: Bool { revision == nil }

    public init(
        months: MonthSet? = nil, each: PeriodRule? = nil, step: PeriodRule? = nil, fill: FillRule? = nil
    ) {
        (self.months, self.each, self.step, self.fill) = (months, each, step, fill)
    }

    /// The steps that there are: without `step`, filling acts on the periods of `each`.
    var steps: PeriodRule? { step ?? (fill == nil ? nil : each) }

    /// Seconds within which a step has a say in another one.
    var reach: Double { (fill?.reach ?? 0) * 86_400 }

    /// For people, and for the keys of tasks: `months 6-8, step year`.
    public var sentence: String {
        [months.map { "months \($0)" }, step.map { "step \($0.rawValue)" }, fill.map { "fill \($0)" }]
            .compactMap(\.self).joined(separator: ", ")
    }

    /// The day that stands for another one in periods of a rule.
    private func counted(_ date: CivilDate, by rule: PeriodRule) -> CivilDate {
        rule == .year ? CivilDate(months?.year(of: date) ?? date.year, 7, 1) : date
    }

    /// The name of the period of `each` that holds a time; nil without `each`, and for no time.
    func period(at seconds: Double) -> String? {
        guard let each, let date = CivilDate(secondsSince1970: seconds) else { return nil }
        return counted(date, by: each).text(each)
    }

    /// The period of an observation: that of its step, where there are steps.
    func period(ofObservation seconds: Double) -> String? { step(at: seconds)?.period ?? period(at: seconds) }

    /// The step of an observation; nil without steps, and for no time.
    func step(at seconds: Double) -> TimeStep? {
        guard let steps, let date = CivilDate(secondsSince1970: seconds) else { return nil }
        let (first, last) = steps.days(with: counted(date, by: steps))
        let (start, end) = (first.secondsSince1970, last.secondsSince1970 + 86_400)
        let season = isLegacy ? nil : season(from: first, to: last)
        var step = TimeStep(start: start, end: end, covered: season ?? start..<end, isYear: steps == .year)
        step.period = period(at: isLegacy && step.isYear ? start : step.centre)
        return step
    }

    /// Returns the time from the first to the last of a step's days that lie in `months`.
    private func season(from first: CivilDate, to last: CivilDate) -> Range<Double>? {
        guard let months else { return nil }
        let isYear = steps == .year
        let numbers = (first.monthNumber - (isYear ? 12 : 0)...last.monthNumber).filter { number in
            months.months.contains(number % 12 + 1)
                && (!isYear || months.year(of: CivilDate(monthNumber: number)) == first.year)
        }
        guard let low = numbers.first, let high = numbers.last else { return nil }
        let whole =
            CivilDate(monthNumber: low).secondsSince1970..<CivilDate(monthNumber: high + 1).secondsSince1970
        return isYear ? whole : whole.clamped(to: first.secondsSince1970..<last.secondsSince1970 + 86_400)
    }

    /// Returns whether `lag` and `moving` stay within a period or bracket, because `months` leaves a gap
    /// before the next one.
    func confinesWindows(each: PeriodRule?) -> Bool {
        isLegacy
            || (months?.months.count ?? 12) < 12 && [nil, .year, .season].contains(each) && steps != .year
                && steps != .season
    }

    /// Returns whether a bracket contains every month that the job looks at.
    func coversYear(_ bracket: DateRange) -> Bool {
        guard let first = bracket.firstDay, let last = bracket.lastDay else { return true }
        let held = (first.monthNumber...max(first.monthNumber, last.monthNumber)).prefix(12).map {
            $0 % 12 + 1
        }
        return Set(held).isSuperset(of: months?.months ?? Array(1...12))
    }

    /// All steps from that of one observation to that of another, but those outside the months.
    func steps(from first: Double, to last: Double) -> [TimeStep] {
        guard let begin = step(at: first), let end = step(at: last), let steps else { return [] }
        var all = [begin]
        while let known = all.last, known.start < end.start {
            // Of a year, the first of the months.
            let year = CivilDate(secondsSince1970: known.end)?.year ?? 1
            let inside = months.flatMap { steps == .year ? CivilDate(year, $0.months.min() ?? 1, 1) : nil }
            guard let next = step(at: inside?.secondsSince1970 ?? known.end), next.start > known.start else {
                break
            }
            all.append(next)
        }
        return all.filter { step in
            stride(from: step.start, to: step.end, by: 86_400).contains(where: isInMonths)
        }
    }

    /// Whether a time lies in the months.
    func isInMonths(_ seconds: Double) -> Bool {
        guard let months else { return true }
        return CivilDate(secondsSince1970: seconds).map { months.months.contains($0.month) } ?? false
    }
}

/// A period of `step`.
struct TimeStep: Hashable, Sendable {
    /// Seconds since 1970: its first, and the first after it.
    let start: Double
    let end: Double
    /// The part that `months` leaves of it. A year from December to February begins before `start`.
    let covered: Range<Double>
    let isYear: Bool
    /// The period of `each` that it belongs to.
    var period: String?

    /// The date that formulas, slopes and filling see.
    var middle: Double { (start + end) / 2 }
    /// The date that decides its period and its brackets.
    var centre: Double { (covered.lowerBound + covered.upperBound) / 2 }

    /// A bracket of calendar years selects yearly steps by the year in which they end.
    func lies(in bracket: DateRange) -> Bool {
        bracket.contains(isYear && bracket.isWhole(.year) ? middle : centre)
    }
}

extension DateRange {
    var firstDay: CivilDate? { start.flatMap(CivilDate.init(secondsSince1970:)) }
    var lastDay: CivilDate? { end.flatMap(CivilDate.init(secondsSince1970:)) }

    /// Returns whether it begins and ends where periods of a rule do.
    func isWhole(_ rule: PeriodRule) -> Bool {
        firstDay.map { rule.days(with: $0).first == $0 } != false
            && lastDay.map { rule.days(with: $0).last == $0 } != false
    }

    /// Returns whether it lies within a single period of a rule.
    func isWithinOne(_ rule: PeriodRule) -> Bool {
        guard let firstDay, let lastDay else { return false }
        return rule.days(with: firstDay).first == rule.days(with: lastDay).first
    }
}

/// The days, the month and the year of a time, as expressions see them; NaN for no time.
public struct DateNumbers: Sendable {
    public let day: Float
    public let year: Float
    private let month, seasonDay: Float

    public init(secondsSince1970 seconds: Double?, season: SeasonStart? = nil) {
        let date = seconds.flatMap(CivilDate.init(secondsSince1970:))
        day = date.map { Float($0.number - CivilDate($0.year, 1, 1).number + 1) } ?? .nan
        year = date.map { Float($0.year) } ?? .nan
        month = date.map { Float($0.month) } ?? .nan
        seasonDay =
            date.flatMap { own in season?.day(before: own).map { Float(own.number - $0.number + 1) } } ?? .nan
    }

    /// The value of a step that `isDate`.
    public subscript(step: IndexOperation) -> Float {
        step == .day ? day : step == .year ? year : step == .month ? month : seasonDay
    }
}
