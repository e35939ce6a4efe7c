import Cluster
import Foundation
import Logging
import Threads
import Wire

// What users of one node want of another.

extension ClusterNode {
    /// Does what a user of another node wants of this one. May block: never on an event loop.
    ///
    /// - Returns: the answer, JSON or an encoded set of tasks.
    /// - Throws: a sentence for the user.
    func obey(_ instruction: PeerInstruction, from peer: NodeID) throws -> [UInt8] {
        switch instruction {
        case .drain(let order):
            if order != .cancel { logger.notice("node \(peer) forwarded a request to remove this node") }
            try Self.wait { try await self.obey(order) }
            return Array("{}".utf8)
        case .made(let job): return madeLog.tasks(of: job).encoded
        case .render(let job, let plan, let task):
            return Array(try JSONEncoder().encode(recomputations.status(job, plan, task, from: peer)))
        }
    }

    /// Waits for asynchronous work on a thread that may wait.
    static func wait<T: Sendable>(_ body: @escaping @Sendable () async throws -> T) throws -> T {
        let result = Awaited<T>()
        Task {
            do { result.give(.success(try await body())) } catch { result.give(.failure(error)) }
        }
        return try result.wait()
    }

    /// Has another node do something.
    ///
    /// - Returns: its answer.
    /// - Throws: `BulkFailure`: it cannot be reached, or says why not.
    func instruct(_ node: NodeID, _ instruction: PeerInstruction) async throws -> Data {
        try await withCheckedThrowingContinuation { continuation in
            operations.async { [bulk] in
                continuation.resume(
                    with: Result {
                        Data(try bulk.bytes(.instruction(instruction), from: node, limit: 16 << 20))
                    })
            }
        }
    }
}
