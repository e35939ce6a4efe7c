import CKernels

extension TimeEvaluator {
    /// Computes some pixels. Several threads may call it at once.
    ///
    /// - Parameters:
    ///   - inputs: for each input of the graph a plane for each pass; nil where a pass has no value.
    ///   - layers: the planes of the graph's layers.
    ///   - outputs: for each output of the graph its planes; they get NaN for no value.
    public func compute(
        _ count: Int, inputs: [[UnsafePointer<Float>?]], layers: [String: UnsafePointer<Float>] = [:],
        into outputs: [[UnsafeMutablePointer<Float>]]
    ) {
        let space = TimeWorkspace(self)
        let steps = graph.nodes.indices.map { space.step($0, inputs: inputs, layers: layers) }
        let results = zip(graph.outputs, outputs).flatMap { zip($0.nodes.map { space.row(0, of: $0) }, $1) }
        for start in stride(from: 0, to: count, by: lanes) {
            let size = min(lanes, count - start)
            for step in steps { step(start, size) }
            for (row, plane) in results { (plane + start).update(from: row, count: size) }
        }
        withExtendedLifetime(space) {}
    }
}

/// The values of all nodes for a few pixels, and the steps that compute them. One thread's.
private final class TimeWorkspace {
    /// Computes a node for so many pixels from one on.
    typealias Step = (_ start: Int, _ count: Int) -> Void

    private static let secondsOfYear = 365.25 * 86_400

    private let plan: TimeEvaluator
    private let lanes: Int
    private let values: UnsafeMutablePointer<Float>
    /// The first row of each node.
    private let starts: [Int]
    private let scratch: UnsafeMutableRawPointer
    /// Which scenes a medoid takes; nobody asks.
    private let chosen: UnsafeMutablePointer<UInt16>

