public import Basics
public import Requests

// Warns when a job's first or last season is incomplete, which distorts sums and trends.

/// The range of months that forms one time step or one mosaic.
private struct Season: Hashable {
    /// Months are counted from January of the year 0.
    let first: Int
    let last: Int

    /// Finds the season or year that contains a month, restricted to the selected months.
    init(of month: Int, by rule: PeriodRule, _ set: MonthSet?) {
        let chosen = set?.months ?? Array(1...12)
        let (length, begin) = rule == .season ? (3, 11) : (12, chosen[0] - 1)
        let start = month - (month - begin) % length
        let selected = (start..<start + length).filter { chosen.contains($0 % 12 + 1) }
        (first, last) = (selected.first ?? month, selected.last ?? month)
    }

    static func text(_ month: Int) -> String { CivilDate(monthNumber: month).text(.month) }
}

extension MosaicRequest {
    /// Returns a warning that names the incomplete seasons, or nil if there are none.
    public func seasonWarning(for scenes: [Scene]) -> JobWarning? {
        let rule: PeriodRule
        if step == .season || each == .season {
            rule = .season
        } else if step == .year || each == .year && months != nil {
            rule = .year
        } else {
            return nil
        }
        let seen = scenes.compactMap { $0.acquired.flatMap(CivilDate.init) }.map(\.monthNumber)
        let seasons = Dictionary(grouping: Set(seen).sorted()) { Season(of: $0, by: rule, months) }
            .sorted { $0.key.first < $1.key.first }
        guard let first = seasons.first?.key, let last = seasons.last?.key else { return nil }
        // A season is incomplete if its scenes begin later, or end earlier, than in all other seasons.
        let late = seasons.map { $1[0] - $0.first }
        let early = seasons.reversed().map { $0.last - $1[$1.count - 1] }
        func isLargest(_ gaps: [Int]) -> Bool { gaps[0] > gaps.dropFirst().max() ?? .max }
        let dates = datetime ?? search?.datetime
        let cutsStart = dates?.start.map { $0 > CivilDate(monthNumber: first.first).secondsSince1970 } == true
        let cutsEnd =
            dates?.end.map { $0 + 1 < CivilDate(monthNumber: last.last + 1).secondsSince1970 } == true
        let cut = seasons.map(\.key).filter {
            $0 == first && (cutsStart || isLargest(late)) || $0 == last && (cutsEnd || isLargest(early))
        }
        guard !cut.isEmpty else { return nil }
        let whole = seasons.map(\.key).filter { !cut.contains($0) }
        func span(_ from: Season, _ to: Season) -> String {
            "`datetime=\(Season.text(from.first))/\(Season.text(to.last))`"
        }
        let noun = rule == .year && months == nil ? "year" : "season"
        let them = cut.count > 1 ? "them" : "it"
        let times = scenes.compactMap(\.acquired)
        let findings = cut.map { season -> String in
            let cause: String
            if season == first && cutsStart {
                cause = "`datetime` starts partway through it"
            } else if season == last && cutsEnd {
                cause = "`datetime` ends partway through it"
            } else if season == first && isLargest(late) {
                cause = "its first scene is from \(Timestamp.day(times.min() ?? 0))"
            } else {
                cause = "its last scene is from \(Timestamp.day(times.max() ?? 0))"
            }
            let name = "\(Season.text(season.first)) to \(Season.text(season.last))"
            return "the \(noun) \(name) is incomplete, because \(cause)"
        }.joined(separator: ", and ")
        let without = whole.first.map { "; to leave \(them) out, use \(span($0, whole[whole.count - 1]))" }
        // Suggest a wider date range only if `datetime` is what truncated the season.
        let remedy =
            cutsStart || cutsEnd
            ? "use \(span(first, last)) if there are scenes for those months"
            : "add scenes of the missing months"
        return JobWarning(
            .time,
            "\(findings); an incomplete \(noun) distorts sums and trends; to complete \(them), \(remedy)"
                + (without ?? "")
        )
    }
}
