import CKernels

/// Computes a job's formulas over time for the pixels that share some dates (Time.md).
///
/// It takes a few pixels at a time through all nodes, so that their values stay in the processor's cache.
/// Dates without a value change no bit of a result, and neither does the number of pixels.
public struct TimeEvaluator: Sendable {
    /// A pass of a satellite.
    public struct Pass: Sendable {
        /// Seconds since 1970; NaN where nobody knows.
        let time: Double
        /// Percent, for `least-cloud`.
        let cloudCover: Double

        public init(time: Double?, cloudCover: Double? = nil) {
            (self.time, self.cloudCover) = (time ?? .nan, cloudCover ?? 100)
        }
    }

    /// Bytes of values that are at work at a time, about: the second cache of most processors.
    private static let cacheBytes = 256 << 10

    let graph: TimeGraph
    /// The passes in the order of time, by their places in plan order.
    let order: [Int]
    /// The time of each row of observations, and of steps.
    let times: [TimeGraph.Axis: [Double]]
    /// For each node the rows of its first operand that make each of its own, in the order in which its rule
    /// looks at them; for a bracket one group, of the rows that it leaves out.
    let groups: [[[Int]]]
    /// Rows of each node.
    let rows: [Int]
    /// Pixels that are at work at a time.
    let lanes: Int
    /// Working memory of the most demanding rule.
    let scratchBytes: Int

    /// - Parameters:
    ///   - passes: in plan order.
    ///   - period: of the mosaic; nil without `each`.
    public init(_ graph: TimeGraph, on timeline: Timeline, passes: [Pass], period: String?) {
        let rules = timeline.rules
        let known = passes.map { $0.time.isNaN ? 0 : $0.time }
        let order = passes.indices.sorted { (known[$0], $0) < (known[$1], $1) }
        let (observed, steps) = (order.map { passes[$0].time }, timeline.steps(for: period))
        let times: [TimeGraph.Axis: [Double]] = [.observations: observed, .steps: steps.map(\.middle)]
        let byStep = Dictionary(grouping: observed.indices) { rules.step(at: observed[$0]) }
        let inPeriod: [TimeGraph.Axis: [Bool]] = [
            .observations: observed.map { rules.period(ofObservation: $0) == period },
            .steps: steps.map { $0.period == period },
        ]
        let groups = graph.nodes.map { node -> [[Int]] in
            let axis = node.operands.first.map { graph.axes[$0] } ?? .pixel
            let (own, isInside) = (times[axis] ?? [], inPeriod[axis] ?? [])
            func rows(_ grouping: TimeNode.Grouping) -> [[Int]] {
                guard grouping != .steps else { return steps.map { byStep[$0] ?? [] } }
                return [own.indices.filter { grouping == .all || isInside[$0] }]
            }
            switch node.operation {
            case .during(let dates):
                return [own.indices.filter { !(dates?.contains(own[$0]) ?? isInside[$0]) }]
            case .sort(let grouping): return rows(grouping)
            case .reduce(let rule, let grouping):
                return rows(grouping).map { rows in
                    Self.ordered(rows, for: rule, passes: axis == .steps ? nil : (order, passes))
                }
            default: return []
            }
        }
        let rows = graph.rows(observations: passes.count, steps: steps.count)
        let unit = Int(ARB_TIME_LANES)
        lanes = min(512, max(unit, Self.cacheBytes / (4 * max(1, rows.reduce(0, +))) / unit * unit))
        scratchBytes = zip(graph.nodes, groups).reduce(0) { most, pair in
            guard case .reduce(let rule, _) = pair.0.operation else { return most }
            let values = pair.1.map(\.count).max() ?? 0
            return max(
                most, TimeGraph.scratchBytes(of: rule, values: values, operands: pair.0.operands.count))
        }
        (self.graph, self.order, self.times, self.rows) = (graph, order, times, rows)
        self.groups = Self.narrowed(groups, of: graph)
    }

    /// A rule over a bracket looks at the rows of that bracket alone.
    private static func narrowed(_ groups: [[[Int]]], of graph: TimeGraph) -> [[[Int]]] {
        zip(graph.nodes, groups).map { node, own in
            guard let first = node.operands.first, case .during = graph.nodes[first].operation else {
                return own
            }
            if case .during = node.operation { return own }
            let hidden = Set(groups[first][0])
            return own.map { $0.filter { !hidden.contains($0) } }
        }
    }

    /// - Parameters:
    ///   - rows: in the order of time.
    ///   - passes: nil where the rows are steps.
    private static func ordered(
        _ rows: [Int], for rule: SelectionRule, passes: (order: [Int], all: [Pass])?
    ) -> [Int] {
        let planned = passes.map { passes in rows.sorted { passes.order[$0] < passes.order[$1] } } ?? rows
        switch rule {
        case .first, .medoid, .highest, .lowest: return planned
        case .last: return planned.reversed()
        case .newest, .latest: return rows.reversed()
        case .leastCloud:
            guard let (order, all) = passes else { return rows }
            return rows.sorted {
                (all[order[$0]].cloudCover, order[$0]) < (all[order[$1]].cloudCover, order[$1])
            }
        default: return rows
        }
    }

    /// Bytes that a thread holds while it computes.
    public var bytes: Int { rows.reduce(0, +) * (4 * lanes + 64) + scratchBytes }

    /// The most values that one of its Sen's slopes takes.
    public var senValues: Int {
        zip(graph.nodes, groups).map { node, groups in
            if case .reduce(.sen, _) = node.operation { groups.map(\.count).max() ?? 0 } else { 0 }
        }.max() ?? 0
    }

    /// What a pixel costs, in steps of arithmetic, roughly.
    public var cost: Int {
        zip(graph.nodes.indices, groups).reduce(0) { sum, pair in
            let (node, own) = (graph.nodes[pair.0], rows[pair.0])
            let (values, pairs) = pair.1.reduce((0, 0)) { ($0.0 + $1.count, $0.1 + $1.count * $1.count / 2) }
            switch node.operation {
            case .reduce(.sen, _): return sum + 16 * pairs
            case .reduce(.medoid, _): return sum + pairs * node.operands.count
            case .reduce(.geomedian, _): return sum + 50 * values * node.operands.count
            case .sort: return sum + 8 * values
            case .fill(.gauss): return sum + 32 * own
            case .apply(.power), .apply(.log), .apply(.log10), .apply(.exp): return sum + 100 * own
            default: return sum + own + values
            }
        }
    }
}
