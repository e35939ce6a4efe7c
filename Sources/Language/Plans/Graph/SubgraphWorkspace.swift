import CKernels
public import Requests

// Evaluates a part of a dataflow graph (`Subgraph`) on small batches of pixels by calling the C kernels.

/// Points to the input values of one source node on one date.
public struct RowValues {
    fileprivate let values: UnsafePointer<Float>?
    fileprivate let present: UnsafePointer<UInt64>?

    /// - Parameter plane: all pixels of the block, or nil if the row is missing.
    public init(_ plane: UnsafePointer<Float>?) {
        values = plane
        present = nil
    }

    /// - Parameters:
    /// - packed: a sparse row without its empty groups of pixels (`arb_pack_groups`), starting at the first
    ///   pixel to compute.
    ///   - present: a bit for each group of the block, which is set if the group is stored.
    public init(packed: UnsafePointer<Float>, present: UnsafePointer<UInt64>) {
        values = packed
        self.present = present
    }
}

extension Subgraph {
    /// Computes some pixels of a block. Several threads may call it at once.
    ///
    /// - Parameters:
    ///   - pixels: a range that starts at a multiple of 16.
    ///   - given: the rows of each source.
    ///   - planes: one block-sized output buffer per target, with NaN for nodata.
    public func compute(
        _ pixels: Range<Int>, from given: [[RowValues]], into planes: [UnsafeMutablePointer<Float>],
        models: ModelEvaluators = [:]
    ) {
        let unit = Int(ARB_TIME_LANES)
        let lanes = min(lanes, (pixels.count + unit - 1) / unit * unit)
        let workspace = SubgraphWorkspace(self, lanes: lanes)
        var cursors = zip(sources, given).flatMap { source, rows in
            precondition(rows.count == source.rows, "\(rows.count) rows for \(source)")
            return rows.map { arb_row(values: $0.values, present: $0.present, empty: source.empty) }
        }
        let steps = computed.map { workspace.step($0, models) }
        let results = zip(targets, planes).map { (workspace.row(0, of: $0), $1) }
        for start in stride(from: pixels.lowerBound, to: pixels.upperBound, by: lanes) {
            let size = min(lanes, pixels.upperBound - start)
            arb_gather_rows(&cursors, cursors.count, start, size, workspace.values, lanes)
            for step in steps { step() }
            for (row, plane) in results { (plane + start).update(from: row, count: size) }
        }
        withExtendedLifetime(workspace) {}
    }
}

/// One thread's buffers for the nodes of a subgraph, and the closures that compute them.
private final class SubgraphWorkspace {
    typealias Step = () -> Void

    private static let secondsOfYear = 365.25 * 86_400

    /// The buffer for the rows of all nodes. The rows of the sources come first.
    let values: UnsafeMutablePointer<Float>
    private let subgraph: Subgraph
    private let lanes: Int
    /// The first row of each node.
    private var firstRows: [Int]
    private let spareRow: UnsafeMutablePointer<Float>
    private let scratch: UnsafeMutableRawPointer
    private let chosenDates: UnsafeMutablePointer<UInt16>

    init(_ subgraph: Subgraph, lanes: Int) {
        self.subgraph = subgraph
        self.lanes = lanes
        firstRows = subgraph.rows
        var rows = 0
        for node in subgraph.sources.map(\.node) + subgraph.computed {
            firstRows[node] = rows
            rows += subgraph.rows[node]
        }
        values = UnsafeMutableRawPointer.allocate(byteCount: 4 * (rows + 1) * lanes, alignment: 64)
            .initializeMemory(as: Float.self, repeating: .nan, count: (rows + 1) * lanes)
        spareRow = values + rows * lanes
        scratch = .allocate(byteCount: subgraph.scratchBytes + 64, alignment: 64)
        chosenDates = .allocate(capacity: lanes)
    }

    deinit {
        values.deallocate()
        scratch.deallocate()
        chosenDates.deallocate()
    }

    /// Returns a row of a node. A node that has a single row returns it for every row number.
    func row(_ number: Int, of node: Int) -> UnsafeMutablePointer<Float> {
        values + (firstRows[node] + (subgraph.rows[node] == 1 ? 0 : number)) * lanes
    }

    private func planes(_ rows: [Int], of nodes: some Collection<Int>) -> [UnsafePointer<Float>?] {
        var planes: [UnsafePointer<Float>?] = []
        for number in rows { for node in nodes { planes.append(UnsafePointer(row(number, of: node))) } }
        return planes
    }

