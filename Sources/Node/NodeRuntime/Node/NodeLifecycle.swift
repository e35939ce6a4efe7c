import Cluster
import Foundation
import Logging
import NodeDisk
import NodeState
import Synchronization
import Transport

/// Follows a node from its start to its exit: whether it is ready, is being drained, or has to stop.
final class NodeLifecycle: Sendable {
    /// Whether every seed has been tried.
    private let hasTriedSeeds = Mutex(false)
    private let isDraining = Mutex(false)
    private let storage: NodeStorage
    private let waiters: Waiters
    private let logger: Logger

    init(storage: NodeStorage, waiters: Waiters, logger: Logger) {
        self.storage = storage
        self.waiters = waiters
        self.logger = logger
    }

    /// Whether the node has tried to contact every seed node and is not being drained.
    var isReady: Bool { hasTriedSeeds.withLock { $0 } && !isLeaving }

    /// Whether the protocol has said that this node is being drained.
    var isLeaving: Bool { isDraining.withLock { $0 } }

    func noteReady() {
        hasTriedSeeds.withLock { $0 = true }
        logger.info("ready: tried every seed")
    }

    /// Records and logs the start or the cancellation of a drain.
    func noteDrain(_ isDraining: Bool) {
        guard self.isDraining.withLock({ exchange(&$0, with: isDraining) }) != isDraining else { return }
        logger.notice(
            isDraining
                ? "draining: accepting no new work, moving jobs and results to other nodes"
                : "the drain was cancelled; accepting work again")
    }

    /// Ends the process after a drain. `isWhole` is false if it was forced before everything was handed over.
    func noteDrained(isWhole: Bool) {
        if !isWhole {
            logger.warning("leaving by force; any data that only this node has is lost to the cluster")
        }
        logger.notice("drained; leaving the cluster")
        waiters.depart(.drained)
    }

    /// Handles the protocol's exit. A clone of another node discards its key, to restart as a new node.
    func handleExit(_ reason: ExitReason) {
        guard reason == .anotherMachineHasOurKey else {
            if reason != .farewellSaid { logger.error("stopping this node: \(reason.sentence)") }
            return waiters.exited(
                reason, departure: reason == .farewellSaid ? nil : .stopped(reason.sentence))
        }
        do {
            let aside = try storage.keyFile.setAside(storage.identity.id)
            logger.warning(
                """
                another machine uses this node's key and has run for longer: this node is a copy, such as a \
                cloned machine or a restored backup. It continues as a new node; the old key is now \(aside)
                """)
            waiters.exited(reason, departure: .renewed)
        } catch {
            logger.error("stopping this node: \(reason.sentence) (\(error))")
            waiters.exited(reason, departure: .stopped(reason.sentence))
        }
    }
}
