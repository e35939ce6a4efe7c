/// The speeds of a coordinator's links to the other nodes. Only the rates of slow links are kept, because the
/// cost rule assumes a local network for the others (Networks.md, Slow links).
public struct LinkRates: Equatable, Sendable {
    /// A link below this many bytes per second is slow. A local network of 100 Mb/s is faster.
    public static let fastEnough = 8e6
    /// A link above this many bytes per second is faster than Gigabit Ethernet.
    static let aboveGigabit = 150e6
    /// A fast link is measured again after this time.
    static let fastFor = Span.seconds(300)
    /// A slow link is measured again sooner, because other traffic may have spoilt the measurement.
    static let slowFor = Span.seconds(30)

    /// The measurements of the slow links. The rate is 0 until the first one has ended.
    private(set) var slow: [NodeID: LinkMeasure] = [:]
    private var expiry: [NodeID: Instant] = [:]
    private var nodesAboveGigabit: Set<NodeID> = []

    /// Whether large transfers wait for the network rather than for processors, on most links that are not
    /// slow. It is false on one machine, where no link is measured.
    var limitTransfers: Bool { 2 * nodesAboveGigabit.count < expiry.count - slow.count }

    /// Returns whether the link to a node is due to be measured, and records that it is. It counts as slow
    /// until its first measurement has ended.
    mutating func beginMeasuring(_ node: NodeID, now: Instant) -> Bool {
        guard expiry[node] ?? now <= now else { return false }
        if expiry[node] == nil { slow[node] = LinkMeasure(roundTrip: .zero, bytesPerSecond: 0) }
        expiry[node] = now + Self.fastFor
        return true
    }

    /// Records a measurement. If it has failed, the link counts as it did before the first one.
    mutating func measured(_ node: NodeID, _ link: LinkMeasure?, now: Instant) {
        guard expiry[node] != nil else { return }
        if let link {
            slow[node] = link.bytesPerSecond < Self.fastEnough ? link : nil
            nodesAboveGigabit.remove(node)
            if link.bytesPerSecond > Self.aboveGigabit { nodesAboveGigabit.insert(node) }
        } else if slow[node]?.bytesPerSecond == 0 {
            slow[node] = nil
        }
        expiry[node] = now + (link == nil || slow[node] != nil ? Self.slowFor : Self.fastFor)
    }

    /// Orders links by preference: 0 if measured to be fast or to a neighbour, 2 if slow, and 1 otherwise.
    func rank(of node: NodeID, neighbours: [NodeID]) -> Int {
        neighbours.contains(node) ? 0 : slow[node] != nil ? 2 : expiry[node] == nil ? 1 : 0
    }

    /// Forgets the other nodes, such as those that have restarted.
    mutating func keep(where isKept: (NodeID) -> Bool) {
        expiry = expiry.filter { isKept($0.key) }
        slow = slow.filter { expiry[$0.key] != nil }
        nodesAboveGigabit.formIntersection(expiry.keys)
    }
}
