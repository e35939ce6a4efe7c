public import API
import Cluster
import Foundation
import Logging
public import NodeState
import Synchronization
import Threads
import Wire

/// Handles a node's readiness, advertised endpoints and draining, and the commands that peers forward.
extension ClusterNode {
    /// Whether the node has tried to contact every seed node and is not being drained.
    public var isReady: Bool { readiness.withLock({ $0 }) && !isLeaving.withLock { $0 } }

    /// Waits until the node's process should exit, and returns the reason.
    public func departure() async -> Departure { await waiters.departure() }

    /// Tells other nodes whether this node answers requests of the data share.
    ///
    /// - Parameter state: the state of the share's database, if the node is not serving it.
    public func serveShare(_ isServing: Bool, _ state: ShareState? = nil) {
        endpoints.share.withLock { $0 = isServing }
        endpoints.shareState.withLock { $0 = state }
    }

    /// Tells the others where this node's web API listens.
    public func serveWeb(at host: String, port: Int, isEncrypted: Bool = false) {
        endpoints.web.withLock { ($0.listener, $0.isEncrypted) = ((host, port), isEncrypted) }
    }

    /// When the TLS certificate of the HTTP API expires, in seconds since 1970.
    public var certificateExpiry: Int? {
        get { endpoints.certificateExpiry.withLock { $0 } }
        set { endpoints.certificateExpiry.withLock { $0 = newValue } }
    }

    /// Records and logs the start or the cancellation of a drain.
    func noteDrain(_ isDraining: Bool) {
        guard isLeaving.withLock({ exchange(&$0, with: isDraining) }) != isDraining else { return }
        logger.notice(
            isDraining
                ? "draining: accepting no new work, moving jobs and results to other nodes"
                : "the drain was cancelled; accepting work again")
    }

    /// Executes a user's command that a peer has forwarded. It may block, so keep it off event loops.
    ///
    /// - Returns: the answer, JSON or an encoded set of tasks.
    /// - Throws: an error for the user.
    func execute(_ instruction: PeerInstruction, from peer: NodeID) throws -> [UInt8] {
        switch instruction {
        case .drain(let order):
            if order != .cancel { logger.notice("node \(peer) forwarded a request to remove this node") }
            try Self.wait { try await self.drains.execute(order) }
            return Array("{}".utf8)
        case .check(let job): return Array(try JSONEncoder().encode(scrubber.status(of: job)))
        case .made(let job): return computedTasks.tasks(of: job).encoded
        case .render(let job, let plan, let task):
            return Array(try JSONEncoder().encode(recomputations.status(job, plan, task, from: peer)))
        }
    }

    /// Returns the largest free space of any node. It blocks to ask peers only if this node has too little.
    func maxFreeBytes(enough: Int) -> Int {
        let localBytes = freeBytes
        guard localBytes < enough else { return localBytes }
        return max(localBytes, (try? Self.wait { await self.cluster.maxFreeBytes() }) ?? 0)
    }

    /// Blocks the calling thread until asynchronous work has finished.
    static func wait<T: Sendable>(_ body: @escaping @Sendable () async throws -> T) throws -> T {
        let result = BlockingFuture<T>()
        Task {
            do { result.resolve(.success(try await body())) } catch { result.resolve(.failure(error)) }
        }
        return try result.wait()
    }
}
