import CKernels

/// Where the values of one row of a stage's source lie.
public struct RowValues {
    fileprivate let values: UnsafePointer<Float>?
    fileprivate let present: UnsafePointer<UInt64>?

    /// - Parameter plane: all pixels of the block; nil: the row was not made.
    public init(_ plane: UnsafePointer<Float>?) { (values, present) = (plane, nil) }

    /// - Parameters:
    ///   - packed: the groups of `arb_pack_groups`, from the first pixel on that is computed.
    ///   - present: a bit for each group of the block.
    public init(packed: UnsafePointer<Float>, present: UnsafePointer<UInt64>) {
        (values, self.present) = (packed, present)
    }
}

extension GraphStage {
    /// Computes some pixels of a block. Several threads may call it at once.
    ///
    /// - Parameters:
    ///   - pixels: they begin at a multiple of 16.
    ///   - given: the rows of each source.
    ///   - planes: of the whole block, one for each target; they get NaN for no value.
    public func compute(
        _ pixels: Range<Int>, from given: [[RowValues]], into planes: [UnsafeMutablePointer<Float>],
        models: ModelEvaluators = [:]
    ) {
        let unit = Int(ARB_TIME_LANES)
        let lanes = min(lanes, (pixels.count + unit - 1) / unit * unit)
        let space = StageWorkspace(self, lanes: lanes)
        var cursors = zip(sources, given).flatMap { source, rows in
            precondition(rows.count == source.rows, "\(rows.count) rows for \(source)")
            return rows.map { arb_row(values: $0.values, present: $0.present, empty: source.empty) }
        }
        let steps = computed.map { space.step($0, models) }
        let results = zip(targets, planes).map { (space.row(0, of: $0), $1) }
        for start in stride(from: pixels.lowerBound, to: pixels.upperBound, by: lanes) {
            let size = min(lanes, pixels.upperBound - start)
            arb_gather_rows(&cursors, cursors.count, start, size, space.values, lanes)
            for step in steps { step() }
            for (row, plane) in results { (plane + start).update(from: row, count: size) }
        }
        withExtendedLifetime(space) {}
    }
}

/// The values of a stage's nodes for a few pixels, and the steps that compute them. One thread's.
private final class StageWorkspace {
    typealias Step = () -> Void

    private static let secondsOfYear = 365.25 * 86_400

    /// The rows of the sources come first.
    let values: UnsafeMutablePointer<Float>
    private let stage: GraphStage
    private let lanes: Int
    /// The first row of each node.
    private var starts: [Int]
    private let spare: UnsafeMutablePointer<Float>
    private let scratch: UnsafeMutableRawPointer
    private let chosen: UnsafeMutablePointer<UInt16>

    init(_ stage: GraphStage, lanes: Int) {
        (self.stage, self.lanes) = (stage, lanes)
        starts = stage.rows
        var rows = 0
        for node in stage.sources.map(\.node) + stage.computed {
            starts[node] = rows
            rows += stage.rows[node]
        }
        values = UnsafeMutableRawPointer.allocate(byteCount: 4 * (rows + 1) * lanes, alignment: 64)
            .initializeMemory(as: Float.self, repeating: .nan, count: (rows + 1) * lanes)
        spare = values + rows * lanes
        scratch = .allocate(byteCount: stage.scratchBytes + 64, alignment: 64)
        chosen = .allocate(capacity: lanes)
    }

    deinit {
        values.deallocate()
        scratch.deallocate()
        chosen.deallocate()
    }

    /// A node with one value for a pixel has it in each row.
    func row(_ number: Int, of node: Int) -> UnsafeMutablePointer<Float> {
        values + (starts[node] + (stage.rows[node] == 1 ? 0 : number)) * lanes
    }

    private func planes(_ rows: [Int], of nodes: some Collection<Int>) -> [UnsafePointer<Float>?] {
        var planes: [UnsafePointer<Float>?] = []
        for number in rows { for node in nodes { planes.append(UnsafePointer(row(number, of: node))) } }
        return planes
    }

    private func series(of node: Int) -> [SeriesRow] { stage.series[stage.graph.axes[node]] ?? [] }

