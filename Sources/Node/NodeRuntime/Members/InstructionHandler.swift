import Cluster
import Foundation
import Logging
import NodeWork
import Threads
import Wire

/// Executes the commands of users that other nodes forward to this one.
struct InstructionHandler: Sendable {
    let drains: NodeDrains
    let scrubber: Scrubber
    let computedTasks: ComputedTaskLog
    let recomputations: Recomputations
    let logger: Logger

    /// Executes a user's command that a peer has forwarded. It may block, so keep it off event loops.
    ///
    /// - Returns: the answer, JSON or an encoded set of tasks.
    /// - Throws: an error for the user.
    func execute(_ instruction: PeerInstruction, from peer: NodeID) throws -> [UInt8] {
        switch instruction {
        case .drain(let order):
            if order != .cancel { logger.notice("node \(peer) forwarded a request to remove this node") }
            try BlockingFuture.run { [drains] in try await drains.execute(order) }
            return Array("{}".utf8)
        case .check(let job): return Array(try JSONEncoder().encode(scrubber.status(of: job)))
        case .made(let job): return computedTasks.tasks(of: job).encoded
        case .render(let job, let plan, let task):
            return Array(try JSONEncoder().encode(recomputations.status(job, plan, task, from: peer)))
        }
    }
}
