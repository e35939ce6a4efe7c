import Cluster
import Foundation
import Logging
import Mosaic
import NodeRuntime
import Synchronization
import Web

/// A node and its server from start to end.
struct NodeLife {
    let node: ClusterNode
    let server: WebServer
    let settings: NodeSettings
    let logger: Logger
    /// Is told the port of the server.
    var listening: @Sendable (Int) -> Void = { _ in }

    /// Starts both, waits for `stop` or for an end of their own, and takes leave.
    ///
    /// - Returns: whether it is to start again, as a new node.
    /// - Throws: a sentence: an address is in use, or this node was told to stop.
    func run(until stop: DispatchSemaphore) throws -> Bool {
        let ended = DispatchSemaphore(value: 0)
        let outcome = Outcome()
        Task {
            do { try await serve(until: stop, outcome) } catch { outcome.fail("\(error)") }
            let farewell = outcome.farewell
            logger.info("shutting down", metadata: farewell == .left ? ["for": "good"] : nil)
            await node.shutDown(farewell)
            ended.signal()
        }
        ended.wait()
        if let reason = outcome.failure { throw RuntimeError(reason) }
        return outcome.isRenewed
    }

    /// Returns when the node is to end.
    private func serve(until stop: DispatchSemaphore, _ outcome: Outcome) async throws {
        let port = try await node.start()
        logger.info(
            "node is listening",
            metadata: ["id": "\(node.id)", "port": "\(port)", "version": "\(ArbutusVersion.string)"])
        let serving = Task {
            try await server.run {
                logger.info("HTTP API on port \($0)")
                listening($0)
            }
        }
        let sharing = Task { if !settings.isGuest { await settings.share.serve(node, settings, logger) } }
        let idling = Task {
            guard let seconds = settings.leaveWhenIdle else { return }
            try await node.idle(for: .seconds(seconds))
            logger.notice("leaving: no work for \(Quantity.duration(seconds))")
            serving.cancel()
        }
        DispatchQueue(label: "arbutus stop").async {
            stop.wait()
            // Also for whoever waits in the next life.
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
        idling.cancel()
        sharing.cancel()
        await sharing.value
        if case .failure(let error) = end, !(error is CancellationError) {
            throw RuntimeError(
                "the HTTP API at \(settings.web) stopped: \(error); stop the program that uses this "
                    + "address, or choose another one with web.listen")
        }
    }

    /// How a node ended.
    private final class Outcome: Sendable {
        private let state = Mutex<(reason: String?, hasLeft: Bool, isRenewed: Bool)>((nil, false, false))

        func fail(_ reason: String) { state.withLock { $0.reason = reason } }
        func leave() { state.withLock { $0.hasLeft = true } }
        func renew() { state.withLock { $0.isRenewed = true } }
        var isRenewed: Bool { state.withLock { $0.isRenewed } }
        var failure: String? { state.withLock { $0.reason } }
        var farewell: Farewell { state.withLock { $0.hasLeft } ? .left : .restarting }
    }
}
