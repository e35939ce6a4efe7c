public import API
import Cluster
import Foundation
import Logging
import Synchronization
import Threads
import Wire

// What the node itself offers, and whether it stays.

extension ClusterNode {
    /// Whether the node has tried each seed, so that it answers for the cluster, and takes work.
    public var isReady: Bool { readiness.withLock({ $0 }) && !isLeaving.withLock { $0 } }

    /// Returns when this node's process is to end.
    public func departure() async -> Departure { await waiters.departure() }

    /// Tells the others whether this node answers requests of the data share.
    ///
    /// - Parameter state: how the database looks, where it does not.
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

    /// The protocol signs what this node is now.
    func noteDrain(_ isDraining: Bool) {
        guard isLeaving.withLock({ exchange(&$0, with: isDraining) }) != isDraining else { return }
        logger.notice(
            isDraining
                ? "draining: accepting no new work, moving duties and results to other nodes"
                : "the drain was called off; taking work again")
    }

    /// Does what a user of another node wants of this one. May block: never on an event loop.
    ///
    /// - Returns: the answer, JSON or an encoded set of tasks.
    /// - Throws: a sentence for the user.
    func obey(_ instruction: PeerInstruction, from peer: NodeID) throws -> [UInt8] {
        switch instruction {
        case .drain(let order):
            if order != .cancel { logger.notice("node \(peer) forwarded a request to remove this node") }
            try Self.wait { try await self.drains.obey(order) }
            return Array("{}".utf8)
        case .check(let job): return Array(try JSONEncoder().encode(scrubber.status(of: job)))
        case .made(let job): return madeLog.tasks(of: job).encoded
        case .render(let job, let plan, let task):
            return Array(try JSONEncoder().encode(recomputations.status(job, plan, task, from: peer)))
        }
    }

    /// The most bytes that are free on a node's disk; others are asked only if this one has too few. Blocks.
    func maxRoom(enough: Int) -> Int {
        let own = freeBytes
        guard own < enough else { return own }
        return max(own, (try? Self.wait { await self.cluster.maxRoom() }) ?? 0)
    }

    /// Waits for asynchronous work on a thread that may wait.
    static func wait<T: Sendable>(_ body: @escaping @Sendable () async throws -> T) throws -> T {
        let result = Awaited<T>()
        Task {
            do { result.give(.success(try await body())) } catch { result.give(.failure(error)) }
        }
        return try result.wait()
    }
}
