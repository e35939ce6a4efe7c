/// Where `season_day` is 1.
public struct SeasonStart: Codable, Hashable, Sendable {
    private let each: PeriodRule?
    private let months: MonthSet?
    /// The job's first day, where it has neither.
    private let first: Double?

    /// - Parameter scenes: the earliest begins the season, where the request does not tell.
    public init(of request: MosaicRequest, scenes: [Scene]) {
        (each, months) = (request.each ?? request.words.columnPeriods, request.months)
        let start =
            (request.datetime ?? request.search?.datetime)?.start ?? scenes.compactMap(\.acquired).min()
        first = each == nil && months == nil ? start : nil
    }

    /// For the keys of tasks.
    var text: String { "\(each?.rawValue ?? "") \(months?.description ?? "") \(first ?? 0)" }

    func day(before date: CivilDate) -> CivilDate? {
        if let each, each != .year || months == nil { return each.days(with: date).first }
        guard let month = months?.months[0] else { return first.flatMap(CivilDate.init(secondsSince1970:)) }
        // The middle of a step may lie a little before its season.
        let wraps = month > months?.months.last ?? month
        let isLate = wraps && 2 * date.month <= month + (months?.months.last ?? 0)
        return CivilDate(date.year - (isLate ? 1 : 0), month, 1)
    }
}
