import Cluster
import Foundation
import Logging
import NodeState
import Sodium
import Synchronization
import Threads
import Transfers
import Transport
import Wire

/// Connects the cluster protocol to the network transport. It encodes and decodes messages, and drops
/// membership records that are not signed by the node that they describe.
final class NodeLinks: Sendable {
    private let identity: NodeIdentity
    private let transport: Transport
    private let tally: NodeCounters
    private let nodeLog: NodeLog
    private let clock: NodeClock
    private let logger: Logger
    /// The failed connection attempts.
    let missed = MissedDials()
    private let records = VerifiedRecords()
    /// The last headers that were sent, with their encoding. A batch of them goes to every node.
    private let lastHeaders = Mutex<(frame: Frame, bytes: [UInt8])?>(nil)
    private let port = Mutex(0)
    private let selfAddresses = Mutex<[Address]>([])
    private let dials = Mutex<(last: UInt64, pending: [UInt64: Purpose])>((0, [:]))

    private enum Purpose {
        case control(DialTarget)
        case bulk(NodeID, DialBack)
        /// A bulk link on which this node serves a peer that has asked for it.
        case reverseBulk(NodeID)
        case test(NodeID, Address)
        /// A dial that a process has asked for, to check its own port. The closure receives the outcome.
        case portTest(@Sendable (Result<NodeID, FailedDial>) -> Void)
    }

    /// Whether a peer can be asked to dial back if the dial of a bulk link fails.
    enum DialBack { case possible, impossible }

    /// A transport event, translated for the node.
    enum Meaning {
        case input(Input)
        case bulkFailed(NodeID, FailedDial, DialBack)
        case nothing
    }

    init(
        identity: NodeIdentity, transport: Transport, tally: NodeCounters, nodeLog: NodeLog, clock: NodeClock,
        logger: Logger
    ) {
        self.identity = identity
        self.transport = transport
        self.tally = tally
        self.nodeLog = nodeLog
        self.clock = clock
        self.logger = logger
    }

    /// Records the port on which this node listens.
    func listens(at port: Int) { self.port.withLock { $0 = port } }

    /// The most recent addresses that turned out to lead to this node itself.
    var localAddresses: [Address] { selfAddresses.withLock { $0 } }

    // MARK: Out

    func send(_ datagram: Datagram, to address: Address) {
        let body = WireDatagram.encode(
            datagram.message, datagram.rumours, limit: SealedDatagram.bodyLimit)
        transport.send(body, to: datagram.target, at: address)
    }

    private func encoded(_ frame: Frame) -> [UInt8] {
        guard case .jobTable(.headers) = frame else { return WireFrame.encode(frame) }
        return lastHeaders.withLock { last in
            if let last, last.frame == frame { return last.bytes }
            let bytes = WireFrame.encode(frame)
            last = (frame, bytes)
            return bytes
        }
    }

    func send(_ frame: Frame, to peer: NodeID) {
        let bytes = encoded(frame)
        guard bytes.count <= FrameKind.control.payloadLimit else {
            logger.error("a message of \(bytes.count) bytes to node \(peer) is too large and was not sent")
            return
        }
        transport.send(bytes, to: peer)
        tally.sent(frame, bytes: bytes.count, by: identity.id)
    }

    func dial(_ target: DialTarget) {
        let number = registerDial(.control(target))
        let expected: NodeID? = if case .member(let id, _) = target { id } else { nil }
        transport.dial(number, target.address, expecting: expected)
    }

    func dialBulk(_ peer: NodeID, at address: Address, _ dialBack: DialBack) {
        transport.dial(registerDial(.bulk(peer, dialBack)), address, expecting: peer, purpose: .bulk)
    }

    func dialBack(_ peer: NodeID, at address: Address) {
        transport.dial(registerDial(.reverseBulk(peer)), address, expecting: peer, purpose: .reverseBulk)
    }

    /// Dials a bulk link, because that leaves the control link alone.
    func test(_ address: Address, of peer: NodeID) {
        transport.dial(registerDial(.test(peer, address)), address, expecting: peer, purpose: .bulk)
    }

    /// Dials a process that checks its port, and reports who has answered there.
    func testPort(at address: Address, then report: @escaping @Sendable (Result<NodeID, FailedDial>) -> Void)
    {
        transport.dial(registerDial(.portTest(report)), address, purpose: .bulk)
    }

    func sign(_ claim: AliveClaim) -> AliveRecord {
        WireRecord.make(
            claim, publicKey: identity.publicKey.bytes,
            signature: identity.sign(claim.signedBytes, purpose: .record))
    }

    private func registerDial(_ purpose: Purpose) -> UInt64 {
        dials.withLock { dials in
            dials.last += 1
            dials.pending[dials.last] = purpose
            return dials.last
        }
    }

    private func takePendingDial(_ number: UInt64) -> Purpose? {
        dials.withLock { $0.pending.removeValue(forKey: number) }
    }

    // MARK: In