    func step(_ number: Int, _ models: ModelEvaluators) -> Step {
        let node = stage.graph.nodes[number]
        let (own, lanes) = (row(0, of: number), lanes)
        let group = stage.groups[number] ?? ([], number)
        switch node.operation {
        case .input, .apply(.layer): preconditionFailure("\(node) is a source")
        case .apply(.constant(let value)):
            own.update(repeating: value, count: lanes)
            return {}
        case .apply(let operation) where operation.isDate: return date(number, operation)
        case .apply(.model(let name, _, _)): return evaluate(number, by: models[name])
        case .along(let window, let dates, let scope):
            let all = series(of: number)
            let rows = all.indices.filter { all[$0].isAmong(.scope(scope)) && dates.allSatisfy(all[$0].lies) }
            return along(number, window, rows.sorted { all[$0].key(in: .time) < all[$1].key(in: .time) })
        case .apply(let operation): return elementwise(number) { operation.apply(to: $0, $1, $2, count: $3) }
        case .ifKnown: return elementwise(number) { arb_operate(ARB_IF_KNOWN, $0, $1, $2, $3) }
        case .during(let dates):
            let rows = series(of: number)
            return copy(rows.indices.filter { rows[$0].lies(in: dates) }.map { ($0, $0) }, to: number)
        case .within(let period):
            let rows = series(of: number)
            return copy(rows.indices.filter { rows[$0].belongs(to: period) }.map { ($0, $0) }, to: number)
        case .component(let place): return copy([(place, 0)], to: number)
        case .fill(let rule): return fill(number, by: rule)
        case .reduce(let reduction): return reduce(number, by: reduction, group)
        case .sort:
            let given = planes(group.rows, of: [group.source])
            return { arb_sort_rows(given, given.count, own, lanes) }
        case .percentile(let percent):
            let (sorted, count) = (row(0, of: node.operands[0]), stage.rows[node.operands[0]] - 1)
            return { arb_percentile(sorted, count, Int32(percent), own, lanes) }
        }
    }

    private func copy(_ rows: [(from: Int, to: Int)], to number: Int) -> Step {
        let (source, lanes) = (stage.graph.nodes[number].operands[0], lanes)
        let pairs = rows.map { (row($0.from, of: source), row($0.to, of: number)) }
        return { for (from, to) in pairs { to.update(from: from, count: lanes) } }
    }

    private func elementwise(
        _ number: Int,
        _ apply:
            @escaping (UnsafeMutablePointer<Float>, UnsafePointer<Float>?, UnsafePointer<Float>?, Int) -> Void
    ) -> Step {
        let (operands, rows) = (stage.graph.nodes[number].operands, stage.rows[number])
        // Rows lie one behind the other: all are one plane, unless an operand has fewer.
        let isWhole = operands.allSatisfy { stage.rows[$0] == rows }
        let size = isWhole ? rows * lanes : lanes
        let calls = (0..<(isWhole ? 1 : rows)).map { place in
            let given = operands.map { UnsafePointer(row(place, of: $0)) }
            return (row(place, of: number), given[0], given.dropFirst().first, given.dropFirst(2).first)
        }
        return {
            for (own, first, second, third) in calls {
                own.update(from: first, count: size)
                apply(own, second, third, size)
                arb_operate(ARB_FINITE, own, nil, nil, size)
            }
        }
    }

    private func along(_ number: Int, _ window: SeriesWindow, _ rows: [Int]) -> Step {
        let operands = stage.graph.nodes[number].operands
        let (given, covers) = (planes(rows, of: [operands[0]]), planes(rows, of: operands.dropFirst()))
        let results: [UnsafeMutablePointer<Float>?] = rows.map { row($0, of: number) }
        var places = [UInt32](repeating: 0, count: rows.count)
        return { [lanes] in
            covers.withUnsafeBufferPointer { covers in
                arb_along(
                    given, covers.isEmpty ? nil : covers.baseAddress, rows.count, window.lag, window.length,
                    results, lanes, &places)
            }
        }
    }

