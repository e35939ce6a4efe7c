public import Basics

/// Works out which dates and time steps a job's formulas need, overall and for each period.
public struct Timeline: Sendable {
    /// The date selection of some formulas. Outputs with equal views share their dates.
    package struct View: Equatable, Sendable {
        /// Whether a formula looks at all dates of a mosaic's period.
        var seesPeriod = false
        /// The date selectors (brackets, as in `ndvi[2024]`) that are the same for all periods, and those
        /// that select within each period.
        var fixed: Set<DateRange> = []
        var recurring: Set<DateRange> = []
        /// How many series entries the window functions `lag` and `moving` look beyond these dates.
        var back = 0
        var ahead = 0

        package var hasWindows: Bool { back + ahead > 0 }

        package func selects(isInPeriod: Bool, _ lies: (DateRange) -> Bool) -> Bool {
            isInPeriod && (seesPeriod || recurring.contains(where: lies)) || fixed.contains(where: lies)
        }
    }

    public let rules: TimeRules
    /// The distinct date ranges in the formulas' date selectors.
    public let brackets: [DateRange]
    package let view: View
    /// The resampling steps from the first scene to the last, if the job has any.
    private let steps: [TimeStep]
    /// Indices into `steps`, for the fixed brackets and for each period.
    private let bracketed: [Int]
    private let byPeriod: [String?: [Int]]

    package var seesPeriod: Bool { view.seesPeriod }

    /// - Parameter times: the acquisition times of the job's scenes, if already known.
    public init(_ rules: TimeRules, formulas: [IndexFormula], times: [Double] = []) {
        let timeFormulas = formulas.compactMap(\.overTime)
        var seen: Set<DateRange> = []
        let ends = times.isEmpty ? [] : times + (rules.span.map { [$0.lowerBound, $0.upperBound] } ?? [])
        let steps = rules.steps(from: ends.min() ?? .nan, to: ends.max() ?? .nan)
        var view = View(
            seesPeriod: timeFormulas.count < max(1, formulas.count)
                || timeFormulas.contains(where: \.seesPeriod))
        for formula in timeFormulas {
            let recurring = formula.recurringBrackets ?? []
            let reach = formula.reach
            view.fixed.formUnion(Set(formula.brackets).subtracting(recurring))
            view.recurring.formUnion(recurring)
            (view.back, view.ahead) = (max(view.back, reach.back), max(view.ahead, reach.ahead))
        }
        self.rules = rules
        self.view = view
        self.steps = steps
        brackets = timeFormulas.flatMap(\.brackets).filter { seen.insert($0).inserted }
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
        // If `months` truncates steps, a selected step's middle may lie outside its date selector.
        let reach = rules.reach + (rules.months == nil ? 0 : step.end - step.start)
        return brackets.contains {
            $0.overlaps(DateRange(from: step.middle - reach, to: step.middle + reach))
        }
    }

    /// The range of dates that the brackets need, or nil without brackets.
    public var span: DateRange? {
        guard let start = brackets.map({ $0.start ?? -.infinity }).min(),
            let end = brackets.map({ $0.end ?? .infinity }).max()
        else { return nil }
        // Before a search, the dates are unknown, and at most a month is assumed between two of them.
        let entrySeconds = Double((rules.steps?.days ?? 30) + 1) * 86_400
        let (first, last) = (
            start - rules.reach - Double(view.back) * entrySeconds,
            end + rules.reach + Double(view.ahead) * entrySeconds
        )
        // A step is selected by its centre, so it may begin before the selector's range.
        return DateRange(
            from: start.isFinite
                ? rules.step(at: first).map { min($0.start, $0.covered.lowerBound) } ?? first : 0,
            to: end.isFinite ? rules.step(at: last).map { $0.end - 1 } ?? last : nil)
    }

    /// Whether a month filter or date selectors exclude some dates.
    public var isSelective: Bool { rules.months != nil || !seesPeriod }

    /// Returns whether a date selector includes a scene of this time, judged by its time step if it has one.
    public func holds(_ seconds: Double, in bracket: DateRange) -> Bool {
        rules.step(at: seconds)?.lies(in: bracket) ?? bracket.contains(seconds)
    }

    /// Returns the time steps that affect a period's mosaic, in chronological order. A nil period means the
    /// mosaic of all dates.
    package func steps(for period: String?, withWindows: Bool = true) -> [TimeStep] {
        let selected =
            bracketed + (byPeriod[period] ?? []).filter { view.selects(isInPeriod: true, steps[$0].lies) }
        let (back, ahead) = withWindows ? (view.back, view.ahead) : (0, 0)
        var wanted: [Int] = []
        // Each selected step also needs the steps in its windows, and those from which gaps in these are
        // filled.
        for index in Set(selected).sorted() {
            let low = max(0, index - back)
            let high = min(steps.count - 1, index + ahead)
            let lastAdded = wanted.last ?? -1
            var (first, last) = (max(low, lastAdded + 1), max(high, lastAdded))
            while first > lastAdded + 1, steps[low].middle - steps[first - 1].middle <= rules.reach {
                first -= 1
            }
            while last + 1 < steps.count, steps[last + 1].middle - steps[high].middle <= rules.reach {
                last += 1
            }
            wanted += stride(from: first, through: last, by: 1)
        }
        return wanted.map { steps[$0] }
    }

    /// Returns the periods of `each`, with the scenes that each one reads and its time range.
    ///
    /// - Parameter times: the acquisition times of all scenes.
    package func periods(of times: [Double]) -> [(name: String, scenes: [Int], span: ClosedRange<Double>)] {
        guard rules.steps != nil else {
            let shared = times.indices.filter { scene in view.fixed.contains { $0.contains(times[scene]) } }
            let scenesByPeriod = Dictionary(grouping: times.indices) { rules.period(at: times[$0]) ?? "" }
            let order = view.hasWindows ? times.indices.sorted { times[$0] < times[$1] } : []
            let ranks = Dictionary(uniqueKeysWithValues: zip(order, order.indices))
            return scenesByPeriod.map { name, scenes in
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
        return byPeriod.compactMap { name, stepIndices in
            guard steps(for: name, withWindows: false).contains(where: { scenes[$0] != nil }) else {
                return nil
            }
            let span = steps[stepIndices[0]].start...steps[stepIndices[stepIndices.count - 1]].end - 1
            return (name ?? "", steps(for: name).flatMap { scenes[$0] ?? [] }.sorted(), span)
        }
    }

    /// Returns the chronological indices of the scenes that `lag` and `moving` may reach from the given ones.
    private func inWindows(of ranks: [Int], count: Int, time: (Int) -> Double) -> [Int] {
        let given = Set(ranks)
        let reach = rules.windowSeconds ?? .infinity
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

extension SeasonStart {
    /// - Parameter scenes: the job's scenes. The earliest starts the season if the request sets no start.
    public init(of request: MosaicRequest, scenes: [Scene]) {
        each = request.each ?? request.formulaNames.columnPeriods
        months = request.months
        let start =
            (request.datetime ?? request.search?.datetime)?.start ?? scenes.compactMap(\.acquired).min()
        first = each == nil && months == nil ? start : nil
    }
}
