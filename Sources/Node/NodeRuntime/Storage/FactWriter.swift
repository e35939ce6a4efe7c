import Cluster
import Foundation
import Logging
import Threads

/// Writes the facts of the membership protocol to the journal, in order, and confirms them to the protocol.
struct FactWriter: Sendable {
    let storage: NodeStorage
    let loop: NodeLoop
    let logger: Logger
    private let queue = WorkQueue("membership writes")

    /// Starts to write a fact. A ticket of 0 asks for no confirmation.
    func persist(_ fact: DurableFact, ticket: UInt64) { queue.async { write(fact, ticket) } }

    /// Returns when the facts so far are written.
    func flush() { queue.sync {} }

    private func write(_ fact: DurableFact, _ ticket: UInt64) {
        do {
            try storage.journal.write(fact)
            let lastEpoch = storage.persisted.epoch
            if case .epoch(let epoch) = fact, epoch > lastEpoch + 1 {
                logger.warning(
                    """
                    other nodes know of \(epoch - 1) starts of this node, but its disk records only \
                    \(lastEpoch), probably because a snapshot was restored; continuing as start \(epoch)
                    """)
            }
            if ticket != 0 { loop.post(.persisted(ticket)) }
        } catch {
            logger.error("\(error)")
            if ticket != 0 { loop.post(.persistFailed(ticket)) }
        }
    }
}
