package import Cluster
package import Threads
package import Transport

/// Explains why a node has no peers, although it knows the addresses of some.
public struct IsolationReason: Equatable, Sendable {
    /// A message for the operator that describes the problem and its remedy.
    public let reason: String
    /// Whether other nodes persistently reject this node's cluster key, or are too old to work with it. The
    /// cluster then runs without this node, and users should be sent to the others.
    public let isShutOut: Bool

    /// The reason to give when all former peers have stopped responding.
    package static let silence = IsolationReason(
        reason: "This node is alone: no other node answers. Start them again.", isShutOut: false)

    /// The reason to give when all peers that answer are refused because of their release.
    package static let outdatedPeers = IsolationReason(
        reason: "This node is not in the cluster: the other nodes run a release older than "
            + "\(Release.oldestAllowed.name). Upgrade Arbutus on their machines.", isShutOut: true)
}

/// Records failed connection attempts by address, to explain why a node is isolated.
package final class MissedDials: Sendable {
    private struct Miss {
        var failure: FailedDial
        /// The time of the first of these consecutive failures.
        var since: NodeClock.Instant
    }

    /// Short-lived nodes keep bringing new addresses.
    private let misses = SharedCache<Address, Miss>(limit: 4096)

    /// While keys are changed, a node may be refused for a moment.
    static let timeout = Duration.seconds(10)
    private static let maxNamed = 3

    package init() {}

    package func failed(_ address: Address, _ failure: FailedDial, at now: NodeClock.Instant) {
        misses.withLock { misses in
            switch failure {
            case .closing, .crossed: return
            case .handshake(.ourselves): misses[address] = nil
            default:
                let isSame = misses[address]?.failure == failure
                misses[address] = Miss(failure: failure, since: isSame ? misses[address]?.since ?? now : now)
            }
        }
    }

    package func reached(_ address: Address) { misses[address] = nil }

    /// Explains the failures to reach `sought`, the current dial targets, or returns nil if there are none.
    package func isolationReason(seeking sought: [DialTarget], at now: NodeClock.Instant)
        -> IsolationReason?
    {
        // A member that has died before it learned its address has none.
        let addresses = Set(sought.map(\.address)).filter { !$0.text.isEmpty }
        let missed = addresses.compactMap { address in misses[address].map { (key: address, value: $0) } }
            .sorted { $0.key.text < $1.key.text }
        guard !missed.isEmpty else { return nil }
        for refusal in [FailedDial.rejected, .handshake(.noCommonKey)] {
            // A key mismatch counts only for seeds, because another cluster may reuse a dead member's
            // address.
            let refusals = missed.filter {
                $0.value.failure == refusal && (refusal == .rejected || sought.contains(.seed($0.key)))
            }
            guard !refusals.isEmpty else { continue }
            return IsolationReason(
                reason: "This node is not in the cluster: "
                    + Self.explain(refusal, by: Self.list(refusals.map(\.key.text))),
                isShutOut: refusals.contains { now - $0.value.since >= Self.timeout })
        }
        let attempts = missed.map { address, miss in
            let isStranger = miss.failure == .handshake(.noCommonKey)
            return "\(address) (\(isStranger ? "a node with another cluster key" : "\(miss.failure)"))"
        }
        return IsolationReason(
            reason:
                "This node is alone: it found no other node at \(Self.list(attempts)). It keeps trying; "
                + "start a node there, or correct cluster.seeds.",
            isShutOut: false)
    }

    /// Why other nodes refuse this one, and the remedy.
    private static func explain(_ refusal: FailedDial, by nodes: String) -> String {
        refusal == .rejected
            ? "it was banned, or its cluster key is out of date (rejected by \(nodes)). Copy the key file "
                + "from a node of that cluster to this machine. If the node was banned, also delete "
                + "node.key in its data folder. Then restart this node."
            : "its cluster key differs from that of \(nodes). Copy the key file from a node of that cluster "
                + "to this machine, and restart this node."
    }

    private static func list(_ all: [String]) -> String {
        let rest = all.count - maxNamed
        return all.prefix(maxNamed).joined(separator: ", ") + (rest > 0 ? " and \(rest) more" : "")
    }
}
