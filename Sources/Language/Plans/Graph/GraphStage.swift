import CKernels

/// The part of a graph between nodes whose values are known and nodes that are wanted, on some dates.
///
/// It takes a few pixels at a time through all its nodes, so that their values stay in the processor's cache.
/// Dates without a value change no bit of a result, and neither does the number of pixels.
public struct GraphStage: Sendable {
    /// A node whose values the caller has.
    public struct Source: Sendable {
        public let node: Int
        public let rows: Int
        /// The value of a row that was not made.
        public let empty: Float
        /// Its name, where it is a layer.
        public let layer: String?
    }

    /// Bytes of values that are at work at a time, about: the second cache of most processors.
    private static let cacheBytes = 256 << 10

    let graph: OutputGraph
    let series: [GraphNode.Axis: [SeriesRow]]
    public let sources: [Source]
    /// The nodes that it gives a plane for.
    public let targets: [Int]
    /// The nodes that it computes, in ascending order.
    let computed: [Int]
    /// For each of these that reduces: `OutputGraph.group`.
    let groups: [Int: (rows: [Int], source: Int)]
    /// Rows of each node of the graph; 0 for those that the stage does not need.
    let rows: [Int]

    /// - Parameter isGiven: whether the caller has a node's values; it has those of inputs and layers.
    init(
        _ graph: OutputGraph, on series: [GraphNode.Axis: [SeriesRow]], targets: [Int],
        isGiven: (Int) -> Bool = { _ in false }
    ) {
        var (sources, computed) = ([Source](), [Int]())
        var groups: [Int: (rows: [Int], source: Int)] = [:]
        var (rows, needed) = ([Int](repeating: 0, count: graph.nodes.count), Set(targets))
        for (number, node) in graph.nodes.enumerated().reversed() where needed.contains(number) {
            rows[number] = graph.axes[number] == .pixel ? 1 : series[graph.axes[number]]?.count ?? 0
            let isInput = if case .input = node.operation { true } else { false }
            let layer: String? = if case .apply(.layer(let name)) = node.operation { name } else { nil }
            if isInput || layer != nil || isGiven(number) {
                let empty = node.reduction?.statistic.empty ?? .nan
                sources.append(Source(node: number, rows: rows[number], empty: empty, layer: layer))
                continue
            }
            computed.append(number)
            guard node.reducedRows != nil else {
                needed.formUnion(node.operands)
                continue
            }
            let group = graph.group(of: number, among: series)
            needed.formUnion([group.source] + node.operands.dropFirst())
            groups[number] = group
            rows[number] = node.reduction == nil ? group.rows.count + 1 : max(1, node.components)
        }
        (self.graph, self.series) = (graph, series)
        (self.sources, self.targets) = (sources, targets)
        (self.computed, self.groups) = (computed.reversed(), groups)
        self.rows = rows
    }

    /// Pixels that are at work at a time. Rows lie an odd number of cache lines apart: at a power of two, the
    /// same pixel of all dates would compete for one place in the processor's caches.
    var lanes: Int {
        let unit = Int(ARB_TIME_LANES)
        // Each tree of a model has to be fetched anew for each group of pixels.
        let bytes =
            computed.contains { graph.nodes[$0].modelName != nil } ? 32 * Self.cacheBytes : Self.cacheBytes
        return unit * (min(32, bytes / (4 * unit * max(1, rows.reduce(0, +)))) | 1)
    }

    /// Its statistics, each with the number of its dates and operands.
    var statistics: [(statistic: Statistic, dates: Int, operands: Int)] {
        computed.compactMap { number in
            let node = graph.nodes[number]
            return node.reduction.map { ($0.statistic, groups[number]?.rows.count ?? 0, node.operands.count) }
        }
    }

    /// Working memory of the most demanding statistic.
    var scratchBytes: Int { statistics.map { $0.statistic.scratchBytes($0.dates, $0.operands) }.max() ?? 0 }

    /// Bytes that a thread holds while it computes.
    public var bytes: Int { rows.reduce(0, +) * (4 * lanes + 64) + scratchBytes }

    /// What a pixel costs, in steps of arithmetic, roughly.
    public var cost: Int {
        computed.reduce(sources.reduce(0) { $0 + $1.rows }) { sum, number in
            let (node, own) = (graph.nodes[number], rows[number])
            switch node.operation {
            case .reduce(let reduction):
                return sum + reduction.statistic.cost(groups[number]?.rows.count ?? 0, node.operands.count)
            case .sort: return sum + 8 * own
            case .along(let window, _, _): return sum + 4 * own * (4 + window.length)
            case .apply(.model(let name, _, _)):
                return sum + (siblings(of: number).first == number ? own * (graph.modelCosts[name] ?? 0) : 0)
            case .fill(.gauss): return sum + 32 * own
            case .apply(.power), .apply(.log), .apply(.log10), .apply(.exp): return sum + 100 * own
            case .input, .apply, .during, .within, .ifKnown, .fill, .component, .percentile: return sum + own
            }
        }
    }

    /// The nodes that take results of the same call of a model. The first computes all.
    func siblings(of number: Int) -> [Int] {
        let node = graph.nodes[number]
        return computed.filter {
            graph.nodes[$0].modelName == node.modelName && graph.nodes[$0].operands == node.operands
        }
    }

    /// The rows of a series that some statistic looks at, directly or through arithmetic.
    func wantedRows(of number: Int) -> Set<Int> {
        var (followers, wanted) = (Set([number]), Set<Int>())
        for (later, node) in graph.nodes.enumerated() where node.operands.contains(where: followers.contains)
        {
            if node.isWindow { return Set(0..<rows[number]) }
            if node.reducedRows == nil { followers.insert(later) }
            wanted.formUnion(groups[later]?.rows ?? [])
        }
        return wanted
    }
}