    private func series(of node: Int) -> [SeriesRow] { subgraph.series[subgraph.graph.axes[node]] ?? [] }

    func step(_ number: Int, _ models: ModelEvaluators) -> Step {
        let node = subgraph.graph.nodes[number]
        let output = row(0, of: number)
        let lanes = lanes
        let group = subgraph.groups[number] ?? ([], number)
        switch node.operation {
        case .input, .read, .apply(.layer): preconditionFailure("\(node) is a source")
        case .apply(.constant(let value)):
            output.update(repeating: value, count: lanes)
            return {}
        case .apply(let operation) where operation.isDate: return dateStep(number, operation)
        case .apply(.model(let name, _, _)): return modelStep(number, by: models[name])
        case .along(let window, let dates):
            let all = series(of: number)
            let rows = all.indices.filter {
                all[$0].isAmong(.scope(node.scope)) && dates.allSatisfy(all[$0].lies)
            }
            return alongStep(number, window, rows.sorted { all[$0].key(in: .time) < all[$1].key(in: .time) })
        case .apply(let operation):
            return elementwiseStep(number) { operation.apply(to: $0, $1, $2, count: $3) }
        case .ifKnown: return elementwiseStep(number) { arb_operate(ARB_IF_KNOWN, $0, $1, $2, $3) }
        case .during(let dates):
            let rows = series(of: number)
            return copyStep(rows.indices.filter { rows[$0].lies(in: dates) }.map { ($0, $0) }, to: number)
        case .within(let period):
            let rows = series(of: number)
            return copyStep(rows.indices.filter { rows[$0].belongs(to: period) }.map { ($0, $0) }, to: number)
        case .component(let component): return copyStep([(component, 0)], to: number)
        case .fill(let rule): return fillStep(number, by: rule)
        case .reduce(let rule, _): return reduceStep(number, by: rule.statistic, group)
        case .sort:
            let given = planes(group.rows, of: [group.source])
            return { arb_sort_rows(given, given.count, output, lanes) }
        case .percentile(let percent):
            let sorted = row(0, of: node.operands[0])
            let count = subgraph.rows[node.operands[0]] - 1
            return { arb_percentile(sorted, count, Int32(percent), output, lanes) }
        }
    }

    private func copyStep(_ rows: [(from: Int, to: Int)], to number: Int) -> Step {
        let source = subgraph.graph.nodes[number].operands[0]
        let lanes = lanes
        let pairs = rows.map { (row($0.from, of: source), row($0.to, of: number)) }
        return { for (from, to) in pairs { to.update(from: from, count: lanes) } }
    }

    private func elementwiseStep(
        _ number: Int,
        _ apply:
            @escaping (UnsafeMutablePointer<Float>, UnsafePointer<Float>?, UnsafePointer<Float>?, Int) -> Void
    ) -> Step {
        let operands = subgraph.graph.nodes[number].operands
        let rows = subgraph.rows[number]
        // Rows are contiguous, so one call handles all of them unless an operand has fewer.
        let isSingleCall = operands.allSatisfy { subgraph.rows[$0] == rows }
        let size = isSingleCall ? rows * lanes : lanes
        let calls = (0..<(isSingleCall ? 1 : rows)).map { index in
            let given = operands.map { UnsafePointer(row(index, of: $0)) }
            return (row(index, of: number), given[0], given.dropFirst().first, given.dropFirst(2).first)
        }
        return {
            for (output, first, second, third) in calls {
                output.update(from: first, count: size)
                apply(output, second, third, size)
                arb_operate(ARB_FINITE, output, nil, nil, size)
            }
        }
    }

    private func alongStep(_ number: Int, _ window: SeriesWindow, _ rows: [Int]) -> Step {
        let operands = subgraph.graph.nodes[number].operands
        let given = planes(rows, of: [operands[0]])
        let covers = planes(rows, of: operands.dropFirst())
        let results: [UnsafeMutablePointer<Float>?] = rows.map { row($0, of: number) }
        var covered = [UInt32](repeating: 0, count: rows.count)
        return { [lanes] in
            covers.withUnsafeBufferPointer { covers in
                arb_along(
                    given, covers.isEmpty ? nil : covers.baseAddress, rows.count, window.lag, window.length,
                    results, lanes, &covered)
            }
        }
    }

