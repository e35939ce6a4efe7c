/// What the name of a column of `pixels.csv` adds to its output: `ndvi_p90_2024-05` has a rule and a period.
struct TrainingColumn: Hashable, Sendable {
    var rule: SelectionRule?
    var period: ColumnPeriod?
}

/// The period of `each` for which a column of `pixels.csv` was computed.
public struct ColumnPeriod: Codable, Hashable, Sendable {
    let name: String
    let rule: PeriodRule
    private let months: MonthSet?

    func contains(_ seconds: Double) -> Bool {
        TimeRules(months: months, each: rule).period(at: seconds) == name
    }

    /// Splits a column's name into its output and its period; nil if it ends with no period.
    ///
    /// - Parameter known: the table's `each`, which a name such as `day-017` does not tell.
    static func split(_ column: String, known: PeriodRule?, months: MonthSet?) -> (
        output: String, period: ColumnPeriod
    )? {
        let pattern = compiled(
            /(.+?)_((\d{4})(?:-(\d\d)(?:-(\d\d)(?:_\d{4}-\d\d-\d\d)?)?)?|month-\d\d|day-\d{3})/)
        guard let match = column.wholeMatch(of: pattern) else { return nil }
        let (name, numbers) = (
            String(match.2), [match.3, match.4, match.5].map { $0.flatMap { Int($0) } ?? 1 }
        )
        guard numbers[0] > 0, (1...12).contains(numbers[1]) else { return nil }
        let first = CivilDate(numbers[0], numbers[1], numbers[2])
        let candidates = [known].compactMap(\.self) + PeriodRule.allCases + (1...366).map(PeriodRule.span)
        let rule =
            name.hasPrefix("month")
            ? .monthOfYear : name.hasPrefix("day") ? known : candidates.first { first.text($0) == name }
        return rule.map { (String(match.1), ColumnPeriod(name: name, rule: $0, months: months)) }
    }
}
