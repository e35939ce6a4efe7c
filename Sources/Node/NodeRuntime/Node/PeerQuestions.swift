public import API
public import Cluster
import Foundation
import Threads
import Wire

/// Asks this node and others, and runs what waits for them.
public struct PeerQuestions: Sendable {
    let id: NodeID
    let peers: any PeerFiles
    let answers: NodeAnswers
    let threads: TransferQueue

    /// What a node says of itself, and how long the answer took in seconds.
    ///
    /// - Throws: `BulkFailure` when it cannot be reached.
    public func facts(of node: NodeID) async throws -> (facts: NodeFacts, seconds: Double)? {
        let clock = ContinuousClock()
        let begin = clock.now
        guard let bytes = try await ask(.node, of: [node]) else { return nil }
        let took = (clock.now - begin) / .seconds(1)
        return (try JSONDecoder().decode(NodeFacts.self, from: Data(bytes)), took)
    }

    /// The answer of the first of `nodes` that has one.
    ///
    /// - Throws: the last failure, when none has and one could not be asked.
    func ask(_ question: PeerQuestion, of nodes: [NodeID]) async throws -> [UInt8]? {
        var order: [NodeID] = []
        for node in nodes where !order.contains(node) { order.append(node) }
        return try await blocking { [order] in
            var failure: (any Error)?
            for node in order {
                do {
                    if node == id {
                        if let bytes = try answers.answer(question) { return bytes }
                    } else {
                        return try peers.bytes(
                            .question(question), from: node, limit: Self.answerLimit)
                    }
                } catch BulkFailure.absent {
                    continue
                } catch let refusal as BulkFailure {
                    failure = refusal
                } catch {
                    throw error
                }
            }
            if let failure { throw failure }
            return nil
        }
    }

    /// Bytes of an answer at most: the states of a million tasks.
    private static let answerLimit = 256 << 20

    /// Runs what may block on a thread that may.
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
