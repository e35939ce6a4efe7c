import Cluster

// Bulk data between machines: inputs from the scenes' owner, blobs to the coordinator, copies to a keeper.
// Control frames do not wait behind it: bulk data has its own connections (LinksAndKeys.md).

/// What a machine's network card carries, each way at once.
public struct LinkCapacity: Equatable, Sendable {
    /// Bytes a second that it sends.
    public var up: Double
    /// Bytes a second that it receives.
    public var down: Double

    public init(up: Double, down: Double) { (self.up, self.down) = (up, down) }

    /// The same both ways, in gigabits a second.
    public static func gigabits(_ rate: Double) -> LinkCapacity {
        LinkCapacity(up: rate * 125e6, down: rate * 125e6)
    }
}

/// The transfers under way. Each end's link is shared evenly among its transfers, and a transfer gets the
/// smaller of its two shares: what TCP flows of equal round-trip times come to. (True max-min sharing would
/// hand out what a slower end leaves; so this errs on the slow side.)
struct BulkTraffic {
    struct Transfer {
        let from: Int
        let to: Int
        let size: Int
        let began: Int64
        /// Of the two processes: a transfer dies with either.
        let generations: (Int, Int)
        var left: Double
        var rate = 0.0
        var updated: Int64
        /// Counts changes of the rate; an older appointment is void.
        var version = 0
        /// Hears whether the bytes came.
        let done: (Bool) -> Void
    }

    /// Bytes that a machine moved for jobs, and its transfers, oldest first.
    struct Port {
        var sent = 0.0
        var received = 0.0
        var outgoing: [Int] = []
        var incoming: [Int] = []
        /// At the last look, for saturation.
        var sentBefore = 0.0
        var receivedBefore = 0.0
        var isSaturated = false
        /// What a transfer to this machine gets, smoothed; 0: none yet.
        var usualRate = 0.0
    }

    let capacity: LinkCapacity?
    var transfers: [Int: Transfer] = [:]
    var ports: [Port] = []
    private var last = 0
    var isWatched = false

    init(capacity: LinkCapacity?) { self.capacity = capacity }

    mutating func add(_ transfer: Transfer) -> Int {
        last += 1
        transfers[last] = transfer
        ports[transfer.from].outgoing.append(last)
        ports[transfer.to].incoming.append(last)
        return last
    }

    mutating func remove(_ id: Int) -> Transfer? {
        guard let transfer = transfers.removeValue(forKey: id) else { return nil }
        ports[transfer.from].outgoing.removeAll { $0 == id }
        ports[transfer.to].incoming.removeAll { $0 == id }
        return transfer
    }

    /// Books what has flowed until now.
    mutating func settle(_ id: Int, _ now: Int64) {
        guard var transfer = transfers[id] else { return }
        let flowed = min(transfer.left, transfer.rate * Double(now - transfer.updated) / 1e9)
        transfer.left -= flowed
        transfer.updated = now
        ports[transfer.from].sent += flowed
        ports[transfer.to].received += flowed
        transfers[id] = transfer
    }

    /// Shares two machines' links anew; the transfers whose rate changed, with their ends.
    mutating func share(_ from: Int, _ to: Int, _ now: Int64) -> [(id: Int, version: Int, end: Int64)] {
        guard let capacity else { return [] }
        var changed: [(Int, Int, Int64)] = []
        let concerned = ports[from].outgoing + ports[to].incoming.filter { transfers[$0]?.from != from }
        for id in concerned {
            guard let transfer = transfers[id] else { continue }
            let rate = min(
                capacity.up / Double(ports[transfer.from].outgoing.count),
                capacity.down / Double(ports[transfer.to].incoming.count))
            guard rate != transfer.rate else { continue }
            settle(id, now)
            guard var settled = transfers[id] else { continue }
            settled.rate = rate
            settled.version += 1
            transfers[id] = settled
            changed.append((id, settled.version, now + Int64((settled.left / rate * 1e9).rounded(.up))))
        }
        return changed
    }
}