    /// - Parameter model: nil where it could not be read; the batch is then given up.
    private func evaluate(_ number: Int, by model: (any ModelEvaluator)?) -> Step {
        let (nodes, siblings) = (stage.graph.nodes, stage.siblings(of: number))
        guard let model, siblings.first == number else { return {} }
        let calls = (0..<stage.rows[number]).map { place in
            let results = siblings.compactMap { own -> (result: Int, plane: UnsafeMutablePointer<Float>)? in
                if case .apply(.model(_, _, let result)) = nodes[own].operation {
                    (result, row(place, of: own))
                } else {
                    nil
                }
            }
            return (nodes[number].operands.map { UnsafePointer(row(place, of: $0)) }, results)
        }
        return { [lanes] in
            for (arguments, results) in calls { model.evaluate(arguments, into: results, count: lanes) }
        }
    }

    private func date(_ number: Int, _ operation: IndexOperation) -> Step {
        let operands = stage.graph.nodes[number].operands
        let rows = series(of: number).enumerated().map { place, own in
            let date = DateNumbers(secondsSince1970: own.time, season: stage.graph.season)
            return (row(place, of: number), date[operation], planes([place], of: operands))
        }
        return { [lanes, spare] in
            for (own, value, given) in rows {
                arb_summarise(ARB_FIRST, given, nil, given.count, spare, lanes)
                own.update(repeating: value, count: lanes)
                arb_operate(ARB_IF_KNOWN, own, spare, nil, lanes)
            }
        }
    }

    /// Fills only the steps that are looked at: a mosaic of one period wants one of many.
    private func fill(_ number: Int, by rule: FillRule) -> Step {
        let (own, given) = (row(0, of: number), row(0, of: stage.graph.nodes[number].operands[0]))
        let (days, wanted) = (series(of: number).map { $0.time / 86_400 }, stage.wantedRows(of: number))
        guard let low = wanted.min(), let high = wanted.max() else { return {} }
        switch rule {
        case .linear(let gap):
            // The middles of steps are whole or half days, which floats hold exactly.
            let offsets = days.map { Float($0 - days[0]) }
            var before = [Float](repeating: 0, count: (high + 1 - low) * Int(ARB_TIME_LANES))
            return { [lanes] in
                arb_fill_linear(given, offsets, days.count, gap, low, high + 1, own, lanes, &before)
            }
        case .gauss(let deviation):
            var (first, end) = (0, 0)
            let windows = wanted.sorted().map { place in
                while days[place] - days[first] > rule.reach { first += 1 }
                while end < days.count, days[end] - days[place] <= rule.reach { end += 1 }
                let distances = days[first..<end].map { ($0 - days[place]) / deviation }
                return (place, first, distances.map { Power.exp(-$0 * $0 / 2) })
            }
            return { [lanes] in
                for (place, first, weights) in windows {
                    arb_smooth(
                        given + first * lanes, weights, weights.count, place - first, own + place * lanes,
                        lanes)
                }
            }
        }
    }

    private func reduce(_ number: Int, by reduction: GraphNode.Reduction, _ group: (rows: [Int], source: Int))
        -> Step
    {
        let (operands, all) = (stage.graph.nodes[number].operands, series(of: group.source))
        let (kernel, picked) = (reduction.statistic.kernel, reduction.picked)
        let call = Statistic.Call(
            values: planes(group.rows, of: [group.source]),
            others: planes(
                group.rows, of: operands.dropFirst(reduction.statistic.givesBands ? 0 : max(1, picked))),
            years: group.rows.map { all[$0].time / Self.secondsOfYear },
            results: (0..<stage.rows[number]).map { row($0, of: number) }, chosen: chosen, scratch: scratch,
            pixels: lanes)
        guard picked > 0 else { return { kernel(call) } }
        let followers = (1..<picked).map { (planes(group.rows, of: [operands[$0]]), call.results[$0]) }
        let places = group.rows.map { Float(all[$0].place) }
        return {
            kernel(call)
            for (planes, result) in followers { arb_take_chosen(planes, call.chosen, result, call.pixels) }
            arb_name_chosen(places, call.chosen, call.results[picked], call.pixels)
        }
    }
}
