package import Basics

/// A node is one operation of a `TimeFormula`, or of the `OutputGraph` that joins the formulas of a task.
///
/// Plans store the nodes of their formulas, so the names of the cases are part of the plan format.
package struct GraphNode: Codable, Hashable, Sendable {
    /// The axis of a node's values at a pixel: one value, or one row per scene, satellite pass or time step.
    package enum Axis: Comparable { case pixel, scenes, passes, steps }

    /// The rows that a statistic reduces to one value.
    package enum Rows: Codable, Hashable, Sendable {
        /// The satellite passes within each time step.
        case steps
        /// The rows in the mosaic's period.
        case period
        /// All rows, because a date selector such as `[2024]` has already filtered them.
        case all
        /// The selected rows within a period that recurs each year, such as all Marches.
        case recurring
        /// The rows of a scope, which is the set of dates that some outputs use. It occurs only in an
        /// `OutputGraph`.
        case scope(Int)
    }

    package enum Operation: Codable, Hashable, Sendable {
        /// An index or a band of each scene. An `OutputGraph` replaces it with `read`.
        case input(TimeInput)
        /// Reads a plane of one of `OutputGraph.inputs`.
        case read(Int, plane: Int)
        /// Arithmetic on each row. `day` and `year` have a value where one of their operands has one.
        case apply(IndexOperation)
        /// Restricts the operand to these dates, or to the mosaic's period for nil.
        case during(DateRange?)
        /// Restricts the operand to the period of a column in a model's training table.
        case within(ColumnPeriod)
        /// Gives the first operand where the second is valid, and nodata elsewhere.
        case ifKnown
        /// A statistic of the first operand. Further operands are taken from the same scene, rank the scenes,
        /// or are the bands of a medoid. All operands of a geomedian are bands.
        case reduce(SelectionRule, Rows)
        /// One of the results of a statistic that has several.
        case component(Int)
        /// The values in ascending order, for several percentiles.
        case sort(Rows)
        case percentile(Int)
        case fill(FillRule)
        /// A sliding window over the rows of the first operand that are in all these date ranges. An optional
        /// second operand says which satellite passes cover the pixel.
        case along(SeriesWindow, [DateRange?])
    }

    /// The other properties are set by `OutputGraph`, and are not stored.
    private enum CodingKeys: CodingKey { case operation, operands }

    package var operation: Operation
    /// The numbers of earlier nodes.
    package var operands: [Int] = []
    /// The order in which a statistic gets its rows.
    package var order = Statistic.Order.planned
    /// How many operands a composite takes from the scene that it picks, or 0 if it picks none. The node has
    /// a component for each, and one more for the scene's number.
    package var picked = 0
    /// The scope whose rows a window slides along.
    package var scope = 0

    package init(
        operation: Operation, operands: [Int] = [], order: Statistic.Order = .planned, picked: Int = 0
    ) {
        self.operation = operation
        self.operands = operands
        self.order = order
        self.picked = picked
    }

    package var statistic: Statistic? {
        if case .reduce(let rule, _) = operation { rule.statistic } else { nil }
    }

    /// The rows of the first operand that the node reduces or sorts, if it does either.
    package var reducedRows: Rows? {
        if case .reduce(_, let rows) = operation { return rows }
        return if case .sort(let rows) = operation { rows } else { nil }
    }

    /// Whether one of its rows depends on other rows of its operand, without being a statistic.
    package var isWindow: Bool { if case .along = operation { true } else { false } }

    package var modelName: String? { if case .apply(let step) = operation { step.modelName } else { nil } }

    /// How many components it has; 0 for a plain value.
    package var components: Int { statistic?.givesBands == true ? operands.count : picked + picked.signum() }

    var usesDates: Bool {
        switch operation {
        case .input(let input): input.formula.usesDates
        case .apply(let step): step.isDate
        case .during(let dates): dates != nil
        case .reduce, .sort: statistic?.usesDates == true || reducedRows == .steps
        case .along, .within: true
        case .read, .ifKnown, .component, .percentile, .fill: false
        }
    }
}

/// Collects nodes without duplicates, so that equal parts are computed once.
package struct GraphNodes {
    package private(set) var all: [GraphNode] = []
    private var numbers: [GraphNode: Int] = [:]

    package init() {}

    /// Adds a node unless it is known, and returns its number.
    package mutating func add(_ node: GraphNode) -> Int {
        if let known = numbers[node] { return known }
        numbers[node] = all.count
        all.append(node)
        return all.count - 1
    }

    package mutating func add(_ operation: GraphNode.Operation, _ operands: [Int] = []) -> Int {
        add(GraphNode(operation: operation, operands: operands))
    }
}

extension Array where Element: Equatable {
    /// Returns the index of an element, appending it if it is missing.
    package mutating func index(adding element: Element) -> Int {
        if let known = firstIndex(of: element) { return known }
        append(element)
        return count - 1
    }
}
