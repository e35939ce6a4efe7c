/// All outputs of a task as one graph: what several share is read and computed once (Engine.md).
///
/// An output's nodes follow from that output alone, so no output changes another.
public struct OutputGraph: Sendable {
    /// What is taken of each scene, and how.
    public struct Input: Hashable, Sendable {
        /// The number of one of the plan's choices.
        public let choice: Int
        /// Rows of the strips of a block (`TaskDepth.stripRows`).
        public let stripRows: Int
        /// Whether a scene has no value where an earlier one of its pass has one.
        public var countsPasses = true
        /// How a composite picks among its scenes. nil: the scenes of a pass are merged into one plane.
        public var pick: Statistic.Pick?
    }

    /// What an output is made of.
    public struct OutputNodes: Sendable {
        /// The nodes of its values: one, or red, green and blue.
        public let planes: [Int]
        /// The node with the number of the pixel's scene, or with its number of observations.
        public let provenance: Int?
        /// Places in `inputs`; of a composite, one for each plane.
        public let inputs: [Int]
        /// A composite has a value only where its scenes have one; a formula may make one of none.
        public let isComposite: Bool
        /// The number of the timeline whose dates it looks at.
        let scope: Int

        var nodes: [Int] { planes + [provenance].compactMap(\.self) }
    }

    private(set) var nodes: [GraphNode] = []
    private(set) var axes: [GraphNode.Axis] = []
    public internal(set) var inputs: [Input] = []
    public private(set) var outputs: [OutputNodes] = []
    private var numbers: [GraphNode: Int] = [:]
    let season: SeasonStart?
    /// Steps of arithmetic of each model.
    let modelCosts: [String: Int]

    /// - Parameter views: for each index, the number of its scope and the rows of its strips.
    init(
        _ indices: [SpectralIndex], _ rules: RenderRules, _ choices: SceneChoices,
        views: [(scope: Int, stripRows: Int)]
    ) {
        (season, modelCosts) = (rules.season, rules.models?.mapValues(\.signature.cost) ?? [:])
        for (number, (scope, stripRows)) in views.enumerated() {
            let sources = choices.outputs[number]
            if let formula = indices[number].formula.overTime {
                let own = sources.map { inputs.place(adding: Input(choice: $0.choice, stripRows: stripRows)) }
                addOutput(formula, of: own, rules, scope: scope)
            } else {
                addComposite(of: sources, choices, rules, scope: scope, stripRows: stripRows)
            }
        }
        selectLonePercentiles()
        numbers = [:]
    }

    /// The layers that it names beside its inputs.
    public var layers: [String] {
        nodes.compactMap { if case .apply(.layer(let name)) = $0.operation { name } else { nil } }
    }

    /// The nodes that some others are made of, and these themselves, in ascending order.
    ///
    /// - Parameter isGiven: whether a node's values are known, so that its operands are not needed.
    func ancestors(of targets: [Int], upTo isGiven: (Int) -> Bool = { _ in false }) -> [Int] {
        var (found, open) = (Set<Int>(), targets)
        while let node = open.popLast() {
            if found.insert(node).inserted, !isGiven(node) { open += nodes[node].operands }
        }
        return found.sorted()
    }

    /// Whether a node is a value that the passes of a step give.
    func isStepValue(_ number: Int) -> Bool {
        let node = nodes[number]
        return switch node.operation {
        case .reduce: node.reducedRows == .step && node.components == 0
        case .component, .percentile: nodes[node.operands[0]].reducedRows == .step
        case .input, .apply, .during, .within, .ifKnown, .fill, .sort, .along: false
        }
    }

    /// The rows that a node reduces, in its order, and the node that has them without brackets.
    func group(of number: Int, among all: [GraphNode.Axis: [SeriesRow]]) -> (rows: [Int], source: Int) {
        let node = nodes[number]
        var source = node.operands[0]
        let rows = all[axes[source]] ?? []
        var group = rows.indices.filter { rows[$0].isAmong(node.reducedRows ?? .all) }
        if case .within(let period) = nodes[source].operation, node.reduction?.statistic.arguments != 2 {
            group.removeAll { !rows[$0].belongs(to: period) }
            source = nodes[source].operands[0]
        }
        while case .during(let dates) = nodes[source].operation, node.reduction?.statistic.arguments != 2 {
            group.removeAll { !rows[$0].lies(in: dates) }
            source = nodes[source].operands[0]
        }
        let order = node.reduction?.order ?? .planned
        return (group.sorted { rows[$0].key(in: order) < rows[$1].key(in: order) }, source)
    }

    // MARK: Compiling

