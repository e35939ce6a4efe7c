/// Chooses the scenes of a preview that cannot afford all dates. Each group of scenes, such as a tile in one
/// of two compared summers, keeps the same number of dates, so that no part of the image becomes empty.
struct DateThinning {
    /// A scene that may be left out.
    struct Candidate {
        let group: String
        /// Scenes of one group and date are kept or left out together.
        let date: String
        let cost: Double
    }

    private let candidates: [Candidate]
    /// The positions of the candidates, by group and date.
    private let groups: [[[Int]]]
    private let keepsFirst: Bool

    /// - Parameter keepsFirst: keeps the first candidates of each group, and not dates spread over its time.
    init(_ candidates: [Candidate], keepsFirst: Bool) {
        self.candidates = candidates
        self.keepsFirst = keepsFirst
        groups = Dictionary(grouping: candidates.indices) { candidates[$0].group }.values.map { group in
            Dictionary(grouping: group) { candidates[$0].date }
                .sorted { keepsFirst ? $0.value[0] < $1.value[0] : $0.key < $1.key }.map(\.value)
        }
    }

    /// Returns the ascending positions of as many dates as fit a budget, or nil if not even one date does.
    func fitting(_ budget: Double, maxDates: Int = .max) -> [Int]? {
        var dates = min(maxDates, groups.map(\.count).max() ?? 1)
        while dates > 0 {
            let kept = keeping(dates)
            if kept.reduce(0, { $0 + candidates[$1].cost }) <= budget { return kept }
            dates -= max(1, dates / 16)
        }
        return nil
    }

    private func keeping(_ count: Int) -> [Int] {
        groups.flatMap { dates -> [Int] in
            guard dates.count > count, !keepsFirst else { return Array(dates.prefix(count).joined()) }
            return (0..<count).flatMap { (part: Int) -> [Int] in
                let middle: Int = (2 * part + 1) * dates.count / (2 * count)
                return dates[middle]
            }
        }.sorted()
    }
}
