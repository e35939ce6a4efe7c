import CKernels
import Requests

/// A part of a task's dataflow graph (`OutputGraph`) that computes target nodes from source nodes. Each node
/// has one row of values per date, or a single row.
///
/// It takes a few pixels at a time through all its nodes, so that their values stay in the processor's cache.
/// Dates without a value change no bit of a result, and neither does the number of pixels.
public struct Subgraph: Sendable {
    /// A node whose values the caller supplies.
    public struct Source: Sendable {
        public let node: Int
        public let rows: Int
        /// The value that fills a missing row.
        public let empty: Float
        /// The layer's name, if the node reads a static raster layer.
        public let auxiliaryLayer: String?
    }

    /// The approximate size of the working set, which fits the L2 cache of most processors.
    private static let cacheBytes = 256 << 10

    let graph: OutputGraph
    /// The dates along each time axis: scenes, satellite passes or resampling periods.
    let series: [GraphNode.Axis: [SeriesRow]]
    public let sources: [Source]
    /// The nodes whose values the subgraph returns.
    public let targets: [Int]
    /// The nodes that it computes, in ascending order.
    let computed: [Int]
    /// The input rows and the input node of each reducing node.
    let groups: [Int: (rows: [Int], source: Int)]
    /// Rows of each node of the graph; 0 for those that the subgraph does not need.
    let rows: [Int]

    /// - Parameter isGiven: whether the caller supplies a node's values, as it does for inputs and layers.
    init(
        _ graph: OutputGraph, on series: [GraphNode.Axis: [SeriesRow]], targets: [Int],
        isGiven: (Int) -> Bool = { _ in false }
    ) {
        var (sources, computed) = ([Source](), [Int]())
        var groups: [Int: (rows: [Int], source: Int)] = [:]
        var rows = [Int](repeating: 0, count: graph.nodes.count)
        var needed = Set(targets)
        for (number, node) in graph.nodes.enumerated().reversed() where needed.contains(number) {
            rows[number] = graph.axes[number] == .pixel ? 1 : series[graph.axes[number]]?.count ?? 0
            let isInput = if case .read = node.operation { true } else { false }
            let auxiliaryLayer: String? =
                if case .apply(.layer(let name)) = node.operation { name } else { nil }
            if isInput || auxiliaryLayer != nil || isGiven(number) {
                let empty = node.statistic?.empty ?? .nan
                sources.append(
                    Source(node: number, rows: rows[number], empty: empty, auxiliaryLayer: auxiliaryLayer))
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
            rows[number] = node.statistic == nil ? group.rows.count + 1 : max(1, node.components)
        }
        self.graph = graph
        self.series = series
        self.sources = sources
        self.targets = targets
        self.computed = computed.reversed()
        self.groups = groups
        self.rows = rows
    }

    /// The number of pixels per batch: an odd multiple of 16 floats, which are one cache line. With rows a
    /// power of two apart, the same pixel of all dates would compete for one cache set.
    var lanes: Int {
        let lineFloats = Int(ARB_TIME_LANES)
        // A model's trees are fetched anew for each batch, so subgraphs with models take larger batches.
        let bytes =
            computed.contains { graph.nodes[$0].modelName != nil } ? 32 * Self.cacheBytes : Self.cacheBytes
        let linesPerRow = min(32, bytes / (4 * lineFloats * max(1, rows.reduce(0, +))))
        return lineFloats * (linesPerRow | 1)
    }

    /// The subgraph's statistics, each with its number of dates and operands.
    var statistics: [(statistic: Statistic, dates: Int, operands: Int)] {
        computed.compactMap { number in
            let node = graph.nodes[number]
            return node.statistic.map { ($0, groups[number]?.rows.count ?? 0, node.operands.count) }
        }
    }

    /// Working memory of the most demanding statistic.
    var scratchBytes: Int { statistics.map { $0.statistic.scratchBytes($0.dates, $0.operands) }.max() ?? 0 }

    /// Bytes that a thread holds while it computes.
    public var bytes: Int { rows.reduce(0, +) * (4 * lanes + 64) + scratchBytes }

    /// The approximate number of arithmetic operations per pixel.
    public var cost: Int {
        computed.reduce(sources.reduce(0) { $0 + $1.rows }) { sum, number in
            let node = graph.nodes[number]
            let rowCount = rows[number]
            switch node.operation {
            case .reduce(let rule, _):
                return sum + rule.statistic.cost(groups[number]?.rows.count ?? 0, node.operands.count)
            case .sort: return sum + 8 * rowCount
            case .along(let window, _): return sum + 4 * rowCount * (4 + window.length)
            case .apply(.model(let name, _, _)):
                return sum
                    + (siblings(of: number).first == number ? rowCount * (graph.modelCosts[name] ?? 0) : 0)
            case .fill(.gauss): return sum + 32 * rowCount
            case .apply(.power), .apply(.log), .apply(.log10), .apply(.exp): return sum + 100 * rowCount
            case .input, .read, .apply, .during, .within, .ifKnown, .fill, .component, .percentile:
                return sum + rowCount
            }
        }
    }

    /// Returns the nodes that share one model call. The first of them computes all the results.
    func siblings(of number: Int) -> [Int] {
        let node = graph.nodes[number]
        return computed.filter {
            graph.nodes[$0].modelName == node.modelName && graph.nodes[$0].operands == node.operands
        }
    }

    /// Returns the rows of a node's series that some statistic uses, directly or through arithmetic.
    func wantedRows(of number: Int) -> Set<Int> {
        var dependents = Set([number])
        var wanted = Set<Int>()
        for (later, node) in graph.nodes.enumerated() where node.operands.contains(where: dependents.contains)
        {
            if node.isWindow { return Set(0..<rows[number]) }
            if node.reducedRows == nil { dependents.insert(later) }
            wanted.formUnion(groups[later]?.rows ?? [])
        }
        return wanted
    }
}
