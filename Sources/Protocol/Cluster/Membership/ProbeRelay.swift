/// Performs indirect probes for other nodes (SWIM section 3.1, Lifeguard section IV-A). It pings with its own
/// nonce, so that the answer cannot be forged from the request. If the target stays silent, a timely `nack`
/// shows the requester that the relay is alive.
public struct ProbeRelay: Equatable, Sendable {
    /// A message for the node to send.
    public enum Action: Equatable, Sendable {
        case ping(NodeID, UInt64)
        case ack(NodeID, Address, UInt64)
        case nack(NodeID, Address, UInt64)
    }

    struct RelayedProbe: Equatable, Sendable {
        let asker: NodeID
        let askerAddress: Address
        let askerNonce: UInt64
        let nonce: UInt64
        let nackAt: Instant
    }

    private(set) var probesInFlight: [RelayedProbe] = []
    private let timeout: Span
    private let limit: Int
    /// The time at which `timer` must next be called.
    public private(set) var nextDeadline = Instant.never

    public init(_ configuration: Configuration) {
        let relayPhase = configuration.probeTimeout - configuration.directSpan
        // The nack leaves early enough to arrive before the requester's probe times out.
        timeout = relayPhase * 0.8
        limit = configuration.fault.isInjected.relayUnbounded ? .max : configuration.maxRelayed
    }

    /// The number of relayed probes in flight.
    public var count: Int { probesInFlight.count }

    /// Starts a probe. A request beyond the limit is dropped, since the requester has other relays.
    public mutating func asked(
        _ target: NodeID, for asker: NodeID, at address: Address, _ askerNonce: UInt64, nonce: UInt64,
        now: Instant
    ) -> [Action] {
        guard probesInFlight.count < limit else { return [] }
        let nackAt = now + timeout
        probesInFlight.append(
            RelayedProbe(
                asker: asker, askerAddress: address, askerNonce: askerNonce, nonce: nonce, nackAt: nackAt))
        nextDeadline = min(nextDeadline, nackAt)
        return [.ping(target, nonce)]
    }

    /// The target answered one of our pings.
    public mutating func acked(_ nonce: UInt64) -> [Action] {
        guard let at = probesInFlight.firstIndex(where: { $0.nonce == nonce }) else { return [] }
        let probe = probesInFlight.remove(at: at)
        nextDeadline = probesInFlight.first?.nackAt ?? .never
        return [.ack(probe.asker, probe.askerAddress, probe.askerNonce)]
    }

    /// Sends nacks for the probes that have timed out, and drops them.
    public mutating func timer(_ now: Instant) -> [Action] {
        guard now >= nextDeadline else { return [] }
        let late = probesInFlight.prefix { $0.nackAt <= now }
        probesInFlight.removeFirst(late.count)
        nextDeadline = probesInFlight.first?.nackAt ?? .never
        return late.map { .nack($0.asker, $0.askerAddress, $0.askerNonce) }
    }
}
