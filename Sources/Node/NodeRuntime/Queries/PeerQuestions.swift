public import API
public import Cluster
import Foundation
import Threads
import Transfers
import Wire

/// Sends queries to this node or its peers. It blocks on a thread pool, so that callers can use `await`.
public struct PeerQuestions: Sendable {
    let id: NodeID
    let peers: any PeerFiles
    let queryHandler: NodeQueryHandler
    let threads: TransferQueue
    let clock: NodeClock

    /// Returns a node's status report and the response time in seconds.
    ///
    /// - Throws: `BulkFailure` when it cannot be reached.
    public func facts(of node: NodeID) async throws -> (facts: NodeFacts, seconds: Double)? {
        let begin = clock.now
        guard let bytes = try await ask(.node, of: [node]) else { return nil }
        let took = (clock.now - begin) / .seconds(1)
        return (try JSONDecoder().decode(NodeFacts.self, from: Data(bytes)), took)
    }

    /// Queries the nodes in order, and returns the first answer.
    ///
    /// - Throws: the last failure, if no node has an answer and at least one request failed.
    func ask(_ question: PeerQuestion, of nodes: [NodeID]) async throws -> [UInt8]? {
        var order: [NodeID] = []
        for node in nodes where !order.contains(node) { order.append(node) }
        return try await blocking { [order] in
            var failure: (any Error)?
            for node in order {
                do {
                    if node == id {
                        if let bytes = try queryHandler.answer(question) { return bytes }
                    } else {
                        return try peers.bytes(
                            .question(question), from: node, limit: Self.answerLimit)
                    }
                } catch BulkFailure.absent {
                    continue
                } catch let refusal as BulkFailure {
                    failure = refusal
                }
            }
            if let failure { throw failure }
            return nil
        }
    }

    /// The size limit of an answer, which suffices for the states of a million tasks.
    private static let answerLimit = 256 << 20

    /// Runs blocking work on the thread pool.
    package func blocking<T: Sendable>(_ work: @escaping @Sendable () throws -> T) async throws -> T {
        try await withCheckedThrowingContinuation { continuation in
            threads.add { continuation.resume(with: Result(catching: work)) }
        }
    }
}

extension Result where Failure == any Error {
    /// The outcome of an asynchronous call.
    static func of(_ work: () async throws -> Success) async -> Result {
        do { return .success(try await work()) } catch { return .failure(error) }
    }
}
