import Basics
import Cluster
import Foundation
import Logging
import NodeRuntime
import NodeState
import Synchronization
import Web

/// Runs a cluster node and its web server from start-up to shutdown.
struct NodeRunner {
    let node: ClusterNode
    let server: WebServer
    let settings: NodeSettings
    let logger: Logger

    /// Starts the node and the server, waits until `stop` is signalled or either ends, and shuts them down.
    ///
    /// - Parameter onListening: receives the web server's port once it is listening.
    /// - Returns: whether the caller should start again with a new node identity.
    /// - Throws: `RuntimeError` if an address is in use, or the cluster told this node to stop.
    func run(until stop: DispatchSemaphore, onListening: @escaping @Sendable (Int) -> Void = { _ in }) throws
        -> Bool
    {
        let stopping = DispatchSemaphore(value: 0)
        let ended = DispatchSemaphore(value: 0)
        let outcome = Outcome()
        Task {
            do { try await serve(until: stop, outcome, onListening) } catch { outcome.fail("\(error)") }
            let departure = outcome.departure
            logger.info("shutting down", metadata: departure == .left ? ["for": "good"] : nil)
            stopping.signal()
            await node.shutDown(departure)
            ended.signal()
        }
        stopping.wait()
        // A write to a hung disk never returns, and the journal needs no clean end.
        if ended.wait(timeout: .now() + (node.hasHungDisk ? 5 : 60)) == .timedOut {
            logger.warning("stopping without waiting for a read or write that hangs")
        }
        if let reason = outcome.failure { throw RuntimeError(reason) }
        return outcome.needsNewIdentity
    }

    /// Serves until the node has to shut down.
    private func serve(
        until stop: DispatchSemaphore, _ outcome: Outcome, _ onListening: @escaping @Sendable (Int) -> Void
    ) async throws {
        let port = try await node.start()
        logger.info(
            "node is listening",
            metadata: ["id": "\(node.id)", "port": "\(port)", "version": "\(ArbutusVersion.string)"])
        let serving = Task {
            try await server.run {
                logger.info("HTTP API on port \($0)")
                onListening($0)
            }
        }
        let dataShare = Task {
            if !settings.isGuest { await settings.share.serve(node, named: settings.name, logger) }
        }
        let idleTimer = Task {
            guard let seconds = settings.leaveWhenIdle else { return }
            try await node.singleJob.idle(for: .seconds(seconds))
            logger.notice("leaving: no work for \(Quantity.duration(seconds))")
            serving.cancel()
        }
        DispatchQueue(label: "arbutus stop").async {
            stop.wait()
            // Signal again, because a restarted node waits on the same semaphore.
            stop.signal()
            serving.cancel()
        }
        Task {
            switch await node.departure() {
            case .drained: outcome.leave()
            case .stopped(let reason): outcome.fail(reason)
            case .renewed: outcome.renew()
            case .shutDown: return
            }
            serving.cancel()
        }
        let end = await serving.result
        idleTimer.cancel()
        dataShare.cancel()
        await dataShare.value
        if case .failure(let error) = end, !(error is CancellationError) {
            throw RuntimeError(
                "the HTTP API at \(settings.web) stopped: \(error); stop the program that uses this "
                    + "address, or choose another one with web.listen")
        }
    }

    /// How a node ended.
    private final class Outcome: Sendable {
        private let state = Mutex<(reason: String?, hasLeft: Bool, needsNewIdentity: Bool)>(
            (nil, false, false))

        func fail(_ reason: String) { state.withLock { $0.reason = reason } }
        func leave() { state.withLock { $0.hasLeft = true } }
        func renew() { state.withLock { $0.needsNewIdentity = true } }
        var needsNewIdentity: Bool { state.withLock { $0.needsNewIdentity } }
        var failure: String? { state.withLock { $0.reason } }
        var departure: Farewell { state.withLock { $0.hasLeft } ? .left : .restarting }
    }
}