    /// Forgets the pending dial of an established bulk link, and returns the address if it was a test. If the
    /// wrong node answered, the entry stays, because the transport reports the dial as failed next.
    func bulkEstablished(_ dial: UInt64, with peer: NodeID) -> Address? {
        dials.withLock { dials in
            switch dials.pending[dial] {
            case .bulk(peer, _)?, .reverseBulk(peer)?:
                dials.pending[dial] = nil
                return nil
            case .test(peer, let address)?:
                dials.pending[dial] = nil
                return address
            default: return nil
            }
        }
    }

    /// Reports the success of a dial if it was a port test, and returns whether it was one.
    func completePortTest(_ dial: UInt64, with peer: NodeID) -> Bool {
        guard case .portTest(let report)? = dials.withLock({ $0.pending[dial] }) else { return false }
        _ = takePendingDial(dial)
        report(.success(peer))
        return true
    }

    func meaning(of event: TransportEvent) -> Meaning {
        switch event {
        case .linkUp(let up):
            var target: DialTarget?
            if let dial = up.dial, case .control(let dialled)? = takePendingDial(dial) { target = dialled }
            if let target { missed.reached(target.address) }
            return .input(.linkUp(up.peer.id, up.peer.start, seenAt: up.seenAt, target: target))
        case .linkLost(let peer, let loss):
            switch loss {
            case .goodbye, .closedHere: return .input(.linkLost(peer.id, .closed))
            case .broken, .cut: return .input(.linkLost(peer.id, .broken))
            case .replaced: return .nothing
            }
        case .dialFailed(let number, let failure): return dialFailed(number, failure)
        case .control(let bytes, _, let peer): return frame(bytes, peer)
        case .datagram(let sealed, let address): return datagram(sealed, address)
        case .refused(let address, let reason):
            nodeLog.refused(address, reason)
            return .nothing
        }
    }

    private func dialFailed(_ number: UInt64, _ failure: FailedDial) -> Meaning {
        switch takePendingDial(number) {
        case .control(let target)?:
            nodeLog.dialFailed(target, failure)
            missed.failed(target.address, failure, at: clock.now)
            if failure == .handshake(.ourselves) {
                selfAddresses.withLock { $0 = $0.suffix(15) + [target.address] }
            }
            return .input(.dialFailed(target, DialFailure(failure)))
        case .bulk(let peer, let dialBack)?: return .bulkFailed(peer, failure, dialBack)
        case .reverseBulk(let peer)?: return .input(.bulkDialFailed(peer, DialFailure(failure)))
        case .test(let peer, let address)?:
            // Behind NAT, the address may lead to another node.
            let outcome = if case .otherNode = failure { DialFailure.refused } else { DialFailure(failure) }
            return .input(.addressTested(address, of: peer, outcome))
        case .portTest(let report)?:
            report(.failure(failure))
            return .nothing
        case nil: return .nothing
        }
    }

    private func frame(_ bytes: [UInt8], _ peer: LinkPeer) -> Meaning {
        do {
            let frame = try WireFrame.decode(bytes)
            tally.received(frame, bytes: bytes.count)
            guard WireFrame.records(in: frame).allSatisfy(records.isSigned) else {
                logger.warning("dropped a record from node \(peer.id) with an invalid signature")
                return .nothing
            }
            return .input(.frame(withOwnPort(frame), from: peer.id, start: peer.start))
        } catch WireError.unknown(let field) {
            // Other releases send messages that are newer or retired, and expect them to be ignored.
            logger.debug("ignored an unknown \(field) from node \(peer.id)")
            return .nothing
        } catch {
            logger.warning("cannot read a message from node \(peer.id): \(error)")
            return .nothing
        }
    }

    /// Replaces the ephemeral port that a peer has observed with the port on which this node listens.
    private func withOwnPort(_ frame: Frame) -> Frame {
        guard case .hello(let record, let root, let keys, let rumour, let seen?) = frame else { return frame }
        return .hello(
            record, root, keys: keys, ofYou: rumour, seenAt: seen.with(port: port.withLock { $0 }))
    }

    private func datagram(_ sealed: SealedDatagram, _ address: Address) -> Meaning {
        do {
            let (message, rumours) = try WireDatagram.decode(sealed.body)
            guard WireFrame.records(in: rumours).allSatisfy(records.isSigned) else {
                logger.warning("dropped a record from node \(sealed.sender) with an invalid signature")
                return .nothing
            }
            let datagram = Datagram(
                sender: sealed.sender, start: sealed.start, target: sealed.target, message: message,
                rumours: rumours)
            return .input(.datagram(datagram, from: address))
        } catch {
            logger.warning("cannot read a datagram from node \(sealed.sender): \(error)")
            return .nothing
        }
    }

}

extension DialFailure {
    init(_ problem: FailedDial) {
        switch problem {
        case .refused: self = .refused
        case .stalled: self = .stalled
        case .handshake(.ourselves): self = .ourselves
        case .handshake(.otherStart): self = .otherStart
        case .timedOut, .unreachable, .unresolved: self = .timedOut
        default: self = .noLink
        }
    }
}
