/// Ways to the same bits with less work. Tests turn them off, and compare.
public struct Shortcuts: OptionSet, Sendable {
    public let rawValue: Int

    public init(rawValue: Int) { self.rawValue = rawValue }

    /// Statistics that can take one date after the other keep no series.
    public static let running = Shortcuts(rawValue: 1)
    /// `first` reads no scene for pixels that have a value.
    public static let earlyStop = Shortcuts(rawValue: 2)
    /// A normalised difference comes straight from decoded blocks.
    public static let directDifference = Shortcuts(rawValue: 4)
    /// The periods of a series compute each step once.
    public static let sharedSteps = Shortcuts(rawValue: 8)
    public static let all: Shortcuts = [.running, .earlyStop, .directDifference, .sharedSteps]
}

/// A scene of a task.
public struct TaskScene: Sendable {
    /// Its place in the plan.
    public let number: Int
    let pass: Int
    /// With the time of its pass, and its own place in the task.
    let row: SeriesRow
    /// The numbers of the sweep's planes of reasons that it enters.
    public internal(set) var reasons: [Int] = []

    /// Its place in the task, from 1.
    public var place: Int { row.place }
}

/// One reading of some scenes, and how it gives some nodes of a graph (Engine.md, Sweeps).
public struct Sweep: Sendable {
    /// What one thread reads in one go: a scene, or all that show the same pass.
    public struct Run: Sendable {
        /// Its row among the passes.
        public let row: Int
        /// Each with its row among the scenes.
        public let scenes: [(scene: TaskScene, row: Int)]
    }

    /// A statistic that takes one date after the other.
    public struct Fold: Sendable {
        public let running: Statistic.Running
        /// The node whose values it takes, and those that come from the scene that it picks.
        public let operands: [Int]
        /// For each row of these its rank; nil for a row that it does not take.
        public let ranks: [Float?]
        /// The nodes that it gives, each with the place of its operand; behind these comes the rank.
        public let results: [(node: Int, place: Int)]
    }

    public let graph: OutputGraph
    /// In the order in which they are read.
    public let runs: [Run]
    /// For each of its planes of reasons, the input that this is about.
    public let reasons: [Int]
    public let folds: [Fold]
    /// For each input, the nodes of its planes that are needed.
    public let planes: [Int: [(node: Int, plane: Int)]]
    /// The nodes of inputs whose series are kept, with the rows of each.
    public let kept: [Int: Int]
    /// Gives the wanted nodes that no fold gives, once all scenes are read.
    public let stage: GraphStage
    /// Whether pixels with a value need no further scene.
    public let stopsEarly: Bool

    /// - Parameters:
    ///   - scenes: in the order in which they count within their passes.
    ///   - step: the one that the scenes make, where there are steps.
    init(
        _ graph: OutputGraph, scenes: [TaskScene], step: SeriesRow? = nil, targets: [Int], reasons: [Int],
        _ shortcuts: Shortcuts
    ) {
        let inputs = reasons.map { graph.inputs[$0] }
        var runs = Self.runs(of: scenes, byPass: inputs.contains(where: \.countsPasses))
        let passes = runs.map { run in
            let first = run.scenes[0].scene.row
            return SeriesRow(
                time: first.time, place: run.row + 1, cloudCover: first.cloudCover,
                isInPeriod: first.isInPeriod, scopes: run.scenes.flatMap(\.scene.row.scopes))
        }
        let series: [GraphNode.Axis: [SeriesRow]] = [
            .scenes: scenes.map(\.row), .passes: passes, .steps: [step].compactMap(\.self),
        ]
        let needed = graph.ancestors(of: targets)
        let (folded, order) =
            shortcuts.contains(.running) ? Self.folded(needed, for: targets, graph) : ([], nil)
        if let order { runs.sort { passes[$0.row].key(in: order) < passes[$1.row].key(in: order) } }
        folds = folded.compactMap { Self.fold($0, among: needed, graph, series) }
        let given = Set(folds.flatMap { $0.results.map(\.node) })
        stage = GraphStage(
            graph, on: series, targets: Set(targets).subtracting(given).sorted(), isGiven: given.contains)
        kept = Dictionary(
            uniqueKeysWithValues: stage.sources.filter { $0.layer == nil && !given.contains($0.node) }.map {
                ($0.node, $0.rows)
            })
        planes = needed.reduce(into: [:]) { planes, node in
            guard case .input(let input, let plane) = graph.nodes[node].operation else { return }
            planes[input, default: []].append((node, plane))
        }
        (self.graph, self.runs) = (graph, runs)
        self.reasons = reasons
        stopsEarly = shortcuts.contains(.earlyStop) && inputs.allSatisfy { $0.pick == .first }
    }

