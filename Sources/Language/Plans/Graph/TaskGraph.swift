import Requests

/// The execution plan of a task: its dataflow graph, bound to its dates and divided into sweeps, each of
/// which reads its scenes once (Engine.md).
public struct TaskGraph: Sendable {
    /// The cache key of a time step's values in given blocks. Tasks of other periods may share it.
    public struct StepCacheKey: Hashable, Sendable {
        public let scenes: [Int]
        /// The graph's inputs, with nil for each that this step does not need.
        let inputs: [OutputGraph.Input?]
    }

    /// A time step that has scenes.
    public struct Step: Sendable {
        public let cacheKey: StepCacheKey
        /// The step's row in the sources of `overSteps`.
        public let row: Int
        /// The status planes that the step contributes to. They record why a pixel is nodata (`Reason`).
        public let reasons: [Int]
        fileprivate let scenes: [TaskScene]
    }

    public let graph: OutputGraph
    /// The input that each status plane describes. Outputs that use different dates have separate planes.
    public let reasons: [Int]
    /// For each output, the status plane of each of its inputs.
    public let outputReasons: [[Int]]
    /// The sweeps of a job without time steps, each with the indices of its status planes.
    public private(set) var sweeps: [(sweep: Sweep, reasons: [Int])] = []
    public private(set) var steps: [Step] = []
    /// The subgraph that computes the outputs from the time steps, if the job has any.
    public private(set) var overSteps: Subgraph?
    /// The optimisations that are enabled.
    private let shortcuts: Shortcuts
    /// The date selection (`PlanGraph.scopes`) of each status plane.
    private let scopes: [Int]

    private init(_ graph: OutputGraph, _ shortcuts: Shortcuts) {
        var inputsAndScopes: [[Int]] = []
        outputReasons = graph.outputs.map { output in
            output.inputs.map { inputsAndScopes.index(adding: [$0, output.scope]) }
        }
        (reasons, scopes) = (inputsAndScopes.map { $0[0] }, inputsAndScopes.map { $0[1] })
        self.graph = graph
        self.shortcuts = shortcuts
    }

    /// - Parameter scenes: the scenes, ordered by precedence within their satellite passes.
    init(_ graph: OutputGraph, scenes: [TaskScene], _ shortcuts: Shortcuts) {
        self.init(graph, shortcuts)
        // The `first` method is swept first, because it needs plan order and usually few scenes.
        for picksFirst in [true, false] {
            let statusPlanes = reasons.indices.filter {
                (graph.inputs[reasons[$0]].pick == .first) == picksFirst
            }
            guard !statusPlanes.isEmpty else { continue }
            var sweptScenes = scenes.compactMap { scene -> TaskScene? in
                var scene = scene
                scene.reasons = statusPlanes.indices.filter {
                    scene.row.scopes.contains(scopes[statusPlanes[$0]])
                }
                return scene.reasons.isEmpty ? nil : scene
            }
            if picksFirst { sweptScenes.sort { $0.position < $1.position } }
            let targets = zip(graph.outputs, outputReasons).filter { statusPlanes.contains($1[0]) }.flatMap(
                \.0.nodes)
            let inputs = statusPlanes.map { reasons[$0] }
            let sweep = Sweep(graph, scenes: sweptScenes, targets: targets, reasons: inputs, shortcuts)
            sweeps.append((sweep, statusPlanes))
        }
    }

    /// - Parameter steps: the steps in chronological order, each with an optional strip height.
    init(
        _ graph: OutputGraph, steps: [(row: SeriesRow, scenes: [TaskScene], stripRows: Int?)],
        _ shortcuts: Shortcuts
    ) {
        self.init(graph, shortcuts)
        overSteps = Subgraph(
            graph, on: [.steps: steps.map(\.row)], targets: Set(graph.outputs.flatMap(\.nodes)).sorted(),
            isGiven: graph.isStepValue)
        for (row, step) in steps.enumerated() where !step.scenes.isEmpty {
            let statusPlanes = reasons.indices.filter { step.row.scopes.contains(scopes[$0]) }
            let inputs = graph.inputs.enumerated().map { number, input in
                statusPlanes.contains { reasons[$0] == number }
                    ? OutputGraph.Input(choice: input.choice, stripRows: step.stripRows ?? input.stripRows)
                    : nil
            }
            let cacheKey = StepCacheKey(scenes: step.scenes.map(\.number), inputs: inputs)
            self.steps.append(Step(cacheKey: cacheKey, row: row, reasons: statusPlanes, scenes: step.scenes))
        }
    }

    /// The nodes that are computed for each time step.
    public var stepNodes: [Int] { overSteps?.sources.filter { $0.auxiliaryLayer == nil }.map(\.node) ?? [] }

    /// Returns the sweep that computes a step. It has a status plane for each input.
    public func sweep(of step: Step) -> Sweep {
        var graph = graph
        var scenes = step.scenes
        graph.inputs = zip(step.cacheKey.inputs, graph.inputs).map { $0 ?? $1 }
        let wanted = graph.inputs.indices.filter { step.cacheKey.inputs[$0] != nil }
        for index in scenes.indices { scenes[index].reasons = wanted }
        return Sweep(
            graph, scenes: scenes, step: overSteps?.series[.steps]?[step.row], targets: stepNodes,
            reasons: Array(graph.inputs.indices), shortcuts)
    }

    /// All subgraphs that run after reading.
    var subgraphs: [Subgraph] {
        sweeps.map(\.sweep.subgraph) + steps.map { sweep(of: $0).subgraph } + [overSteps].compactMap(\.self)
    }
}
