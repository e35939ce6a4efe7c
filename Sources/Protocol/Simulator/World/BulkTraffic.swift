import Cluster

// Models the bandwidth of bulk transfers between simulated machines: scenes, task results and replicas.
// Control frames are not delayed, because bulk data has separate connections (LinksAndKeys.md).

/// The full-duplex bandwidth of a machine's network card.
public struct LinkCapacity: Equatable, Sendable {
    /// The upload rate in bytes per second.
    public var up: Double
    /// The download rate in bytes per second.
    public var down: Double

    public init(up: Double, down: Double) {
        self.up = up
        self.down = down
    }

    /// Returns a symmetric link of `rate` gigabits per second.
    public static func gigabits(_ rate: Double) -> LinkCapacity {
        LinkCapacity(up: rate * 125e6, down: rate * 125e6)
    }
}

/// The transfers in progress. Each link is divided evenly among its transfers, and a transfer gets the
/// smaller of its two shares, like TCP flows with equal round-trip times. Unlike max-min fairness, unused
/// shares are not redistributed, so the model errs on the slow side.
struct BulkTraffic {
    struct Transfer {
        let from: Int
        let to: Int
        let size: Int
        let began: Int64
        /// Identifies the two processes. The transfer fails if either ends.
        let generations: (Int, Int)
        var left: Double
        var rate = 0.0
        var updated: Int64
        /// Counts changes of the rate, so that completion events for an older rate are ignored.
        var version = 0
        /// Is called with whether the transfer succeeded.
        let done: (Bool) -> Void
    }

    /// Bytes that a machine moved for jobs, and its transfers, oldest first.
    struct Port {
        var sent = 0.0
        var received = 0.0
        var outgoing: [Int] = []
        var incoming: [Int] = []
        /// The totals at the last check for saturation.
        var sentBefore = 0.0
        var receivedBefore = 0.0
        var isSaturated = false
        /// The smoothed rate of transfers to this machine, or 0 before the first.
        var usualRate = 0.0
    }

    let capacity: LinkCapacity?
    var transfers: [Int: Transfer] = [:]
    var ports: [Port] = []
    private var lastID = 0
    /// Whether a check for saturated links is scheduled.
    var isWatched = false

    init(capacity: LinkCapacity?) { self.capacity = capacity }

    mutating func add(_ transfer: Transfer) -> Int {
        lastID += 1
        transfers[lastID] = transfer
        ports[transfer.from].outgoing.append(lastID)
        ports[transfer.to].incoming.append(lastID)
        return lastID
    }

    mutating func remove(_ id: Int) -> Transfer? {
        guard let transfer = transfers.removeValue(forKey: id) else { return nil }
        ports[transfer.from].outgoing.removeAll { $0 == id }
        ports[transfer.to].incoming.removeAll { $0 == id }
        return transfer
    }

    /// Accounts for the bytes transferred until now.
    mutating func updateProgress(_ id: Int, _ now: Int64) {
        guard var transfer = transfers[id] else { return }
        let flowed = min(transfer.left, transfer.rate * Double(now - transfer.updated) / 1e9)
        transfer.left -= flowed
        transfer.updated = now
        ports[transfer.from].sent += flowed
        ports[transfer.to].received += flowed
        transfers[id] = transfer
    }

    /// Redivides two machines' bandwidth, and returns the transfers whose rate changed with their end times.
    mutating func redivide(_ from: Int, _ to: Int, _ now: Int64) -> [(id: Int, version: Int, end: Int64)] {
        guard let capacity else { return [] }
        var changed: [(Int, Int, Int64)] = []
        let affected = ports[from].outgoing + ports[to].incoming.filter { transfers[$0]?.from != from }
        for id in affected {
            guard let transfer = transfers[id] else { continue }
            let rate = min(
                capacity.up / Double(ports[transfer.from].outgoing.count),
                capacity.down / Double(ports[transfer.to].incoming.count))
            guard rate != transfer.rate else { continue }
            updateProgress(id, now)
            guard var changedTransfer = transfers[id] else { continue }
            changedTransfer.rate = rate
            changedTransfer.version += 1
            transfers[id] = changedTransfer
            changed.append(
                (id, changedTransfer.version, now + Int64((changedTransfer.left / rate * 1e9).rounded(.up))))
        }
        return changed
    }
}
