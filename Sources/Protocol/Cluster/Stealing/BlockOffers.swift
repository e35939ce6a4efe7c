/// Divides the first tasks of a run so that few source blocks are downloaded by two nodes. If that cannot be
/// done for all nodes, some get no tasks (Stealing.md, Shared blocks).
struct BlockOffers {
    /// The fraction of a job's bytes that up to `nodesPerAllowance` nodes may download again. It grows in
    /// proportion with further nodes.
    static let allowance = 0.16
    static let nodesPerAllowance = 8
    /// A job with fewer parts has a larger allowance, since every division would exceed the usual one.
    static let fewParts = 32
    static let allowanceWithFewParts = 0.4
    /// Groups are split only if that makes the job this many times faster.
    static let minSpeedUp = 1.5
    /// The fractions by which a node's cost may differ from its share so that a cut repeats fewer bytes. The
    /// larger one is tried before a node is left out.
    static let tolerances = [0.05, 0.25]

    /// A node, and the predicted cost that it would get if tasks shared nothing.
    private struct Share {
        let node: NodeID
        let cost: Double
    }

    private let shared: SharedBlocks
    /// The shares, beginning with the nodes that do the most work in a given time.
    private let shares: [Share]
    /// The tasks, group by group. A cut at a position separates the tasks before it from the others.
    private let order: [TaskID]
    /// The positions between two groups.
    private let borders: [Int]
    /// For each position, the cost of the tasks before it, and the bytes that a cut there repeats.
    private let costBefore: [Double]
    private let repeatedBytes: [Int]
    /// The bytes that all nodes together may download.
    private let maxBytes: Double

    /// Divides the tasks of `offers` again. Offers that depend on the nodes' disks stay as they are.
    static func regroup(_ offers: [Offers.Offer], of plan: JobPlan, slots: (NodeID) -> Int) -> [Offers.Offer]
    {
        guard let shared = plan.sharedBlocks, offers.count > 1,
            offers.allSatisfy({ plan.isLocal(to: $0.node) })
        else { return offers }
        let division = BlockOffers(offers, of: plan, shared, slots: slots)
        let whole = division.offers(cutAt: division.borders)
        let split = division.offers(cutAt: Array(division.order.indices.dropFirst()))
        func duration(_ offers: [Offers.Offer]) -> Double {
            zip(offers, division.shares).map { plan.cost($0.tasks) / $1.cost }.max() ?? 0
        }
        return duration(split) * minSpeedUp < duration(whole) ? split : whole
    }

    private init(_ offers: [Offers.Offer], of plan: JobPlan, _ shared: SharedBlocks, slots: (NodeID) -> Int) {
        self.shared = shared
        let shares = offers.map { Share(node: $0.node, cost: max(1e-9, plan.cost($0.tasks))) }
        let speeds = shares.map { $0.cost * Double(max(1, slots($0.node))) }
        self.shares = shares.indices.sorted { (speeds[$1], $0) < (speeds[$0], $1) }.map { shares[$0] }
        let open = offers.reduce(TaskSet()) { $0.union($1.tasks) }
        var order: [TaskID] = []
        var borders: [Int] = []
        for group in shared.groups {
            let tasks = group.tasks.filter(open.contains)
            if !tasks.isEmpty, !order.isEmpty { borders.append(order.count) }
            order += tasks
        }
        self.order = order
        self.borders = borders
        costBefore = order.reduce(into: [0.0]) { $0.append($0[$0.count - 1] + plan.cost($1)) }
        repeatedBytes = Self.repeatedBytes(of: shared, in: order)
        let scale = max(1, Double(offers.count) / Double(Self.nodesPerAllowance))
        let allowance = shared.parts.count < Self.fewParts ? Self.allowanceWithFewParts : Self.allowance
        maxBytes = Double(shared.bytes(of: open)) * (1 + allowance * scale)
    }

    private static func repeatedBytes(of shared: SharedBlocks, in order: [TaskID]) -> [Int] {
        let positions = Dictionary(uniqueKeysWithValues: zip(order, order.indices))
        var bytes = [Int](repeating: 0, count: order.count + 1)
        for part in shared.parts {
            let readers = part.tasks.tasks.compactMap { positions[$0] }
            guard let first = readers.min(), let last = readers.max() else { continue }
            bytes[first + 1] += part.bytes
            bytes[last + 1] -= part.bytes
        }
        for position in bytes.indices.dropFirst() { bytes[position] += bytes[position - 1] }
        return bytes
    }

    /// Returns offers for about as many nodes as the allowance permits, in the order of `shares`.
    private func offers(cutAt positions: [Int]) -> [Offers.Offer] {
        var count = min(shares.count, positions.count + 1)
        while count > 1 {
            for tolerance in Self.tolerances {
                let offers = offers(for: shares.prefix(count), cutAt: positions, tolerance: tolerance)
                let bytes = offers.reduce(0.0) { $0 + Double(shared.bytes(of: $1.tasks)) }
                if bytes <= maxBytes { return offers }
            }
            // Larger steps keep the search short in a cluster of hundreds of nodes.
            count -= max(1, count / 8)
        }
        return [Offers.Offer(node: shares[0].node, tasks: TaskSet(order))]
    }

    private func offers(for shares: ArraySlice<Share>, cutAt positions: [Int], tolerance: Double)
        -> [Offers.Offer]
    {
        var offers: [Offers.Offer] = []
        var later = positions[...]
        var start = 0
        for (number, share) in zip(shares.indices, shares) where start < order.count {
            let fraction = share.cost / shares[number...].reduce(0) { $0 + $1.cost }
            let cost = (costBefore[order.count] - costBefore[start]) * fraction
            later = later.drop { $0 <= start }
            let cut = bestCut(among: later, near: costBefore[start] + cost, within: cost * tolerance)
            let end = number == shares.endIndex - 1 ? order.count : cut ?? order.count
            offers.append(Offers.Offer(node: share.node, tasks: TaskSet(order[start..<end])))
            start = end
        }
        return offers
    }

    /// Returns the position within `reach` of the cost `goal` that repeats the fewest bytes, or else the
    /// nearest one.
    private func bestCut(among positions: ArraySlice<Int>, near goal: Double, within reach: Double) -> Int? {
        func rank(_ position: Int) -> (Int, Double) {
            let distance = abs(costBefore[position] - goal)
            return (distance <= reach ? repeatedBytes[position] : .max, distance)
        }
        let reached = positions.prefix { costBefore[$0] <= goal + reach }
        return positions.prefix(reached.count + 1).min { rank($0) < rank($1) }
    }
}