    /// `select` over the values of single scenes, in plan order.
    private mutating func addComposite(
        of sources: [SceneChoices.Source], _ choices: SceneChoices, _ rules: RenderRules, scope: Int,
        stripRows: Int
    ) {
        let (rule, pick) = (rules.select, rules.select.pick)
        var (planes, own) = ([Int](), [Int]())
        var provenance: Int?
        for source in sources {
            let choice = choices.all[source.choice]
            let input = inputs.place(
                adding: Input(
                    choice: source.choice, stripRows: stripRows,
                    countsPasses: rule.countsPasses, pick: pick))
            let depth = choice.planes.count
            let operands = (0..<depth + (pick == .bySpectrum ? choice.bands.count : 0)).map {
                add(.input(input, plane: $0))
            }
            let reduction = GraphNode.Reduction(
                statistic: rule.statistic, rows: .period, order: .planned, picked: pick == nil ? 0 : depth)
            let node = add(.reduce(reduction), operands)
            planes.append(pick == nil ? node : add(.component(source.plane), [node]))
            own.append(input)
            guard rules.provenance, provenance == nil else { continue }
            provenance = pick == nil ? reduce(.count, .period, operands) : add(.component(depth), [node])
        }
        outputs.append(
            OutputNodes(planes: planes, provenance: provenance, inputs: own, isComposite: true, scope: scope))
    }

    /// - Parameter own: the place in `inputs` of each input of the formula.
    private mutating func addOutput(_ formula: TimeFormula, of own: [Int], _ rules: RenderRules, scope: Int) {
        let hasSteps = rules.time?.steps != nil
        func rows(_ grouping: TimeNode.Grouping) -> GraphNode.Rows {
            switch grouping {
            case .steps: .step
            case .period, .recurring: .period
            // Where a step without scenes has a value, the steps of other outputs must not count.
            case .all: hasSteps && !rules.select.statistic.empty.isNaN ? .scope(scope) : .all
            }
        }
        var (made, next) = ([Int](), own[...])
        for node in formula.nodes {
            let operation: GraphNode.Operation =
                switch node.operation {
                case .input: .input(next.removeFirst(), plane: 0)
                case .apply(let step): .apply(step)
                case .during(let dates): .during(dates)
                case .within(let period): .within(period)
                case .ifKnown: .ifKnown
                case .fill(let rule): .fill(rule)
                case .along(let window, let dates): .along(window, dates, scope: scope)
                case .component(let number): .component(number)
                case .sort(let grouping): .sort(rows(grouping))
                case .percentile(let percent): .percentile(percent)
                case .reduce(let rule, let grouping):
                    .reduce(
                        GraphNode.Reduction(
                            statistic: rule.statistic, rows: rows(grouping),
                            order: rule.guide == nil ? rule.statistic.order : .planned))
                }
            made.append(add(operation, node.operands.map { made[$0] }))
        }
        var provenance: Int?
        if rules.provenance {
            let seen: GraphNode.Rows = formula.seesPeriod ? .period : .scope(scope)
            let count = reduce(.count, hasSteps ? .step : seen, [add(.input(own[0], plane: 0))])
            provenance = hasSteps ? reduce(.sum, seen, [count]) : count
        }
        outputs.append(
            OutputNodes(
                planes: formula.results.map { made[$0] }, provenance: provenance, inputs: own,
                isComposite: false, scope: scope))
    }

    /// A single percentile is found faster without a sort.
    private mutating func selectLonePercentiles() {
        let users = Dictionary(grouping: nodes.indices) { nodes[$0].operands.first }
        for (number, sort) in nodes.enumerated() {
            guard case .sort(let rows) = sort.operation, let own = users[number], own.count == 1,
                case .percentile(let percent) = nodes[own[0]].operation
            else { continue }
            let reduction = GraphNode.Reduction(
                statistic: percent == 50 ? .median : .percentile(percent), rows: rows, order: .planned)
            nodes[own[0]] = GraphNode(operation: .reduce(reduction), operands: sort.operands)
        }
    }

    private mutating func reduce(_ statistic: Statistic, _ rows: GraphNode.Rows, _ operands: [Int]) -> Int {
        add(.reduce(GraphNode.Reduction(statistic: statistic, rows: rows, order: statistic.order)), operands)
    }

    /// - Returns: the number of the node, which stands once.
    private mutating func add(_ operation: GraphNode.Operation, _ operands: [Int] = []) -> Int {
        let node = GraphNode(operation: operation, operands: operands)
        if let known = numbers[node] { return known }
        if case .input(let input, _) = operation {
            axes.append(inputs[input].pick == nil ? .passes : .scenes)
        } else if let rows = node.reducedRows {
            axes.append(rows == .step ? .steps : .pixel)
        } else {
            axes.append(operands.map { axes[$0] }.max() ?? .pixel)
        }
        numbers[node] = nodes.count
        nodes.append(node)
        return nodes.count - 1
    }
}