    init(_ plan: TimeEvaluator) {
        (self.plan, lanes) = (plan, plan.lanes)
        starts = plan.rows.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1) }
        let bytes = 4 * (starts[plan.rows.count] + 1) * lanes
        values = UnsafeMutableRawPointer.allocate(byteCount: bytes, alignment: 64)
            .initializeMemory(as: Float.self, repeating: .nan, count: bytes / 4)
        scratch = .allocate(byteCount: plan.scratchBytes + 64, alignment: 64)
        chosen = .allocate(capacity: lanes)
    }

    deinit {
        values.deallocate()
        scratch.deallocate()
        chosen.deallocate()
    }

    /// A node with one value for a pixel has it in each row.
    func row(_ number: Int, of node: Int) -> UnsafeMutablePointer<Float> {
        values + (starts[node] + (plan.rows[node] == 1 ? 0 : number)) * lanes
    }

    private func planes(_ rows: [Int], of nodes: some Collection<Int>) -> [UnsafePointer<Float>?] {
        rows.flatMap { number in nodes.map { UnsafePointer(row(number, of: $0)) } }
    }

    private func times(of node: Int) -> [Double] { plan.times[plan.graph.axes[node]] ?? [] }

    func step(_ number: Int, inputs: [[UnsafePointer<Float>?]], layers: [String: UnsafePointer<Float>])
        -> Step
    {
        let (node, own, lanes) = (plan.graph.nodes[number], row(0, of: number), lanes)
        func gather(_ planes: [UnsafePointer<Float>?]) -> Step {
            { arb_gather_rows(planes, planes.count, $0, $1, own, lanes) }
        }
        switch node.operation {
        case .input(let input):
            let given = inputs[plan.graph.inputs.firstIndex(of: input) ?? 0]
            return gather(plan.order.map { given[$0] })
        case .apply(.layer(let name)): return gather([layers[name]])
        case .apply(.constant(let value)):
            own.update(repeating: value, count: lanes)
            return { _, _ in }
        case .apply(.day), .apply(.year): return date(number, isDay: node.operation == .apply(.day))
        case .apply(let operation): return elementwise(number) { operation.apply(to: $0, $1, $2, count: $3) }
        case .ifKnown: return elementwise(number) { arb_operate(ARB_IF_KNOWN, $0, $1, $2, $3) }
        case .during:
            let hidden = Set(plan.groups[number][0])
            return copy((0..<plan.rows[number]).filter { !hidden.contains($0) }.map { ($0, $0) }, to: number)
        case .component(let band):
            let depth = plan.graph.nodes[node.operands[0]].operands.count
            return copy((0..<plan.rows[number]).map { ($0 * depth + band, $0) }, to: number)
        case .fill(let rule): return fill(number, by: rule)
        case .sort, .percentile, .reduce:
            let steps = reductions(number)
            return { start, count in for step in steps { step(start, count) } }
        }
    }

    private func copy(_ rows: [(from: Int, to: Int)], to number: Int) -> Step {
        let (source, lanes) = (plan.graph.nodes[number].operands[0], lanes)
        let pairs = rows.map { (row($0.from, of: source), row($0.to, of: number)) }
        return { _, _ in for (from, to) in pairs { to.update(from: from, count: lanes) } }
    }

    private func elementwise(
        _ number: Int,
        _ apply:
            @escaping (UnsafeMutablePointer<Float>, UnsafePointer<Float>?, UnsafePointer<Float>?, Int) -> Void
    ) -> Step {
        let (operands, rows) = (plan.graph.nodes[number].operands, plan.rows[number])
        // Rows lie one behind the other: all are one plane, unless an operand has fewer.
        let isWhole = operands.allSatisfy { plan.rows[$0] == rows }
        let size = isWhole ? rows * lanes : lanes
        let calls = (0..<(isWhole ? 1 : rows)).map { place in
            let given = operands.map { UnsafePointer(row(place, of: $0)) }
            return (row(place, of: number), given[0], given.dropFirst().first, given.dropFirst(2).first)
        }
        return { _, _ in
            for (own, first, second, third) in calls {
                own.update(from: first, count: size)
                apply(own, second, third, size)
                arb_operate(ARB_FINITE, own, nil, nil, size)
            }
        }
    }

    private func date(_ number: Int, isDay: Bool) -> Step {
        let (operands, lanes, spare) = (
            plan.graph.nodes[number].operands, lanes, values + starts[plan.rows.count] * lanes
        )
        let rows = times(of: number).enumerated().map { place, time in
            let date = DateNumbers(secondsSince1970: time)
            return (row(place, of: number), isDay ? date.day : date.year, planes([place], of: operands))
        }
        return { _, _ in
            for (own, value, given) in rows {
                arb_summarise(ARB_FIRST, given, nil, given.count, spare, lanes)
                own.update(repeating: value, count: lanes)
                arb_operate(ARB_IF_KNOWN, own, spare, nil, lanes)
            }
        }
    }

    private func fill(_ number: Int, by rule: FillRule) -> Step {
        let (own, given, lanes) = (
            row(0, of: number), row(0, of: plan.graph.nodes[number].operands[0]), lanes
        )
        let days = times(of: number).map { $0 / 86_400 }
        guard case .gauss(let deviation) = rule else {
            return { _, _ in
                own.update(from: given, count: days.count * lanes)
                arb_fill_linear(own, days, days.count, rule.reach, lanes)
            }
        }
        var (first, end) = (0, 0)
        let windows = days.map { day in
            while day - days[first] > rule.reach { first += 1 }
            while end < days.count, days[end] - day <= rule.reach { end += 1 }
            let distances = days[first..<end].map { ($0 - day) / deviation }
            return (first: first, weights: distances.map { Power.exp(-$0 * $0 / 2) })
        }
        return { _, _ in
            for (place, (first, weights)) in windows.enumerated() {
                arb_smooth(
                    given + first * lanes, weights, weights.count, place - first, own + place * lanes, lanes)
            }
        }
    }

    /// One for each group.
    private func reductions(_ number: Int) -> [Step] {
        let (node, lanes) = (plan.graph.nodes[number], lanes)
        let source = node.operands[0]
        var next = 0
        /// Where `sort` leaves a group: its values, and their number.
        func sorted(_ rows: [Int], of node: Int) -> UnsafeMutablePointer<Float> {
            defer { next += rows.count + 1 }
            return values + (starts[node] + next) * lanes
        }
        switch node.operation {
        case .percentile(let percent):
            return plan.groups[source].enumerated().map { place, rows in
                let (given, own) = (sorted(rows, of: source), row(place, of: number))
                return { _, _ in arb_percentile(given, rows.count, Int32(percent), own, lanes) }
            }
        case .reduce(let rule, _):
            return plan.groups[number].enumerated().map { reduction(number, by: rule, of: $1, to: $0) }
        default:
            return plan.groups[number].map { rows in
                let (given, own) = (planes(rows, of: [source]), sorted(rows, of: number))
                return { _, _ in arb_sort_rows(given, given.count, own, lanes) }
            }
        }
    }

    private func reduction(_ number: Int, by rule: SelectionRule, of rows: [Int], to place: Int) -> Step {
        let (operands, lanes, scratch, chosen) = (plan.graph.nodes[number].operands, lanes, scratch, chosen)
        let (given, others) = (planes(rows, of: operands.prefix(1)), planes(rows, of: operands.dropFirst()))
        let (own, count, all) = (row(place, of: number), rows.count, times(of: operands[0]))
        let years = rows.map { all[$0] / Self.secondsOfYear }
        func summary(_ statistic: arb_statistic) -> Step {
            { _, _ in arb_summarise(statistic, given, years, count, own, lanes) }
        }
        switch rule {
        case .first, .last, .newest, .leastCloud, .earliest, .latest: return summary(ARB_FIRST)
        case .count: return summary(ARB_COUNT)
        case .sum: return summary(ARB_SUM)
        case .mean: return summary(ARB_MEAN)
        case .std: return summary(ARB_DEVIATION)
        case .slope: return summary(ARB_SLOPE)
        case .min: return { _, _ in arb_guided(given, given, count, 1, own, lanes) }
        case .max: return { _, _ in arb_guided(given, given, count, -1, own, lanes) }
        case .lowest: return { _, _ in arb_guided(given, others, count, 1, own, lanes) }
        case .highest: return { _, _ in arb_guided(given, others, count, -1, own, lanes) }
        case .sen: return { _, _ in arb_sen(given, years, count, own, lanes, scratch) }
        case .quartile: return { _, _ in arb_quartile(given, count, own, lanes, scratch) }
        case .medoid:
            let (depth, steps) = (operands.count - 1, Float(1 / Medoid.step))
            return { _, _ in arb_medoid(given, others, count, depth, steps, own, chosen, lanes, scratch) }
        case .geomedian:
            let (bands, depth) = (planes(rows, of: operands), operands.count)
            let results: [UnsafeMutablePointer<Float>?] = (0..<depth).map {
                row(place * depth + $0, of: number)
            }
            return { _, _ in arb_geomedian(bands, count, depth, results, lanes, scratch) }
        case .median, .percentile, .several: preconditionFailure("\(rule) is no node of its own")
        }
    }
}
