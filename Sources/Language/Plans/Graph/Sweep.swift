public import Requests

// Schedules sweeps. A sweep reads each of a task's scenes once, and computes statistics from them.

/// Rendering optimisations that leave results bit-identical. Tests turn them off and compare.
public struct Shortcuts: OptionSet, Sendable {
    public let rawValue: Int

    public init(rawValue: Int) { self.rawValue = rawValue }

    /// Incremental statistics do not store the time series.
    public static let running = Shortcuts(rawValue: 1)
    /// The compositing method `first` reads no scene for pixels that have a value.
    public static let earlyStop = Shortcuts(rawValue: 2)
    /// A normalised difference comes straight from decoded blocks.
    public static let directDifference = Shortcuts(rawValue: 4)
    /// Periods that share a time step compute it once.
    public static let sharedSteps = Shortcuts(rawValue: 8)
    /// A table of scattered points computes only their pixels.
    public static let sparsePixels = Shortcuts(rawValue: 16)
    public static let all: Shortcuts = [.running, .earlyStop, .directDifference, .sharedSteps, .sparsePixels]
}

/// A scene of a task.
public struct TaskScene: Sendable {
    /// The scene's index in the plan.
    public let number: Int
    /// The number of the scene's satellite pass.
    let pass: Int
    /// The scene's entry in the time series, dated by its satellite pass.
    let row: SeriesRow
    /// The status planes that the scene contributes to. They record why a pixel is nodata (`Reason`).
    public internal(set) var reasons: [Int] = []

    /// The scene's position in the task, from 1.
    public var position: Int { row.position }
}

/// A schedule that reads each of some scenes once and computes graph nodes from them (Engine.md, Sweeps).
public struct Sweep: Sendable {
    /// One thread's unit of reading: a scene, or all scenes of one satellite pass.
    public struct Run: Sendable {
        /// The index in the series of passes.
        public let row: Int
        /// The scenes, each with its index in the series of scenes.
        public let scenes: [(scene: TaskScene, row: Int)]
    }

    /// A statistic that is updated incrementally, one date at a time.
    public struct Fold: Sendable {
        public let running: Statistic.Running
        /// The node to reduce, followed by any nodes whose values are taken from the selected scene.
        public let operands: [Int]
        /// The rank of each input row, or nil for a row that is skipped.
        public let ranks: [Float?]
        /// The result nodes, each with its operand's index. The index after the last operand means the rank.
        public let results: [(node: Int, operand: Int)]
    }

    public let graph: OutputGraph
    /// The runs in reading order.
    public let runs: [Run]
    /// The graph input that each pixel status plane describes.
    public let reasons: [Int]
    public let folds: [Fold]
    /// For each input, the nodes of its planes that are needed.
    public let planes: [Int: [(node: Int, plane: Int)]]
    /// The number of rows of each input node whose whole time series is stored.
    public let storedSeriesRows: [Int: Int]
    /// The subgraph that runs after all scenes are read. It computes the targets that no `Fold` computes.
    public let subgraph: Subgraph
    /// Whether pixels with a value need no further scene.
    public let stopsEarly: Bool

    /// - Parameters:
    ///   - scenes: the scenes, ordered by precedence within their satellite passes.
    ///   - step: the time step of the scenes, if the job has steps.
    init(
        _ graph: OutputGraph, scenes: [TaskScene], step: SeriesRow? = nil, targets: [Int], reasons: [Int],
        _ shortcuts: Shortcuts
    ) {
        let inputs = reasons.map { graph.inputs[$0] }
        var runs = Self.runs(of: scenes, byPass: inputs.contains(where: \.countsPasses))
        let passes = runs.map { run in
            let first = run.scenes[0].scene.row
            return SeriesRow(
                time: first.time, position: run.row + 1, cloudCover: first.cloudCover,
                isInPeriod: first.isInPeriod, scopes: run.scenes.flatMap(\.scene.row.scopes))
        }
        let series: [GraphNode.Axis: [SeriesRow]] = [
            .scenes: scenes.map(\.row), .passes: passes, .steps: [step].compactMap(\.self),
        ]
        let needed = graph.ancestors(of: targets)
        let (folded, order) =
            shortcuts.contains(.running) ? Self.incrementalNodes(needed, for: targets, graph) : ([], nil)
        if let order { runs.sort { passes[$0.row].key(in: order) < passes[$1.row].key(in: order) } }
        folds = folded.compactMap { Self.fold($0, among: needed, graph, series) }
        let given = Set(folds.flatMap { $0.results.map(\.node) })
        subgraph = Subgraph(
            graph, on: series, targets: Set(targets).subtracting(given).sorted(), isGiven: given.contains)
        storedSeriesRows = Dictionary(
            uniqueKeysWithValues: subgraph.sources.filter {
                $0.auxiliaryLayer == nil && !given.contains($0.node)
            }.map {
                ($0.node, $0.rows)
            })
        planes = needed.reduce(into: [:]) { planes, node in
            guard case .read(let input, let plane) = graph.nodes[node].operation else { return }
            planes[input, default: []].append((node, plane))
        }
        self.graph = graph
        self.runs = runs
        self.reasons = reasons
        stopsEarly = shortcuts.contains(.earlyStop) && inputs.allSatisfy { $0.pick == .first }
    }

