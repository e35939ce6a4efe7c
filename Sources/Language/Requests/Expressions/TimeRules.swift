public import Basics

/// The options that filter, group, resample and gap-fill a job's time series (Expressions.md).
public struct TimeRules: Codable, Hashable, Sendable {
    /// Only scenes of these months are used.
    public var months: MonthSet?
    /// The periods that get a mosaic each.
    public var each: PeriodRule?
    /// The periods (steps) to which the series is resampled before statistics are computed.
    public var step: PeriodRule?
    public var fill: FillRule?
    /// How far the window functions `lag` and `moving` may have to look beyond a period, where there are no
    /// steps.
    package var windowSeconds: Double?
    /// The times over which the steps run, if the plan has only a part of the job's scenes. Gaps are then
    /// filled as far as in the whole job.
    package var span: ClosedRange<Double>?
    /// Is nil in the plans of releases up to 0.5.0, whose date selectors (as in `ndvi[2024]`) and windows
    /// ignored `months` and `each`.
    var revision: Int? = 1

    var isLegacy: Bool { revision == nil }

    public init(
        months: MonthSet? = nil, each: PeriodRule? = nil, step: PeriodRule? = nil, fill: FillRule? = nil
    ) {
        self.months = months
        self.each = each
        self.step = step
        self.fill = fill
    }

    /// The effective resampling period. Without `step`, gap filling acts on the periods of `each`.
    package var steps: PeriodRule? { step ?? (fill == nil ? nil : each) }

    /// The distance in seconds over which gap filling lets one step affect another.
    var reach: Double { (fill?.reach ?? 0) * 86_400 }

    /// The text for display and for cache keys: `months 6-8, step year`.
    public var sentence: String {
        [months.map { "months \($0)" }, step.map { "step \($0.rawValue)" }, fill.map { "fill \($0)" }]
            .compactMap(\.self).joined(separator: ", ")
    }

    /// Returns the date that decides a day's period. A season across New Year belongs to the year in which it
    /// ends.
    private func representativeDate(_ date: CivilDate, by rule: PeriodRule) -> CivilDate {
        rule == .year ? CivilDate(months?.year(of: date) ?? date.year, 7, 1) : date
    }

    /// Returns the name of the period that contains a time, or nil without `each` or for an invalid time.
    package func period(at seconds: Double) -> String? {
        guard let each, let date = CivilDate(secondsSince1970: seconds) else { return nil }
        return representativeDate(date, by: each).text(each)
    }

    /// The period of an observation: that of its step, where there are steps.
    package func period(ofObservation seconds: Double) -> String? {
        step(at: seconds)?.period ?? period(at: seconds)
    }

    /// Returns the step of an observation, or nil without steps or for an invalid time.
    package func step(at seconds: Double) -> TimeStep? {
        guard let steps, let date = CivilDate(secondsSince1970: seconds) else { return nil }
        let (first, last) = steps.days(with: representativeDate(date, by: steps))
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
    package func coversYear(_ bracket: DateRange) -> Bool {
        guard let first = bracket.firstDay, let last = bracket.lastDay else { return true }
        let coveredMonths = (first.monthNumber...max(first.monthNumber, last.monthNumber)).prefix(12).map {
            $0 % 12 + 1
        }
        return Set(coveredMonths).isSuperset(of: months?.months ?? Array(1...12))
    }

    /// Returns the steps between two observations, inclusive, that overlap the selected months.
    package func steps(from first: Double, to last: Double) -> [TimeStep] {
        guard let begin = step(at: first), let end = step(at: last), let steps else { return [] }
        var all = [begin]
        while let previous = all.last, previous.start < end.start {
            // A yearly step is looked up by its lowest selected month.
            let year = CivilDate(secondsSince1970: previous.end)?.year ?? 1
            let inside = months.flatMap { steps == .year ? CivilDate(year, $0.months.min() ?? 1, 1) : nil }
            guard let next = step(at: inside?.secondsSince1970 ?? previous.end), next.start > previous.start
            else {
                break
            }
            all.append(next)
        }
        return all.filter { step in
            stride(from: step.start, to: step.end, by: 86_400).contains(where: isInMonths)
        }
    }

    func isInMonths(_ seconds: Double) -> Bool {
        guard let months else { return true }
        return CivilDate(secondsSince1970: seconds).map { months.months.contains($0.month) } ?? false
    }
}

/// One period of a resampled time series.
package struct TimeStep: Hashable, Sendable {
    /// The start and the exclusive end, in seconds since 1970.
    package let start: Double
    let end: Double
    /// The part of the step that the `months` filter keeps. For a yearly step with the months December to
    /// February, it begins before `start`.
    package let covered: Range<Double>
    let isYear: Bool
    /// The period of `each` that it belongs to.
    package var period: String?

    /// The step's date in formulas, trends and gap filling.
    package var middle: Double { (start + end) / 2 }
    /// The date that decides which period and which date selectors the step belongs to.
    package var centre: Double { (covered.lowerBound + covered.upperBound) / 2 }

    /// Returns whether a date selector includes the step. A selector of whole calendar years includes a
    /// yearly step by the year in which the step ends.
    package func lies(in bracket: DateRange) -> Bool {
        bracket.contains(isYear && bracket.isWhole(.year) ? middle : centre)
    }
}

extension DateRange {
    var firstDay: CivilDate? { start.flatMap(CivilDate.init(secondsSince1970:)) }
    var lastDay: CivilDate? { end.flatMap(CivilDate.init(secondsSince1970:)) }

    /// Returns whether the range begins and ends on the boundaries of the rule's periods.
    package func isWhole(_ rule: PeriodRule) -> Bool {
        firstDay.map { rule.days(with: $0).first == $0 } != false
            && lastDay.map { rule.days(with: $0).last == $0 } != false
    }

    /// Returns whether it lies within a single period of a rule.
    func isWithinOne(_ rule: PeriodRule) -> Bool {
        guard let firstDay, let lastDay else { return false }
        return rule.days(with: firstDay).first == rule.days(with: lastDay).first
    }
}

/// The values of the date variables in formulas for a given time. They are NaN if the time is unknown.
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
            date.flatMap { date in season?.day(before: date).map { Float(date.number - $0.number + 1) } }
            ?? .nan
    }

    /// Returns the value of a date operation (`IndexOperation.isDate`).
    public subscript(step: IndexOperation) -> Float {
        step == .day ? day : step == .year ? year : step == .month ? month : seasonDay
    }
}
