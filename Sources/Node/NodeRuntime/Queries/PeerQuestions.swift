public import API
public import Cluster
import Foundation
import Threads
import Transfers
import Wire

/// Sends queries to this node or its peers, for callers that use `await`.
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
        return try await ask(.node, of: [node]).map { ($0, (clock.now - begin) / .seconds(1)) }
    }

    /// Queries the nodes in order, and returns the first answer.
    ///
    /// - Throws: the last failure, if no node has an answer and at least one request failed.
    func ask<Answer: Decodable & Sendable>(_ question: PeerQuestion, of nodes: [NodeID]) async throws
        -> Answer?
    {
        try await ask(question, of: nodes) { try PeerJSON.decode(Answer.self, from: $0) }
    }

    /// Does the same for an answer that is not JSON.
    func ask<Answer: Sendable>(
        _ question: PeerQuestion, of nodes: [NodeID], decode: @escaping @Sendable ([UInt8]) throws -> Answer
    ) async throws -> Answer? {
        let call = PeerCall(.question(question), limit: Self.answerLimit, decode: decode)
        var (asked, failure) = (Set<NodeID>(), BulkFailure?.none)
        for node in nodes where asked.insert(node).inserted {
            do {
                guard node == id else { return try await peers.answer(to: call, from: node) }
                if let bytes = try await blocking({ try queryHandler.answer(question) }) {
                    return try decode(bytes)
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
