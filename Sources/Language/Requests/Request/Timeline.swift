/// Which dates the formulas over time of a job look at, for all of it and for each of its periods.
public struct Timeline: Sendable {
    /// What formulas look at. Outputs with equal views share their dates.
    struct View: Equatable, Sendable {
        /// Whether a formula looks at all dates of a mosaic's period.
        var seesPeriod = false
        /// The brackets that are the same for all periods, and those that select within each period.
        var fixed: Set<DateRange> = []
        var recurring: Set<DateRange> = []
        /// How many places `lag` and `moving` look beyond these dates.
        var back = 0
        var ahead = 0

        var hasWindows: Bool { back + ahead > 0 }

        func selects(isInPeriod: Bool, _ lies: (DateRange) -> Bool) -> Bool {
            isInPeriod && (seesPeriod || recurring.contains(where: lies)) || fixed.contains(where: lies)
        }
    }

    public let rules: TimeRules
    /// The periods that its formulas name, each once.
    public let brackets: [DateRange]
    let view: View
    /// From the first scene to the last; none without steps.
    private let steps: [TimeStep]
    /// Places in `steps`: those in a fixed bracket, and those of each period.
    private let bracketed: [Int]
    private let byPeriod: [String?: [Int]]

    var seesPeriod: Bool { view.seesPeriod }

    /// - Parameter times: of the job's scenes, where they are known yet.
    public init(_ rules: TimeRules, formulas: [IndexFormula], times: [Double] = []) {
        let timed = formulas.compactMap(\.overTime)
        var seen: Set<DateRange> = []
        let steps = rules.steps(from: times.min() ?? .nan, to: times.max() ?? .nan)
        var view = View(
            seesPeriod: timed.count < max(1, formulas.count) || timed.contains(where: \.seesPeriod))
        for formula in timed {
            let (recurring, reach) = (formula.recurringBrackets ?? [], formula.reach)
            view.fixed.formUnion(Set(formula.brackets).subtracting(recurring))
            view.recurring.formUnion(recurring)
            (view.back, view.ahead) = (max(view.back, reach.back), max(view.ahead, reach.ahead))
        }
        (self.rules, self.view, self.steps) = (rules, view, steps)
        brackets = timed.flatMap(\.brackets).filter { seen.insert($0).inserted }
        bracketed = steps.indices.filter { view.fixed.contains(where: steps[$0].lies) }
        byPeriod = Dictionary(grouping: steps.indices) { steps[$0].period }
    }

    /// Whether a scene of this time can change a result.
    public func needs(_ seconds: Double) -> Bool {
        guard rules.isInMonths(seconds) else { return false }
        guard !seesPeriod, !view.hasWindows else { return true }
        guard rules.fill != nil, let step = rules.step(at: seconds) else {
            return brackets.contains { holds(seconds, in: $0) }
        }
        // Where `months` cuts steps, the middle of a step in a bracket may lie outside that bracket.
        let reach = rules.reach + (rules.months == nil ? 0 : step.end - step.start)
        return brackets.contains {
            $0.overlaps(DateRange(from: step.middle - reach, to: step.middle + reach))
        }
    }

    /// From the first date that its brackets need to the last; nil without any.
    public var span: DateRange? {
        guard let start = brackets.map({ $0.start ?? -.infinity }).min(),
            let end = brackets.map({ $0.end ?? .infinity }).max()
        else { return nil }
        // Before a search, the dates are unknown, and at most a month is assumed between two of them.
        let place = Double((rules.steps?.days ?? 30) + 1) * 86_400
        let (first, last) = (
            start - rules.reach - Double(view.back) * place, end + rules.reach + Double(view.ahead) * place
        )
        // A step that a bracket holds by its centre may begin before it.
        return DateRange(
            from: start.isFinite
                ? rules.step(at: first).map { min($0.start, $0.covered.lowerBound) } ?? first : 0,
            to: end.isFinite ? rules.step(at: last).map { $0.end - 1 } ?? last : nil)
    }

    /// Whether it leaves out some dates.
    public var isSelective: Bool { rules.months != nil || !seesPeriod }

    /// Whether a bracket holds a scene of this time, or its step.
    public func holds(_ seconds: Double, in bracket: DateRange) -> Bool {
        rules.step(at: seconds)?.lies(in: bracket) ?? bracket.contains(seconds)
    }

    /// The steps that decide the mosaic of a period, in the order of time; nil: of all dates.
    func steps(for period: String?, withWindows: Bool = true) -> [TimeStep] {
        let selected =
            bracketed + (byPeriod[period] ?? []).filter { view.selects(isInPeriod: true, steps[$0].lies) }
        let (back, ahead) = withWindows ? (view.back, view.ahead) : (0, 0)
        var wanted: [Int] = []
        for place in Set(selected).sorted() {
            let (low, high, known) = (
                max(0, place - back), min(steps.count - 1, place + ahead), wanted.last ?? -1
            )
            var (first, last) = (max(low, known + 1), max(high, known))
            while first > known + 1, steps[low].middle - steps[first - 1].middle <= rules.reach { first -= 1 }
            while last + 1 < steps.count, steps[last + 1].middle - steps[high].middle <= rules.reach {
                last += 1
            }
            wanted += stride(from: first, through: last, by: 1)
        }
        return wanted.map { steps[$0] }
    }

    /// The periods of `each` with the scenes that each reads, and the time that it stands for.
    ///
    /// - Parameter times: of all scenes of the job.
    func periods(of times: [Double]) -> [(name: String, scenes: [Int], span: ClosedRange<Double>)] {
        guard rules.steps != nil else {
            let shared = times.indices.filter { scene in view.fixed.contains { $0.contains(times[scene]) } }
            let own = Dictionary(grouping: times.indices) { rules.period(at: times[$0]) ?? "" }
            let order = view.hasWindows ? times.indices.sorted { times[$0] < times[$1] } : []
            let ranks = Dictionary(uniqueKeysWithValues: zip(order, order.indices))
            return own.map { name, scenes in
                let sorted = scenes.map { times[$0] }.sorted()
                let near = inWindows(of: (scenes + shared).compactMap { ranks[$0] }, count: order.count) {
                    times[order[$0]]
                }
                return (
                    name, Set(scenes + shared + near.map { order[$0] }).sorted(),
                    sorted[0]...sorted[sorted.count - 1]
                )
            }
        }
        let scenes = Dictionary(grouping: times.indices) { rules.step(at: times[$0]) }
        return byPeriod.compactMap { name, own in
            guard steps(for: name, withWindows: false).contains(where: { scenes[$0] != nil }) else {
                return nil
            }
            let span = steps[own[0]].start...steps[own[own.count - 1]].end - 1
            return (name ?? "", steps(for: name).flatMap { scenes[$0] ?? [] }.sorted(), span)
        }
    }

    /// Returns the ranks in time of the scenes that the windows of some scenes may contain.
    private func inWindows(of ranks: [Int], count: Int, time: (Int) -> Double) -> [Int] {
        let (given, reach) = (Set(ranks), rules.windowSeconds ?? .infinity)
        let directions = (view.back > 0 ? [-1] : []) + (view.ahead > 0 ? [1] : [])
        return directions.flatMap { direction in
            given.flatMap { rank in
                stride(from: rank + direction, to: direction < 0 ? -1 : count, by: direction).prefix {
                    !given.contains($0) && abs(time($0) - time(rank)) <= reach
                }
            }
        }
    }
}
