import Cluster
import Synchronization
import Transport

/// Why a node works with no other one, although it was told where some are.
public struct IsolationReason: Equatable, Sendable {
    /// What is wrong, and the remedy: sentences for the node's operator.
    public let reason: String
    /// Other nodes answer and refuse this one's cluster key, and not just for a moment: the cluster exists
    /// without it, so users should be sent to the others.
    public let isShutOut: Bool

    /// All that it worked with are gone.
    static let silence = IsolationReason(
        reason: "This node is alone: none of the others answers. Start them again.", isShutOut: false)
}

/// How dials ended that led to no other node.
final class MissedDials: Sendable {
    private struct Miss {
        var failure: FailedDial
        /// When the first of these failures in a row came.
        var since: ContinuousClock.Instant
    }

    private let misses = Mutex<[Address: Miss]>([:])

    /// While keys are changed, a node may be refused for a moment.
    static let timeout = Duration.seconds(10)
    private static let maxNamed = 3
    /// With more, the old ones go: guests have ever new addresses.
    private static let maxKept = 4096

    /// A dial ended without a link.
    func failed(_ address: Address, _ failure: FailedDial, at now: ContinuousClock.Instant = .now) {
        misses.withLock { misses in
            if misses.count >= Self.maxKept {
                misses = misses.filter { now - $0.value.since < .seconds(600) }
            }
            switch failure {
            case .closing, .crossed: return
            case .handshake(.ourselves): misses[address] = nil
            default:
                let isSame = misses[address]?.failure == failure
                misses[address] = Miss(failure: failure, since: isSame ? misses[address]?.since ?? now : now)
            }
        }
    }

    /// A dial led to a node.
    func reached(_ address: Address) { misses.withLock { $0[address] = nil } }

    /// What the failures mean for a node that has no other; nil without any.
    ///
    /// - Parameter sought: whom the node dials now.
    func solitude(seeking sought: [DialTarget], at now: ContinuousClock.Instant = .now) -> IsolationReason? {
        let addresses = Set(sought.map(\.address))
        let missed = misses.withLock { $0 }.filter { addresses.contains($0.key) }
            .sorted { $0.key.text < $1.key.text }
        guard !missed.isEmpty else { return nil }
        for refusal in [FailedDial.rejected, .handshake(.noCommonKey)] {
            // Where a dead member was, anybody may run a node of another cluster now.
            let refusals = missed.filter {
                $0.value.failure == refusal && (refusal == .rejected || sought.contains(.seed($0.key)))
            }
            guard !refusals.isEmpty else { continue }
            return IsolationReason(
                reason: "This node is not in the cluster: "
                    + Self.explain(refusal, by: Self.list(refusals.map(\.key.text))),
                isShutOut: refusals.contains { now - $0.value.since >= Self.timeout })
        }
        let places = missed.map { address, miss in
            let isStranger = miss.failure == .handshake(.noCommonKey)
            return "\(address) (\(isStranger ? "a node with another cluster key" : "\(miss.failure)"))"
        }
        return IsolationReason(
            reason:
                "This node is alone: it found no other node at \(Self.list(places)). It keeps trying; start "
                + "a node there, or correct cluster.seeds.",
            isShutOut: false)
    }

    /// Why other nodes refuse this one, and the remedy.
    private static func explain(_ refusal: FailedDial, by nodes: String) -> String {
        refusal == .rejected
            ? "it was banned, or its cluster key is out of date (rejected by \(nodes)). Copy the key file "
                + "of a node there to this machine. If the node was banned, also delete node.key in its "
                + "data folder. Then restart it."
            : "its cluster key is not the one of \(nodes). Copy the key file of a node there to this "
                + "machine, and restart this node."
    }

    private static func list(_ all: [String]) -> String {
        let rest = all.count - maxNamed
        return all.prefix(maxNamed).joined(separator: ", ") + (rest > 0 ? " and \(rest) more" : "")
    }
}
