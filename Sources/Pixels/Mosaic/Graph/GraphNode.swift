/// One operation of an `OutputGraph`.
struct GraphNode: Hashable, Sendable {
    /// What a node has a row of values for.
    enum Axis: Comparable { case pixel, scenes, passes, steps }

    /// The rows that a statistic makes one value of.
    enum Rows: Hashable, Sendable {
        /// The passes of a step.
        case step
        /// Those in the mosaic's period of `each`.
        case period
        /// All: a bracket has chosen.
        case all
        /// Those that an output of this scope looks at.
        case scope(Int)
    }

    struct Reduction: Hashable, Sendable {
        let statistic: Statistic
        let rows: Rows
        let order: Statistic.Order
        /// So many operands come from the scene that the first one picks. The node has a component for each,
        /// and one more for the scene's number. 0: it picks no scene.
        var picked = 0
    }

    enum Operation: Hashable, Sendable {
        /// A plane of one of the graph's inputs.
        case input(Int, plane: Int)
        /// These are those of `TimeNode`.
        case apply(IndexOperation)
        case during(DateRange?)
        case within(ColumnPeriod)
        case ifKnown
        case fill(FillRule)
        case along(SeriesWindow, [DateRange?], scope: Int)
        /// A statistic of the first operand. The others follow it, or are its guide or its bands.
        case reduce(Reduction)
        /// One of the results of a statistic that has several.
        case component(Int)
        /// The values in ascending order, for several percentiles.
        case sort(Rows)
        case percentile(Int)
    }

    let operation: Operation
    /// Earlier nodes.
    let operands: [Int]

    var reduction: Reduction? { if case .reduce(let reduction) = operation { reduction } else { nil } }

    /// The rows of its first operand that it makes one value of; nil where it reduces none.
    var reducedRows: Rows? { if case .sort(let rows) = operation { rows } else { reduction?.rows } }

    /// Whether one of its rows depends on other rows of its operand, without being a statistic.
    var isWindow: Bool { if case .along = operation { true } else { false } }

    var modelName: String? { if case .apply(let step) = operation { step.modelName } else { nil } }

    /// How many components it has; 0 for a plain value.
    var components: Int {
        guard let reduction else { return 0 }
        return reduction.statistic.givesBands ? operands.count : reduction.picked + reduction.picked.signum()
    }
}

/// A scene, a pass or a step of a task, as statistics see it.
struct SeriesRow: Sendable {
    /// Seconds since 1970; NaN where nobody knows.
    let time: Double
    /// Its place in plan order, from 1.
    let place: Int
    /// Percent.
    var cloudCover = 100.0
    var isInPeriod = true
    /// The scopes that look at it.
    var scopes: [Int] = []
    /// Is set if the row is a step.
    var step: TimeStep?

    /// Whether a bracket holds it; nil stands for the mosaic's period.
    func lies(in dates: DateRange?) -> Bool {
        dates.map { step?.lies(in: $0) ?? $0.contains(time) } ?? isInPeriod
    }

    func belongs(to period: ColumnPeriod) -> Bool { period.contains(step?.centre ?? time) }

    func isAmong(_ rows: GraphNode.Rows) -> Bool {
        switch rows {
        case .step, .all: true
        case .period: isInPeriod
        case .scope(let scope): scopes.contains(scope)
        }
    }

    /// Rows in an order have ascending keys.
    func key(in order: Statistic.Order) -> (Double, Int) {
        let known = time.isNaN ? 0 : time
        return switch order {
        case .time: (known, place)
        case .newest: (-known, -place)
        case .planned: (0, place)
        case .reversed: (0, -place)
        case .leastCloud: (cloudCover, place)
        }
    }
}

extension Array where Element: Equatable {
    /// The place of an element, which is added where it is missing.
    mutating func place(adding element: Element) -> Int {
        if let known = firstIndex(of: element) { return known }
        append(element)
        return count - 1
    }
}
