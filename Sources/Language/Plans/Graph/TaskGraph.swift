/// The graph of a task with its dates, cut into sweeps (Engine.md).
public struct TaskGraph: Sendable {
    /// What decides the values of a step in given blocks. The tasks of other periods may have the same.
    public struct StepName: Hashable, Sendable {
        public let scenes: [Int]
        /// Those of the graph; nil for one that no output wants of this step.
        let inputs: [OutputGraph.Input?]
    }

    /// A step that has scenes.
    public struct Step: Sendable {
        public let name: StepName
        /// Its row in the sources of `overSteps`.
        public let row: Int
        /// The task's planes of reasons that it enters.
        public let reasons: [Int]
        fileprivate let scenes: [TaskScene]
    }

    public let graph: OutputGraph
    /// For each plane of reasons, the input that it is about. Outputs that look at other dates have their
    /// own.
    public let reasons: [Int]
    /// For each output, the plane of reasons of each of its inputs.
    public let outputReasons: [[Int]]
    /// Without steps: they give the outputs. Each comes with the task's numbers of its planes of reasons.
    public private(set) var sweeps: [(sweep: Sweep, reasons: [Int])] = []
    public private(set) var steps: [Step] = []
    /// With steps: it makes the outputs of their values.
    public private(set) var overSteps: GraphStage?
    private let shortcuts: Shortcuts
    /// The scope of each plane of reasons.
    private let scopes: [Int]

    private init(_ graph: OutputGraph, _ shortcuts: Shortcuts) {
        var pairs: [[Int]] = []
        outputReasons = graph.outputs.map { output in
            output.inputs.map { pairs.place(adding: [$0, output.scope]) }
        }
        (reasons, scopes) = (pairs.map { $0[0] }, pairs.map { $0[1] })
        (self.graph, self.shortcuts) = (graph, shortcuts)
    }

    /// - Parameter scenes: in the order in which they count within their passes.
    init(_ graph: OutputGraph, scenes: [TaskScene], _ shortcuts: Shortcuts) {
        self.init(graph, shortcuts)
        // `first` goes ahead: it needs the order of the plan, and mostly few scenes.
        for isFirst in [true, false] {
            let own = reasons.indices.filter { (graph.inputs[reasons[$0]].pick == .first) == isFirst }
            guard !own.isEmpty else { continue }
            var seen = scenes.compactMap { scene -> TaskScene? in
                var scene = scene
                scene.reasons = own.indices.filter { scene.row.scopes.contains(scopes[own[$0]]) }
                return scene.reasons.isEmpty ? nil : scene
            }
            if isFirst { seen.sort { $0.place < $1.place } }
            let targets = zip(graph.outputs, outputReasons).filter { own.contains($1[0]) }.flatMap(\.0.nodes)
            sweeps.append(
                (
                    Sweep(graph, scenes: seen, targets: targets, reasons: own.map { reasons[$0] }, shortcuts),
                    own
                ))
        }
    }

    /// - Parameter steps: in the order of time; with the rows of their strips, where they have their own.
    init(
        _ graph: OutputGraph, steps: [(row: SeriesRow, scenes: [TaskScene], stripRows: Int?)],
        _ shortcuts: Shortcuts
    ) {
        self.init(graph, shortcuts)
        overSteps = GraphStage(
            graph, on: [.steps: steps.map(\.row)], targets: Set(graph.outputs.flatMap(\.nodes)).sorted(),
            isGiven: graph.isStepValue)
        for (row, step) in steps.enumerated() where !step.scenes.isEmpty {
            let own = reasons.indices.filter { step.row.scopes.contains(scopes[$0]) }
            let inputs = graph.inputs.enumerated().map { number, input in
                own.contains { reasons[$0] == number }
                    ? OutputGraph.Input(choice: input.choice, stripRows: step.stripRows ?? input.stripRows)
                    : nil
            }
            let name = StepName(scenes: step.scenes.map(\.number), inputs: inputs)
            self.steps.append(Step(name: name, row: row, reasons: own, scenes: step.scenes))
        }
    }

    /// The nodes that each step gives.
    public var stepNodes: [Int] { overSteps?.sources.filter { $0.layer == nil }.map(\.node) ?? [] }

    /// What makes a step. It has a plane of reasons for each input.
    public func sweep(of step: Step) -> Sweep {
        var (graph, scenes) = (graph, step.scenes)
        graph.inputs = zip(step.name.inputs, graph.inputs).map { $0 ?? $1 }
        let wanted = graph.inputs.indices.filter { step.name.inputs[$0] != nil }
        for place in scenes.indices { scenes[place].reasons = wanted }
        return Sweep(
            graph, scenes: scenes, step: overSteps?.series[.steps]?[step.row], targets: stepNodes,
            reasons: Array(graph.inputs.indices), shortcuts)
    }

    /// All that it computes after reading.
    var stages: [GraphStage] {
        sweeps.map(\.sweep.stage) + steps.map { sweep(of: $0).stage } + [overSteps].compactMap(\.self)
    }
}