    /// The arithmetic between the inputs of a pass and the folds that take it; nil where there is none.
    public func stage(of run: Run) -> GraphStage? {
        let operands = folds.filter {
            !graph.nodes[$0.operands[0]].operands.isEmpty && $0.ranks[run.row] != nil
        }
        guard !operands.isEmpty, let row = stage.series[.passes]?[run.row] else { return nil }
        return GraphStage(graph, on: [.passes: [row]], targets: Set(operands.map { $0.operands[0] }).sorted())
    }

    /// Bytes of a pixel's series.
    public var seriesBytes: Int { 4 * kept.values.reduce(0, +) }

    /// Bytes of a pixel that do not grow with the dates.
    var resultBytes: Int {
        folds.reduce(reasons.count + 4 * stage.targets.count) {
            $0 + 4 * $1.operands.count + $1.running.stateBytes
        }
    }

    private static func runs(of scenes: [TaskScene], byPass: Bool) -> [Run] {
        let members = Dictionary(grouping: scenes.indices) { byPass ? scenes[$0].pass : $0 }
        return members.values.sorted { $0[0] < $1[0] }.enumerated().map { row, own in
            Run(row: row, scenes: own.map { (scenes[$0], $0) })
        }
    }

    /// The statistics that spare a series by running, and the order of dates that they need.
    private static func folded(_ needed: [Int], for targets: [Int], _ graph: OutputGraph) -> (
        [Int], Statistic.Order?
    ) {
        var order: Statistic.Order?
        let able = needed.filter { number in
            let node = graph.nodes[number]
            guard let reduction = node.reduction, let running = reduction.statistic.running,
                node.operands.count == max(1, reduction.picked),
                graph.ancestors(of: node.operands).allSatisfy({
                    graph.nodes[$0].reducedRows == nil && !graph.nodes[$0].isWindow
                })
            else { return false }
            if running.isOrdered, order == nil { order = reduction.order }
            return !running.isOrdered || order == reduction.order
        }
        let kept = Set(graph.ancestors(of: targets, upTo: Set(able).contains))
        let sparing = able.filter { number in
            graph.ancestors(of: [number]).contains { node in
                if case .input = graph.nodes[node].operation { !kept.contains(node) } else { false }
            }
        }
        return (sparing, order)
    }

    private static func fold(
        _ number: Int, among needed: [Int], _ graph: OutputGraph, _ series: [GraphNode.Axis: [SeriesRow]]
    ) -> Fold? {
        let (node, group) = (graph.nodes[number], graph.group(of: number, among: series))
        guard let running = node.reduction?.statistic.running, let rows = series[graph.axes[group.source]]
        else { return nil }
        var ranks = [Float?](repeating: nil, count: rows.count)
        // The rank of a scene that is picked is its number, too.
        for (rank, row) in group.rows.enumerated() {
            ranks[row] = Float(node.components > 0 ? rows[row].place : rank + 1)
        }
        let components = needed.compactMap { other -> (Int, Int)? in
            guard case .component(let place) = graph.nodes[other].operation,
                graph.nodes[other].operands == [number]
            else { return nil }
            return (other, place)
        }
        return Fold(
            running: running, operands: [group.source] + node.operands.dropFirst(), ranks: ranks,
            results: node.components > 0 ? components : [(number, 0)])
    }
}
