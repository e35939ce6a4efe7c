import Cluster
import Files
import Logging
import Synchronization
import Threads

/// Lets the threads of a node wait for the permits that the protocol grants (Permits.md).
final class NodePermits: PermitSource {
    private struct State {
        var lastTicket: UInt64 = 0
        /// The tickets that have no permit yet.
        var waiting: Set<UInt64> = []
        var isClosed = false
    }

    private let state = Monitor(State())
    private let limitedHosts: Mutex<Set<HostID>>
    private let ownLimits: [String: Int]
    private let loop: NodeLoop
    private let logger: Logger

    /// - Parameter ownLimits: the limits in this node's settings, by archive.
    init(_ ownLimits: [String: Int], loop: NodeLoop, logger: Logger) {
        self.ownLimits = ownLimits
        self.loop = loop
        self.logger = logger
        limitedHosts = Mutex(Set(ownLimits.keys.map(HostID.init(name:))))
    }

    func isLimited(_ host: String) -> Bool { limitedHosts.withLock { $0.contains(HostID(name: host)) } }

    func acquire(for host: String) -> UInt64? {
        let ticket = state.withLock { state in
            state.lastTicket += 1
            state.waiting.insert(state.lastTicket)
            return state.lastTicket
        }
        loop.post(.permit(.requested(ticket: ticket, HostID(name: host))))
        let isGranted = state.waitUnlessStopped { state -> Bool? in
            if state.isClosed { return false }
            return state.waiting.contains(ticket) ? nil : true
        }
        guard isGranted != true else { return ticket }
        state.withLock { _ = $0.waiting.remove(ticket) }
        release(ticket)
        return nil
    }

    func release(_ ticket: UInt64) { loop.post(.permit(.ended(ticket: ticket))) }

    /// Carries out an action on the protocol's thread.
    func perform(_ action: PermitAction) {
        switch action {
        case .start(let ticket): state.change { _ = $0.waiting.remove(ticket) }
        case .limitsChanged(let limits):
            limitedHosts.withLock { $0 = Set(limits.keys) }
            for (host, own) in ownLimits.sorted(by: { $0.key < $1.key }) {
                guard let lowest = limits[HostID(name: host)], lowest < own else { continue }
                logger.warning(
                    """
                    cluster_connections for \(host) is \(own) on this node, but \(lowest) on another, and \
                    the lowest value applies; set the same value on all nodes
                    """)
            }
        case .cutOff(let arbiter):
            logger.warning(
                """
                node \(arbiter), which enforces cluster_connections, does not answer. Until it does, this \
                node sends one request at a time, which may exceed the limit; check the network between \
                the two nodes
                """)
        case .send: break
        }
    }

    /// Refuses the waiting requests and all later ones, once the protocol's thread has stopped.
    func close() { state.change { $0.isClosed = true } }
}
