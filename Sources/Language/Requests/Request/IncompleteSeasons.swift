/// The months that make one step or one mosaic.
private struct Season: Hashable {
    /// Counted from January of the year 0.
    let first: Int
    let last: Int

    /// That of a month. A year has the `months`, and ends in the year that it counts for.
    init(of month: Int, by rule: PeriodRule, _ set: MonthSet?) {
        let chosen = set?.months ?? Array(1...12)
        let (length, begin) = rule == .season ? (3, 11) : (12, chosen[0] - 1)
        let start = month - (month - begin) % length
        let own = (start..<start + length).filter { chosen.contains($0 % 12 + 1) }
        (first, last) = (own.first ?? month, own.last ?? month)
    }

    static func text(_ month: Int) -> String { CivilDate(monthNumber: month).text(.month) }
}

extension MosaicRequest {
    /// Names the seasons of which the job has only a part; nil where there is none.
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
        // Scenes cut a season where they begin later, or end earlier, than in all other seasons.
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
        let (noun, them) = (rule == .year && months == nil ? "year" : "season", cut.count > 1 ? "them" : "it")
        let names = cut.map { "\(Season.text($0.first)) to \(Season.text($0.last))" }.joined(
            separator: " and ")
        let without = whole.first.map { "; to leave \(them) out, use \(span($0, whole[whole.count - 1]))" }
        // Wider dates help only where `datetime` has made the cut.
        let remedy =
            cutsStart || cutsEnd
            ? "use the scenes of \(span(first, last))" : "add scenes of the missing months"
        return JobWarning(
            .time,
            "the dates cut the \(noun)\(cut.count > 1 ? "s" : "") \(names), and an incomplete \(noun) "
                + "distorts sums and trends; to make \(them) whole, \(remedy)"
                + (without ?? "")
        )
    }
}