    /// Returns the subgraph that computes the operands of the incremental statistics (`folds`) from the
    /// inputs of one satellite pass, or nil if they need no arithmetic.
    public func subgraph(of run: Run) -> Subgraph? {
        let computedFolds = folds.filter {
            !graph.nodes[$0.operands[0]].operands.isEmpty && $0.ranks[run.row] != nil
        }
        guard !computedFolds.isEmpty, let row = subgraph.series[.passes]?[run.row] else { return nil }
        return Subgraph(
            graph, on: [.passes: [row]], targets: Set(computedFolds.map { $0.operands[0] }).sorted())
    }

    /// The bytes per pixel of the stored time series.
    public var seriesBytes: Int { 4 * storedSeriesRows.values.reduce(0, +) }

    /// The bytes per pixel that do not depend on the number of dates.
    var resultBytes: Int {
        folds.reduce(reasons.count + 4 * subgraph.targets.count) {
            $0 + 4 * $1.operands.count + $1.running.stateBytes
        }
    }

    private static func runs(of scenes: [TaskScene], byPass: Bool) -> [Run] {
        let members = Dictionary(grouping: scenes.indices) { byPass ? scenes[$0].pass : $0 }
        return members.values.sorted { $0[0] < $1[0] }.enumerated().map { row, indices in
            Run(row: row, scenes: indices.map { (scenes[$0], $0) })
        }
    }

    /// Returns the statistics whose incremental form avoids storing a series, and the date order that they
    /// need. A sweep reads in one order only, so a statistic that needs another order stores its series.
    private static func incrementalNodes(_ needed: [Int], for targets: [Int], _ graph: OutputGraph) -> (
        [Int], Statistic.Order?
    ) {
        var order: Statistic.Order?
        let foldable = needed.filter { number in
            let node = graph.nodes[number]
            guard let running = node.statistic?.running, node.operands.count == max(1, node.picked),
                graph.ancestors(of: node.operands).allSatisfy({
                    graph.nodes[$0].reducedRows == nil && !graph.nodes[$0].isWindow
                })
            else { return false }
            if running.isOrdered, order == nil { order = node.order }
            return !running.isOrdered || order == node.order
        }
        let storedAnyway = Set(graph.ancestors(of: targets, upTo: Set(foldable).contains))
        let savingMemory = foldable.filter { number in
            graph.ancestors(of: [number]).contains { node in
                if case .read = graph.nodes[node].operation { !storedAnyway.contains(node) } else { false }
            }
        }
        return (savingMemory, order)
    }

    private static func fold(
        _ number: Int, among needed: [Int], _ graph: OutputGraph, _ series: [GraphNode.Axis: [SeriesRow]]
    ) -> Fold? {
        let node = graph.nodes[number]
        let group = graph.group(of: number, among: series)
        guard let running = node.statistic?.running, let rows = series[graph.axes[group.source]]
        else { return nil }
        var ranks = [Float?](repeating: nil, count: rows.count)
        // If the statistic selects a scene, the rank doubles as that scene's number.
        for (rank, row) in group.rows.enumerated() {
            ranks[row] = Float(node.components > 0 ? rows[row].position : rank + 1)
        }
        let components = needed.compactMap { other -> (Int, Int)? in
            guard case .component(let component) = graph.nodes[other].operation,
                graph.nodes[other].operands == [number]
            else { return nil }
            return (other, component)
        }
        return Fold(
            running: running, operands: [group.source] + node.operands.dropFirst(), ranks: ranks,
            results: node.components > 0 ? components : [(number, 0)])
    }
}