    /// - Parameter model: is nil if the model could not be loaded. The batch then fails.
    private func modelStep(_ number: Int, by model: (any ModelEvaluator)?) -> Step {
        let nodes = subgraph.graph.nodes
        let siblings = subgraph.siblings(of: number)
        guard let model, siblings.first == number else { return {} }
        let calls = (0..<subgraph.rows[number]).map { index in
            let results = siblings.compactMap {
                sibling -> (result: Int, plane: UnsafeMutablePointer<Float>)? in
                if case .apply(.model(_, _, let result)) = nodes[sibling].operation {
                    (result, row(index, of: sibling))
                } else {
                    nil
                }
            }
            return (nodes[number].operands.map { UnsafePointer(row(index, of: $0)) }, results)
        }
        return { [lanes] in
            for (arguments, results) in calls { model.evaluate(arguments, into: results, count: lanes) }
        }
    }

    private func dateStep(_ number: Int, _ operation: IndexOperation) -> Step {
        let operands = subgraph.graph.nodes[number].operands
        let rows = series(of: number).enumerated().map { index, entry in
            let date = DateNumbers(secondsSince1970: entry.time, season: subgraph.graph.season)
            return (row(index, of: number), date[operation], planes([index], of: operands))
        }
        return { [lanes, spareRow] in
            for (output, value, given) in rows {
                arb_summarise(ARB_FIRST, given, nil, given.count, spareRow, lanes)
                output.update(repeating: value, count: lanes)
                arb_operate(ARB_IF_KNOWN, output, spareRow, nil, lanes)
            }
        }
    }

    /// Fills gaps only in the time steps that are used, because the mosaic of one period needs few of them.
    private func fillStep(_ number: Int, by rule: FillRule) -> Step {
        let output = row(0, of: number)
        let given = row(0, of: subgraph.graph.nodes[number].operands[0])
        let days = series(of: number).map { $0.time / 86_400 }
        let wanted = subgraph.wantedRows(of: number)
        guard let low = wanted.min(), let high = wanted.max() else { return {} }
        switch rule {
        case .linear(let gap):
            // The middles of steps are whole or half days, which floats hold exactly.
            let offsets = days.map { Float($0 - days[0]) }
            var before = [Float](repeating: 0, count: (high + 1 - low) * Int(ARB_TIME_LANES))
            return { [lanes] in
                arb_fill_linear(given, offsets, days.count, gap, low, high + 1, output, lanes, &before)
            }
        case .gauss(let deviation):
            var first = 0
            var end = 0
            let windows = wanted.sorted().map { index in
                while days[index] - days[first] > rule.reach { first += 1 }
                while end < days.count, days[end] - days[index] <= rule.reach { end += 1 }
                let distances = days[first..<end].map { ($0 - days[index]) / deviation }
                return (index, first, distances.map { Power.exp(-$0 * $0 / 2) })
            }
            return { [lanes] in
                for (index, first, weights) in windows {
                    arb_smooth(
                        given + first * lanes, weights, weights.count, index - first, output + index * lanes,
                        lanes)
                }
            }
        }
    }

    private func reduceStep(_ number: Int, by statistic: Statistic, _ group: (rows: [Int], source: Int))
        -> Step
    {
        let operands = subgraph.graph.nodes[number].operands
        let all = series(of: group.source)
        let kernel = statistic.kernel
        let picked = subgraph.graph.nodes[number].picked
        let call = Statistic.Call(
            values: planes(group.rows, of: [group.source]),
            others: planes(
                group.rows, of: operands.dropFirst(statistic.givesBands ? 0 : max(1, picked))),
            years: group.rows.map { all[$0].time / Self.secondsOfYear },
            results: (0..<subgraph.rows[number]).map { row($0, of: number) }, chosen: chosenDates,
            scratch: scratch,
            pixels: lanes)
        guard picked > 0 else { return { kernel(call) } }
        // The statistic picks one scene per pixel, which also supplies the other planes and its number.
        let companions = (1..<picked).map { (planes(group.rows, of: [operands[$0]]), call.results[$0]) }
        let positions = group.rows.map { Float(all[$0].position) }
        return {
            kernel(call)
            for (planes, result) in companions { arb_take_chosen(planes, call.chosen, result, call.pixels) }
            arb_name_chosen(positions, call.chosen, call.results[picked], call.pixels)
        }
    }
}
