import Basics

/// The suffixes of a column name in the training table `pixels.csv`. For example, `ndvi_p90_2024-05` has the
/// compositing method `p90` and the period `2024-05`.
struct TrainingColumn: Hashable, Sendable {
    var rule: SelectionRule?
    var period: ColumnPeriod?
}

/// The period, such as one month, for which a column of the training table was computed.
public struct ColumnPeriod: Codable, Hashable, Sendable {
    package let name: String
    let rule: PeriodRule
    private let months: MonthSet?

    package func contains(_ seconds: Double) -> Bool {
        TimeRules(months: months, each: rule).period(at: seconds) == name
    }

    /// Splits a column's name into its output and its period; nil if it ends with no period.
    ///
    /// - Parameter known: the table's period rule, which cannot be inferred from a name such as `day-017`.
    static func split(_ column: String, known: PeriodRule?, months: MonthSet?) -> (
        output: String, period: ColumnPeriod
    )? {
        let pattern = compiled(
            /(.+?)_((\d{4})(?:-(\d\d)(?:-(\d\d)(?:_\d{4}-\d\d-\d\d)?)?)?|month-\d\d|day-\d{3})/)
        guard let match = column.wholeMatch(of: pattern) else { return nil }
        let name = String(match.2)
        let numbers = [match.3, match.4, match.5].map { $0.flatMap { Int($0) } ?? 1 }
        guard numbers[0] > 0, (1...12).contains(numbers[1]) else { return nil }
        let first = CivilDate(numbers[0], numbers[1], numbers[2])
        let candidates = [known].compactMap(\.self) + PeriodRule.allCases + (1...366).map(PeriodRule.span)
        let rule =
            name.hasPrefix("month")
            ? .monthOfYear : name.hasPrefix("day") ? known : candidates.first { first.text($0) == name }
        return rule.map { (String(match.1), ColumnPeriod(name: name, rule: $0, months: months)) }
    }
}
