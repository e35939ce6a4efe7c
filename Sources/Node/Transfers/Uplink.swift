import Cluster
import Engine
import Foundation
import Logging
import Synchronization
import Transport

/// Whether this node's way out is full: a saturated owner of scenes gives no more tasks away
/// (Stealing.md, What a victim gives), for every thief would wait at the same bottleneck.
///
/// One slow peer says nothing of our own way out, and one that computes says nothing of the network at all:
/// what counts is that bytes for at least two peers wait, for the network and for nothing else.
struct UplinkLoad {
    /// How one bulk link stands: to whom, for how many seconds in all its bytes were the network's, and
    /// whether some wait for it now.
    struct Reading {
        let link: ObjectIdentifier
        let peer: NodeID
        let held: Double
        var isWaiting = true
    }

    private static let minPeers = 2
    /// Shares of the time that bytes waited: from the first on the way is full, below the second it is free.
    private static let (full, free) = (0.9, 0.5)

    private var before: [ObjectIdentifier: Double] = [:]
    private(set) var isFull = false

    /// All links as they stand `seconds` after the last look.
    mutating func looked(_ readings: [Reading], after seconds: Double) {
        var shares: [NodeID: Double] = [:]
        for reading in readings {
            let held = reading.held - (before[reading.link] ?? reading.held)
            guard reading.isWaiting else { continue }
            shares[reading.peer] = max(shares[reading.peer] ?? 0, held / max(seconds, 1e-3))
        }
        before = Dictionary(readings.map { ($0.link, $0.held) }) { $1 }
        let least = isFull ? Self.free : Self.full
        isFull = shares.values.count { $0 >= least } >= Self.minPeers
    }
}

/// Looks at the links over which this node sends bulk bytes, as long as there are any.
final class UplinkWatch: Sendable {
    /// Smaller answers, such as those about the node itself, do not fill a link.
    static let minBytes = 8 << 10
    private let pause: Duration
    private let logger: Logger
    private let tell: @Sendable (Bool) -> Void
    private let state = Mutex(State())

    private struct State {
        var links: [ObjectIdentifier: BulkLink] = [:]
        /// When each link last had bytes to send.
        var used: [ObjectIdentifier: ContinuousClock.Instant] = [:]
        var looking: Task<Void, Never>?
        var isOver = false
        var told = false
    }

    /// - Parameters:
    ///   - pause: between two looks.
    ///   - tell: takes the news that the way out is full, or is not any more.
    init(pause: Duration = .milliseconds(500), logger: Logger, tell: @escaping @Sendable (Bool) -> Void) {
        (self.pause, self.logger, self.tell) = (pause, logger, tell)
    }

    /// Whether the way out is full.
    var isFull: Bool { state.withLock { $0.told } }

    /// Watches a link until it has been idle for some seconds.
    func sends(over link: BulkLink) {
        state.withLock { state in
            guard !state.isOver else { return }
            state.links[ObjectIdentifier(link)] = link
            state.used[ObjectIdentifier(link)] = .now
            if state.looking == nil { state.looking = Task { await look() } }
        }
    }

    /// Looks no more; to be awaited before the links' own threads end.
    func shutDown() async {
        let last = state.withLock { state in
            (state.isOver, state.links) = (true, [:])
            return state.looking
        }
        last?.cancel()
        await last?.value
    }

    /// The link is gone.
    func ended(_ link: BulkLink) { state.withLock { $0.links[ObjectIdentifier(link)] = nil } }

    private func look() async {
        var load = UplinkLoad()
        var last = ContinuousClock.now
        while let standing = remaining() {
            var readings: [UplinkLoad.Reading] = []
            for (name, link) in standing {
                guard let now = await link.sending() else { continue }
                if now.isWaiting { state.withLock { $0.used[name] = .now } }
                readings.append(
                    UplinkLoad.Reading(
                        link: name, peer: link.peer.id, held: now.heldByNetwork, isWaiting: now.isWaiting))
            }
            let now = ContinuousClock.now
            load.looked(readings, after: (now - last).inSeconds)
            last = now
            note(load.isFull)
            do { try await Task.sleep(for: pause) } catch { return }
        }
        note(false)
    }

    /// The links that stand; nil when none does, and nobody looks any more.
    private func remaining() -> [ObjectIdentifier: BulkLink]? {
        state.withLock { state in
            let used = state.used.filter { .now - $0.value < pause * 4 }
            (state.used, state.links) = (used, state.links.filter { used[$0.key] != nil })
            if state.links.isEmpty { state.looking = nil }
            return state.links.isEmpty ? nil : state.links
        }
    }

    private func note(_ isFull: Bool) {
        let isNews = state.withLock { state in
            defer { state.told = isFull }
            return state.told != isFull
        }
        guard isNews else { return }
        logger.info(
            isFull
                ? "uplink saturated; queued tasks stay on this node"
                : "uplink free again")
        tell(isFull)
    }
}
