/// Handles records that another process signed with this node's key (Members.md). If that was a predecessor,
/// as after a disk rollback or quick restart, this node raises its epoch (restart counter). If it is a
/// running clone, one of the two exits. An echo request tells which, since only a clone answers.
public struct CloneDetector: Equatable, Sendable {
    /// An action for the node to perform.
    public enum Action: Equatable, Sendable {
        case echo(Address, UInt64)
        /// Continue with an epoch above this one.
        case adopt(above: UInt32)
        /// Exit, because a clone with this node's key stays.
        case giveWay
    }

    enum State: Equatable, Sendable {
        case idle
        /// `version` is nil when only an echo was seen: then silence proves nothing about epochs.
        case asking(Address?, version: Version?, nonce: UInt64, until: Instant, nextEcho: Instant)
    }

    /// The nonces of the other process's echo requests that we have answered.
    struct Asker: Equatable, Sendable {
        let start: StartID
        var nonces: [UInt64]
    }

    private(set) var state = State.idle
    private(set) var asker: Asker?
    private let timeout: Span
    private let fault: DeliberateFault?
    private static let echoInterval = Span.milliseconds(500)
    /// A clone that sends this many requests is not receiving our answers.
    private static let maxQuestions = 3

    public init(_ configuration: Configuration) {
        timeout = configuration.echoSpan
        fault = configuration.fault
    }

    /// When `timer` is due.
    public var nextDeadline: Instant {
        if case .asking(_, _, _, let until, let next) = state { return min(until, next) }
        return .never
    }

    /// Handles a record or rumour of another process with this node's key, or an echo from such a process.
    public mutating func seen(
        _ version: Version?, at address: Address?, nonce: UInt64, now: Instant
    ) -> [Action] {
        if fault.isInjected.rollbackNotNoticed { return [] }
        switch state {
        case .asking(let known, let higher, let nonce, let until, let next):
            let highest = [version, higher].compactMap(\.self).max()
            state = .asking(known ?? address, version: highest, nonce: nonce, until: until, nextEcho: next)
            return []
        case .idle:
            let next = address == nil ? Instant.never : now + CloneDetector.echoInterval
            state = .asking(address, version: version, nonce: nonce, until: now + timeout, nextEcho: next)
            return address.map { [.echo($0, nonce)] } ?? []
        }
    }

    /// Records an echo request from a clone. A clone that keeps asking cannot hear us, because it retired our
    /// key or the route is cut. It would never learn that it should exit, so this node exits.
    public mutating func asked(_ nonce: UInt64, by other: StartID) -> [Action] {
        guard !fault.isInjected.clonesBothStay, asker?.nonces.contains(nonce) != true else { return [] }
        if asker?.start == other {
            asker?.nonces.append(nonce)
        } else {
            asker = Asker(start: other, nonces: [nonce])
        }
        return asker.map { $0.nonces.count >= Self.maxQuestions ? [.giveWay] : [] } ?? []
    }

    /// Handles a clone's answer. The process with less uptime exits, so that a clone never stops its
    /// original, and the other raises its epoch.
    ///
    /// The two may compare uptimes of different moments, but since uptimes only grow, they cannot both exit.
    public mutating func answered(
        _ nonce: UInt64, by other: (seniority: UInt32, start: StartID),
        us: (seniority: UInt32, start: StartID)
    ) -> [Action] {
        guard case .asking(_, let version, nonce, _, _) = state, other.start != us.start else { return [] }
        state = .idle
        if (us.seniority, us.start) < (other.seniority, other.start), !fault.isInjected.clonesBothStay {
            return [.giveWay]
        }
        return version.map { [.adopt(above: $0.epoch)] } ?? []
    }

    /// Time has passed: repeats the echo, or concludes from the silence.
    public mutating func timer(_ now: Instant) -> [Action] {
        guard case .asking(let address, let version, let nonce, let until, let next) = state else {
            return []
        }
        if now >= until {
            state = .idle
            return version.map { [.adopt(above: $0.epoch)] } ?? []
        }
        guard now >= next, let address else { return [] }
        state = .asking(
            address, version: version, nonce: nonce, until: until, nextEcho: now + CloneDetector.echoInterval)
        return [.echo(address, nonce)]
    }
}
