public import Requests

/// The dataflow graph of all outputs of a task. Shared inputs and subexpressions are computed once
/// (Engine.md).
///
/// An output's nodes follow from that output alone, so no output changes another.
public struct OutputGraph: Sendable {
    /// Describes values that are read from each scene.
    public struct Input: Hashable, Sendable {
        /// The group of values that are composited from the same scenes, as an index into `SceneChoices.all`.
        public let choice: Int
        /// The height of the strips in which a block is read (`TaskDepth.stripRows`).
        public let stripRows: Int
        /// Whether overlapping scenes of one satellite pass count as a single observation.
        public var countsPasses = true
        /// How a composite picks among its scenes. If it is nil, the scenes of a pass are merged into one
        /// image.
        public var pick: Statistic.Pick?
    }

    /// The nodes and inputs of one output.
    public struct OutputNodes: Sendable {
        /// The nodes of its values: one, or red, green and blue.
        public let planes: [Int]
        /// The node with the number of the pixel's scene, or with its number of observations.
        public let provenance: Int?
        /// Indices into the graph's `inputs`. A composite has one per plane.
        public let inputs: [Int]
        /// A composite is valid only where a scene has data, whereas a formula such as `count` has a value
        /// even without scenes.
        public let isComposite: Bool
        /// Identifies the set of dates that the output uses.
        let scope: Int

        var nodes: [Int] { planes + [provenance].compactMap(\.self) }
    }

    private(set) var nodes: [GraphNode] = []
    private(set) var axes: [GraphNode.Axis] = []
    public internal(set) var inputs: [Input] = []
    public private(set) var outputs: [OutputNodes] = []
    /// Holds the nodes while the graph is being compiled.
    private var builder = GraphNodes()
    let season: SeasonStart?
    /// The arithmetic operations per pixel of each model.
    let modelCosts: [String: Int]

    /// - Parameter views: for each output, the number of its scope (its set of dates) and its strip height.
    init(
        _ layers: [OutputLayer], _ rules: RenderRules, _ choices: SceneChoices,
        views: [(scope: Int, stripRows: Int)]
    ) {
        season = rules.season
        modelCosts = rules.models?.mapValues(\.signature.cost) ?? [:]
        for (number, (scope, stripRows)) in views.enumerated() {
            let sources = choices.outputs[number]
            if let formula = layers[number].formula.overTime {
                let inputIndices = sources.map {
                    inputs.index(adding: Input(choice: $0.choice, stripRows: stripRows))
                }
                addOutput(formula, of: inputIndices, rules, scope: scope)
            } else {
                addComposite(of: sources, choices, rules, scope: scope, stripRows: stripRows)
            }
        }
        nodes = builder.all
        builder = GraphNodes()
        for node in nodes { axes.append(axis(of: node)) }
        selectLonePercentiles()
    }

    /// Replaces the area statistics by their values in a period. The nodes keep their numbers, so that
    /// periods can share time steps.
    mutating func bind(_ values: AreaValues?, in period: String?) {
        for (number, node) in nodes.enumerated() {
            guard case .apply(.area(let text)) = node.operation else { continue }
            nodes[number].operation = .apply(.constant(values?.constant(text, in: period) ?? .nan))
        }
    }

    /// The names of the static raster layers that the graph reads.
    public var auxiliaryLayers: [String] {
        nodes.compactMap { if case .apply(.layer(let name)) = $0.operation { name } else { nil } }
    }

    /// Returns the targets and all nodes that they depend on, in ascending order.
    ///
    /// - Parameter isGiven: whether a node's values are known, so that its operands are not needed.
    func ancestors(of targets: [Int], upTo isGiven: (Int) -> Bool = { _ in false }) -> [Int] {
        var found = Set<Int>()
        var pending = targets
        while let node = pending.popLast() {
            if found.insert(node).inserted, !isGiven(node) { pending += nodes[node].operands }
        }
        return found.sorted()
    }

    /// Returns whether a node has one value per time step, reduced from the satellite passes in that step.
    func isStepValue(_ number: Int) -> Bool {
        let node = nodes[number]
        return switch node.operation {
        case .reduce: node.reducedRows == .steps && node.components == 0
        case .component, .percentile: nodes[node.operands[0]].reducedRows == .steps
        case .input, .read, .apply, .during, .within, .ifKnown, .fill, .sort, .along: false
        }
    }

    /// Returns the rows that a node reduces, in the order that its statistic needs, and the node that holds
    /// these rows before date selectors such as `[2024]` are applied.
    func group(of number: Int, among all: [GraphNode.Axis: [SeriesRow]]) -> (rows: [Int], source: Int) {
        let node = nodes[number]
        var source = node.operands[0]
        let rows = all[axes[source]] ?? []
        var group = rows.indices.filter { rows[$0].isAmong(node.reducedRows ?? .all) }
        if case .within(let period) = nodes[source].operation, node.statistic?.arguments != 2 {
            group.removeAll { !rows[$0].belongs(to: period) }
            source = nodes[source].operands[0]
        }
        while case .during(let dates) = nodes[source].operation, node.statistic?.arguments != 2 {
            group.removeAll { !rows[$0].lies(in: dates) }
            source = nodes[source].operands[0]
        }
        return (group.sorted { rows[$0].key(in: node.order) < rows[$1].key(in: node.order) }, source)
    }

