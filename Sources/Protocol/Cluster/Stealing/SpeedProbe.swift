/// Measures each node with one cheap task per slot, while its range of tasks is reserved for it. Otherwise a
/// node that is ten times slower would start on its costliest task and delay the whole job (Stealing.md, The
/// first tasks).
public struct SpeedProbe: Equatable, Sendable {
    /// How long a range is reserved for its node.
    static let reservationTime = Span.seconds(2)
    /// A job with fewer tasks per slot is assigned at once, since measuring costs more than it saves.
    static let minTasksPerSlot = 16
    /// A node is slow if its tasks take this many times the median.
    static let slowFactor = 2.5

    private var reserved: [NodeID: TaskSet] = [:]
    private var allReserved = TaskSet()
    private var until = Instant.never

    init() {}

    /// Assigns one cheap task per slot and reserves the rest. Returns nothing if the job is too small, or
    /// if it is dealt in groups of tasks that share blocks, which a probe would split.
    mutating func assignProbeTasks(
        _ open: TaskSet, of plan: JobPlan, among nodes: [(id: NodeID, slots: Int)], now: Instant
    ) -> [Offers.Offer] {
        let slots = nodes.reduce(0) { $0 + max(1, $1.slots) }
        guard nodes.count > 1, open.count >= slots * Self.minTasksPerSlot,
            plan.sharedBlocks?.groups.count ?? 0 < nodes.count
        else {
            return []
        }
        // Tasks from the lower quartile on are cheap, but not dominated by their start-up time.
        let byCost = open.tasks.sorted { (plan.cost($0), $0) < (plan.cost($1), $1) }
        let (quarter, half) = (byCost.count / 4, byCost.count / 2)
        // Costs are differences of sums: equal ones may differ in the last bits.
        let cheap = plan.cost(byCost[quarter]) * 0.999...plan.cost(byCost[half]) * 1.001
        let sizes = Dictionary(uniqueKeysWithValues: nodes.map { ($0.id, $0.slots) })
        let ranges = Offers.split(open, of: plan, among: nodes.map(\.id)) { sizes[$0] ?? 1 }
        reserved = Dictionary(uniqueKeysWithValues: ranges.map { ($0.node, $0.tasks) })
        allReserved = open
        var others = byCost[quarter...]
        var offers: [Offers.Offer] = []
        for (node, slots) in nodes where reserved[node] != nil {
            // Tasks from the node's own range are preferred, because neighbours share source blocks.
            var probe = TaskSet()
            for task in reserved[node]?.tasks ?? [] where probe.count < max(1, slots) {
                if cheap.contains(plan.cost(task)), allReserved.contains(task) { probe.insert(task) }
            }
            while probe.count < max(1, slots), let next = others.popFirst() {
                if allReserved.contains(next) { probe.insert(next) }
            }
            allReserved.subtract(probe)
            offers.append(Offers.Offer(node: node, tasks: probe))
        }
        reserved = reserved.mapValues { $0.intersection(allReserved) }
        until = now + Self.reservationTime
        return offers
    }

    /// Removes and returns the range that is reserved for a node.
    mutating func claim(by node: NodeID) -> TaskSet {
        guard let range = reserved.removeValue(forKey: node) else { return TaskSet() }
        allReserved.subtract(range)
        return range
    }

    /// Releases the ranges that slow or dead nodes did not claim in time.
    mutating func expired(now: Instant) -> TaskSet {
        guard until <= now else { return TaskSet() }
        defer { self = SpeedProbe() }
        return allReserved
    }

    /// The tasks that are reserved for any node.
    var keptTasks: TaskSet { allReserved }

    /// The time at which `expired` must next be called.
    var nextDeadline: Instant? { allReserved.isEmpty ? nil : until }
}

/// Tracks the median speed of a job's nodes, from their requests for work and their heartbeats.
struct MedianSpeed: Equatable, Sendable {
    /// The median is cached for this long, because it is costly with a thousand nodes.
    private static let freshFor = Span.milliseconds(250)
    private var rates: [NodeID: Double] = [:]
    private var median = 0.0
    private var computedAt: Instant?

    /// Records a node's measured seconds per unit of cost.
    mutating func note(_ node: NodeID, _ secondsPerCost: Double) {
        if secondsPerCost > 0, secondsPerCost.isFinite { rates[node] = secondsPerCost }
    }

    /// Forgets all other nodes, since the speeds of dead nodes must not decide which nodes are slow.
    mutating func keep(where isKept: (NodeID) -> Bool) {
        let count = rates.count
        rates = rates.filter { isKept($0.key) }
        if rates.count != count { computedAt = nil }
    }

    /// Returns the median of the nodes' measurements, or 0 if there are none.
    mutating func secondsPerCost(now: Instant) -> Double {
        if let computedAt, median > 0, now - computedAt < Self.freshFor { return median }
        let known = rates.values.sorted()
        median = known.isEmpty ? 0 : known[known.count / 2]
        computedAt = now
        return median
    }

    /// Returns whether this speed is slow compared with the median.
    mutating func isSlow(_ secondsPerCost: Double, now: Instant) -> Bool {
        let usual = self.secondsPerCost(now: now)
        return usual > 0 && secondsPerCost > usual * SpeedProbe.slowFactor
    }

    /// Returns whether a node has a measured speed that is not slow.
    mutating func isFast(_ node: NodeID, now: Instant) -> Bool {
        rates[node].map { !isSlow($0, now: now) } ?? false
    }
}
