import Basics
import Cluster
import Foundation
package import Logging
import Synchronization
package import Threads
import Transport

/// Detects whether this node's uplink is saturated. A saturated provider of scenes lets no more tasks be
/// stolen, because they would all wait at the same bottleneck (Stealing.md, What a victim gives).
///
/// A single slow or busy peer proves nothing, so the uplink counts as saturated only if data for at least two
/// peers is waiting for the network alone.
struct UplinkLoad {
    /// A sample of one link: its peer, the total seconds for which the network has delayed its data, and
    /// whether data is waiting now.
    struct Reading {
        let link: ObjectIdentifier
        let peer: NodeID
        let held: Double
        var isWaiting = true
    }

    private static let minPeers = 2
    /// The fraction of time spent waiting at which saturation begins.
    private static let saturatedFraction = 0.9
    /// Saturation ends below this fraction.
    private static let freeFraction = 0.5

    private var previousDelays: [ObjectIdentifier: Double] = [:]
    private(set) var isFull = false

    /// Updates the state from samples of all links, taken `seconds` after the previous ones.
    mutating func update(_ readings: [Reading], after seconds: Double) {
        var waitFractions: [NodeID: Double] = [:]
        for reading in readings {
            let held = reading.held - (previousDelays[reading.link] ?? reading.held)
            guard reading.isWaiting else { continue }
            waitFractions[reading.peer] = max(waitFractions[reading.peer] ?? 0, held / max(seconds, 1e-3))
        }
        previousDelays = Dictionary(readings.map { ($0.link, $0.held) }) { $1 }
        let threshold = isFull ? Self.freeFraction : Self.saturatedFraction
        isFull = waitFractions.values.count { $0 >= threshold } >= Self.minPeers
    }
}

/// Samples the links on which this node sends bulk data, while there are any.
package final class UplinkWatch: Sendable {
    /// Smaller answers, such as those about the node itself, do not fill a link.
    static let minBytes = 8 << 10
    private let pause: Duration
    private let clock: NodeClock
    private let logger: Logger
    private let tell: @Sendable (Bool) -> Void
    private let state = Mutex(State())

    private struct State {
        var links: [ObjectIdentifier: BulkLink] = [:]
        /// When each link last had bytes to send.
        var used: [ObjectIdentifier: NodeClock.Instant] = [:]
        var sampler: Task<Void, Never>?
        var isOver = false
        var reportedFull = false
    }

    /// Samples at intervals of `pause`, and calls `tell` when saturation begins or ends.
    package init(
        pause: Duration = .milliseconds(500), clock: NodeClock, logger: Logger,
        tell: @escaping @Sendable (Bool) -> Void
    ) {
        self.pause = pause
        self.clock = clock
        self.logger = logger
        self.tell = tell
    }

    package var isFull: Bool { state.withLock { $0.reportedFull } }

    /// Watches a link until it has been idle for some seconds.
    func sends(over link: BulkLink) {
        state.withLock { state in
            guard !state.isOver else { return }
            state.links[ObjectIdentifier(link)] = link
            state.used[ObjectIdentifier(link)] = clock.now
            if state.sampler == nil { state.sampler = Task { await sample() } }
        }
    }

    /// Stops sampling. It must be awaited before the links' threads end.
    package func shutDown() async {
        let last = state.withLock { state in
            state.isOver = true
            state.links = [:]
            return state.sampler
        }
        last?.cancel()
        await last?.value
    }

    func ended(_ link: BulkLink) { state.withLock { $0.links[ObjectIdentifier(link)] = nil } }

    private func sample() async {
        var load = UplinkLoad()
        var last = clock.now
        while let active = remaining() {
            var readings: [UplinkLoad.Reading] = []
            for (name, link) in active {
                guard let sample = await link.sendStatistics() else { continue }
                if sample.isWaiting { state.withLock { $0.used[name] = clock.now } }
                readings.append(
                    UplinkLoad.Reading(
                        link: name, peer: link.peer.id, held: sample.networkLimitedSeconds,
                        isWaiting: sample.isWaiting))
            }
            let now = clock.now
            load.update(readings, after: (now - last).inSeconds)
            last = now
            note(load.isFull)
            do { try await clock.sleep(for: pause) } catch { return }
        }
        note(false)
    }

    /// Returns the active links, or nil if there are none, which ends the sampling.
    private func remaining() -> [ObjectIdentifier: BulkLink]? {
        state.withLock { state in
            let used = state.used.filter { clock.now - $0.value < pause * 4 }
            (state.used, state.links) = (used, state.links.filter { used[$0.key] != nil })
            if state.links.isEmpty { state.sampler = nil }
            return state.links.isEmpty ? nil : state.links
        }
    }

    private func note(_ isFull: Bool) {
        let hasChanged = state.withLock { exchange(&$0.reportedFull, with: isFull) != isFull }
        guard hasChanged else { return }
        logger.info(
            isFull
                ? "uplink saturated; queued tasks stay on this node"
                : "uplink free again")
        tell(isFull)
    }
}