    // MARK: Compiling

    /// Adds an output that composites per-scene values by the `select` method, in plan order.
    private mutating func addComposite(
        of sources: [SceneChoices.Source], _ choices: SceneChoices, _ rules: RenderRules, scope: Int,
        stripRows: Int
    ) {
        let rule = rules.select
        let pick = rules.select.pick
        var (planes, inputIndices) = ([Int](), [Int]())
        var provenance: Int?
        for source in sources {
            let choice = choices.all[source.choice]
            let input = inputs.index(
                adding: Input(
                    choice: source.choice, stripRows: stripRows,
                    countsPasses: rule.countsPasses, pick: pick))
            let depth = choice.planes.count
            let operands = (0..<depth + (pick == .bySpectrum ? choice.bands.count : 0)).map {
                builder.add(.read(input, plane: $0))
            }
            let node = builder.add(
                GraphNode(
                    operation: .reduce(SelectionRule(rule.statistic), .period), operands: operands,
                    picked: pick == nil ? 0 : depth))
            planes.append(pick == nil ? node : builder.add(.component(source.plane), [node]))
            inputIndices.append(input)
            guard rules.provenance, provenance == nil else { continue }
            provenance =
                pick == nil ? reduce(.count, .period, operands) : builder.add(.component(depth), [node])
        }
        outputs.append(
            OutputNodes(
                planes: planes, provenance: provenance, inputs: inputIndices, isComposite: true, scope: scope)
        )
    }

    /// - Parameter inputIndices: the index in `inputs` of each input of the formula.
    private mutating func addOutput(
        _ formula: TimeFormula, of inputIndices: [Int], _ rules: RenderRules, scope: Int
    ) {
        let hasSteps = rules.time?.steps != nil
        func rows(_ grouping: GraphNode.Rows) -> GraphNode.Rows {
            switch grouping {
            case .steps, .scope: grouping
            case .period, .recurring: .period
            // If the statistic gives a value even for a time step without scenes, as `count` does, the steps
            // that only other outputs use must be excluded.
            case .all: hasSteps && !rules.select.statistic.empty.isNaN ? .scope(scope) : .all
            }
        }
        var graphNumbers = [Int]()
        var remainingInputs = inputIndices[...]
        for var node in formula.nodes {
            switch node.operation {
            case .input: node.operation = .read(remainingInputs.removeFirst(), plane: 0)
            case .along: node.scope = scope
            case .sort(let grouping): node.operation = .sort(rows(grouping))
            case .reduce(let rule, let grouping):
                node.operation = .reduce(SelectionRule(rule.statistic), rows(grouping))
                if rule.guide == nil { node.order = rule.statistic.order }
            case .read, .apply, .during, .within, .ifKnown, .fill, .component, .percentile: break
            }
            node.operands = node.operands.map { graphNumbers[$0] }
            graphNumbers.append(builder.add(node))
        }
        var provenance: Int?
        if rules.provenance {
            let countedRows: GraphNode.Rows = formula.seesPeriod ? .period : .scope(scope)
            let count = reduce(
                .count, hasSteps ? .steps : countedRows, [builder.add(.read(inputIndices[0], plane: 0))])
            provenance = hasSteps ? reduce(.sum, countedRows, [count]) : count
        }
        outputs.append(
            OutputNodes(
                planes: formula.results.map { graphNumbers[$0] }, provenance: provenance,
                inputs: inputIndices,
                isComposite: false, scope: scope))
    }

    /// A single percentile is found faster without a sort.
    private mutating func selectLonePercentiles() {
        let consumersByNode = Dictionary(grouping: nodes.indices) { nodes[$0].operands.first }
        for (number, sort) in nodes.enumerated() {
            guard case .sort(let rows) = sort.operation, let consumers = consumersByNode[number],
                consumers.count == 1,
                case .percentile(let percent) = nodes[consumers[0]].operation
            else { continue }
            let rule = SelectionRule(percent == 50 ? Statistic.median : .percentile(percent))
            nodes[consumers[0]] = GraphNode(operation: .reduce(rule, rows), operands: sort.operands)
        }
    }

    private mutating func reduce(_ statistic: Statistic, _ rows: GraphNode.Rows, _ operands: [Int]) -> Int {
        let operation = GraphNode.Operation.reduce(SelectionRule(statistic), rows)
        return builder.add(GraphNode(operation: operation, operands: operands, order: statistic.order))
    }

    private func axis(of node: GraphNode) -> GraphNode.Axis {
        if case .read(let input, _) = node.operation { return inputs[input].pick == nil ? .passes : .scenes }
        if let rows = node.reducedRows { return rows == .steps ? .steps : .pixel }
        return node.operands.map { axes[$0] }.max() ?? .pixel
    }
}
