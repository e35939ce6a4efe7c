import CKernels

/// The formulas over time of all outputs of a job as one: what several share is read and computed once.
public struct TimeGraph: Sendable {
    /// What an output is made of.
    public struct Output: Sendable {
        /// Places in `inputs`.
        public let inputs: [Int]
        /// Its planes, then how many observations its first input has, where these are counted.
        let nodes: [Int]

        /// Planes that it gets.
        public var planeCount: Int { nodes.count }
    }

    /// What a node has a value for.
    enum Axis: Comparable { case pixel, observations, steps }

    let nodes: [TimeNode]
    let axes: [Axis]
    /// What is taken of each scene.
    public let inputs: [TimeInput]
    public let outputs: [Output]

    /// nil where the formulas are those of single scenes.
    ///
    /// - Parameter counting: each output gets one more plane with its number of observations.
    public init?(_ formulas: [IndexFormula], counting: Bool = false) {
        var (all, inputs, outputs) = (TimeNodes(), [TimeInput](), [Output]())
        for case .overTime(let formula) in formulas {
            var numbers: [Int] = []
            for node in formula.nodes {
                numbers.append(all.add(node.operation, node.operands.map { numbers[$0] }))
            }
            for input in formula.inputs where !inputs.contains(input) { inputs.append(input) }
            var results = formula.results.map { numbers[$0] }
            if counting {
                let first = all.add(.input(formula.inputs[0]))
                results.append(all.add(.reduce(.count, formula.seesPeriod ? .period : .all), [first]))
            }
            outputs.append(Output(inputs: formula.inputs.compactMap(inputs.firstIndex), nodes: results))
        }
        guard !outputs.isEmpty else { return nil }
        var axes: [Axis] = []
        for node in all.all {
            switch node.operation {
            case .input: axes.append(.observations)
            case .reduce(_, let grouping), .sort(let grouping):
                axes.append(grouping == .steps ? .steps : .pixel)
            default: axes.append(node.operands.map { axes[$0] }.max() ?? .pixel)
            }
        }
        (nodes, self.axes, self.inputs, self.outputs) = (all.all, axes, inputs, outputs)
    }

    /// The layers that it names beside its inputs.
    public var layers: [String] {
        nodes.compactMap { if case .apply(.layer(let name)) = $0.operation { name } else { nil } }
    }

    /// Rows of values that each node has, with so many observations and steps.
    func rows(observations: Int, steps: Int) -> [Int] {
        let own = axes.map { $0 == .pixel ? 1 : $0 == .steps ? steps : observations }
        return zip(nodes, own).map { node, rows in
            switch node.operation {
            case .sort: own[node.operands[0]] + rows
            case .reduce(.geomedian, _): rows * node.operands.count
            default: rows
            }
        }
    }

    /// The most values that Sen's slope can take.
    public static let maxSenValues = Int(ARB_SEN_PLANES)

    /// Bytes of working memory with which a rule makes one value of so many.
    static func scratchBytes(of rule: SelectionRule, values: Int, operands: Int) -> Int {
        switch rule {
        case .sen: values * values / 2 * Int(ARB_PAIR_BYTES) + 256
        case .quartile: values * Int(ARB_SELECTION_BYTES)
        case .medoid, .geomedian: values * (operands + 2) * 64
        default: 0
        }
    }
}
