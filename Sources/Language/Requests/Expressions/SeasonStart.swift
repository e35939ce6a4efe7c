import Basics

/// Defines the day from which the formula variable `season_day` counts.
public struct SeasonStart: Codable, Hashable, Sendable {
    /// The periods that get a mosaic each.
    let each: PeriodRule?
    let months: MonthSet?
    /// The job's first day in seconds since 1970, if it has neither periods nor a month filter.
    let first: Double?

    /// The representation in the cache keys of tasks.
    package var text: String { "\(each?.rawValue ?? "") \(months?.description ?? "") \(first ?? 0)" }

    /// Returns the first day of the season that contains a date.
    func day(before date: CivilDate) -> CivilDate? {
        if let each, each != .year || months == nil { return each.days(with: date).first }
        guard let month = months?.months[0] else { return first.flatMap(CivilDate.init(secondsSince1970:)) }
        // The middle of a time step may lie shortly before its season. So a date belongs to the season that
        // began last year only up to halfway between the last month of that season and the first of the next.
        let crossesNewYear = month > months?.months.last ?? month
        let beganLastYear = crossesNewYear && 2 * date.month <= month + (months?.months.last ?? 0)
        return CivilDate(date.year - (beganLastYear ? 1 : 0), month, 1)
    }
}
