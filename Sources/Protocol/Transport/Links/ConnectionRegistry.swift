import Cluster
import NIOCore

/// Tracks all connections and pending dials of a transport, and reports their events to the node. Its state
/// is confined to the main event loop, which carries no TCP connection, so that bulk data never delays gossip
/// or events. Connections call it from their own loops.
final class ConnectionRegistry: ConnectionDelegate, @unchecked Sendable {
    let mainLoop: any EventLoop
    private let limits: LinkLimits
    private let report: @Sendable (TransportEvent) -> Void
    private let makeReceiver: @Sendable (BulkLink) -> (any BulkReceiver)?
    private var table: LinkTable
    /// Connections that finished their handshake, by number.
    private var connections: [UInt64: (connection: Connection, session: LinkSession)] = [:]
    private var dials: Set<UInt64> = []
    private var bulkLinks: [NodeID: Int] = [:]
    private(set) var counts = TransportCounts()
    /// Is called during shutdown, once all connections have closed.
    private var whenEmpty: (() -> Void)?
    private(set) var isClosing = false

    init(
        me: NodeID, mainLoop: any EventLoop, limits: LinkLimits,
        makeReceiver: @escaping @Sendable (BulkLink) -> (any BulkReceiver)?,
        report: @escaping @Sendable (TransportEvent) -> Void
    ) {
        self.mainLoop = mainLoop
        self.limits = limits
        self.makeReceiver = makeReceiver
        self.report = report
        table = LinkTable(me: me, crossing: limits.crossing)
    }

    // MARK: Delegate methods, called on each connection's loop

    func requestDecision(_ connection: Connection, _ session: LinkSession) {
        mainLoop.execute { self.peerIdentified(connection, session) }
    }

    func established(_ connection: Connection, _ session: LinkSession) {
        mainLoop.execute { self.linkEstablished(connection, session) }
    }

    func received(_ bytes: [UInt8], stream: UInt32, on connection: Connection, _ session: LinkSession) {
        mainLoop.execute {
            guard self.connections[connection.number] != nil else { return }
            self.report(.control(bytes, stream: stream, from: session.peer))
        }
    }

    func ended(
        _ connection: Connection, _ session: LinkSession?, _ end: Connection.End, _ frameCounts: FrameCounts
    ) {
        mainLoop.execute {
            self.counts.add(frameCounts)
            self.connectionEnded(connection, session, end)
        }
    }

    func bulkReceiver(_ link: BulkLink) -> (any BulkReceiver)? { makeReceiver(link) }

    // MARK: On the main loop

    private func peerIdentified(_ connection: Connection, _ session: LinkSession) {
        connections[connection.number] = (connection, session)
        guard !isClosing else { return decide(connection.number, .giveWay) }
        let entry = LinkTable.Entry(connection: connection.number, peer: session.peer, at: seconds())
        for action in session.isCaller
            ? table.outgoingAuthenticated(entry) : table.incomingAuthenticated(entry)
        { run(action) }
    }

    private func linkEstablished(_ connection: Connection, _ session: LinkSession) {
        connections[connection.number] = (connection, session)
        guard !isClosing else { return leave(connection, .done, .closedHere) }
        if session.purpose.isBulk { return bulkLinkEstablished(connection, session) }
        for action in table.confirmed(connection.number, by: session.peer.id, at: seconds()) { run(action) }
    }

    private func bulkLinkEstablished(_ connection: Connection, _ session: LinkSession) {
        bulkLinks[session.peer.id, default: 0] += 1
        _ = completeDial(connection, session)
        guard bulkLinks[session.peer.id, default: 0] > limits.bulkLinksPerPeer, !session.isCaller else {
            return
        }
        report(
            .refused(
                connection.remote,
                "node \(session.peer.id) already has \(limits.bulkLinksPerPeer) bulk connections"))
        leave(connection, .unwelcome, .closedHere)
    }

    private func run(_ action: LinkTable.Action) {
        switch action {
        case .prove(let number), .confirm(let number): decide(number, .keep)
        case .reject(let number): decide(number, .giveWay)
        case .merge(let number, let link):
            if let (connection, _) = connections[number] { announce(link, to: connection) }
            decide(number, .giveWay)
        case .crossed(let number):
            if let dial = connections[number]?.connection.dial { dialFailed(dial, .crossed) }
            decide(number, .giveWay)
        case .up(let number):
            if let (connection, _) = connections[number] { announce(number, to: connection) }
        case .retire(let number):
            if let (connection, _) = connections[number] { leave(connection, .duplicate, .replaced) }
        case .lost(let peer, let loss): report(.linkLost(peer, loss))
        }
    }

    private func decide(_ number: UInt64, _ decision: Connection.Decision) {
        guard let (connection, _) = connections[number] else { return }
        connection.loop.execute { connection.decide(decision) }
    }

    /// Reports that a link is up. `connection` either became that link or duplicated it.
    private func announce(_ link: UInt64, to connection: Connection) {
        guard let (_, session) = connections[link] else { return }
        report(
            .linkUp(
                LinkUp(
                    peer: session.peer, seenAt: connection.remote, dial: completeDial(connection, session),
                    key: session.key, version: session.version, features: session.features)))
    }

    /// Completes the connection's dial and returns its number. A dial that reached the wrong node fails.
    private func completeDial(_ connection: Connection, _ session: LinkSession) -> UInt64? {
        guard let dial = connection.dial, dials.remove(dial) != nil else { return nil }
        guard let expected = connection.expected, expected != session.peer.id else { return dial }
        report(.dialFailed(dial, .otherNode(session.peer.id)))
        return nil
    }

    private func connectionEnded(_ connection: Connection, _ session: LinkSession?, _ end: Connection.End) {
        if case .link(let loss) = end, let session {
            if session.purpose.isBulk { forgetBulk(session.peer.id) }
            if case .cut(let reason) = loss { report(.refused(connection.remote, reason)) }
            for action in table.ended(connection.number, of: session.peer.id, loss) { run(action) }
        } else {
            if let session {
                // The connection may already have been reported as a link before it learned so itself.
                let isTruncated = [.cut, .rejected].contains(end)
                let loss = isTruncated ? LinkLoss.broken("closed unexpectedly") : .closedHere
                for action in table.ended(connection.number, of: session.peer.id, loss) { run(action) }
            }
            linkFailed(connection, session, end)
        }
        connections[connection.number] = nil
        notifyIfEmpty()
    }

    private func linkFailed(_ connection: Connection, _ session: LinkSession?, _ end: Connection.End) {
        if end == .gaveWay, let peer = session?.peer.id, let entry = table.entries[peer] {
            if let dial = connection.dial, dials.contains(dial) { announce(entry.connection, to: connection) }
            return
        }
        if end != .gaveWay { counts.handshakesFailed += 1 }
        if let dial = connection.dial {
            dialFailed(dial, ConnectionRegistry.failure(end))
        } else {
            reportRefusal(connection, end)
        }
    }

    private func forgetBulk(_ peer: NodeID) {
        let left = bulkLinks[peer, default: 1] - 1
        bulkLinks[peer] = left > 0 ? left : nil
    }

    private func reportRefusal(_ connection: Connection, _ end: Connection.End) {
        switch end {
        case .handshakeFailed(let failure): report(.refused(connection.remote, failure.description))
        case .handshakeTimedOut:
            report(.refused(connection.remote, "the handshake took longer than \(limits.handshake) s"))
        case .stalled: report(.refused(connection.remote, FailedDial.stalled.description))
        case .cut, .rejected, .gaveWay, .unwelcome, .link: break
        }
    }

    private static func failure(_ end: Connection.End) -> FailedDial {
        switch end {
        case .handshakeFailed(let failure): .handshake(failure)
        case .handshakeTimedOut: .mute
        case .stalled: .stalled
        case .cut: .cut
        case .rejected: .rejected
        case .gaveWay: .crossed
        case .unwelcome: .unwelcome
        case .link: .cut
        }
    }

    private func leave(_ connection: Connection, _ reason: Goodbye, _ loss: LinkLoss) {
        connection.loop.execute { connection.leave(reason, as: loss) }
    }

    private func seconds() -> Double { Double(mainLoop.now.uptimeNanoseconds) * 1e-9 }

    // MARK: Requests from the transport, on the main loop

    func dialBegins(_ dial: UInt64) { dials.insert(dial) }

    /// Reports that a dial failed, unless it has already completed.
    func dialFailed(_ dial: UInt64, _ failure: FailedDial) {
        if dials.remove(dial) != nil { report(.dialFailed(dial, failure)) }
    }

    func turnedAway(_ address: Address) {
        counts.connectionsTurnedAway += 1
        report(.refused(address, "too many unfinished handshakes"))
    }

    func refusedOtherUser(_ address: Address) {
        counts.connectionsTurnedAway += 1
        report(.refused(address, "it runs as another user; give both nodes the same cluster.key_file"))
    }

    func send(_ bytes: [UInt8], stream: UInt32, to peer: NodeID) {
        guard let entry = table.entries[peer], let (connection, _) = connections[entry.connection] else {
            return
        }
        connection.loop.execute { connection.send(.control, stream: stream, bytes) }
    }

    func close(_ peer: NodeID) {
        guard let entry = table.close(peer) else { return }
        // The loss is reported because the node may not have heard of this link yet. When it does, it would
        // otherwise wait for answers on a closed link.
        report(.linkLost(entry.peer, .closedHere))
        guard let (connection, _) = connections.removeValue(forKey: entry.connection) else { return }
        leave(connection, .done, .closedHere)
    }

    /// Closes the links that these keys do not admit. A peer that the current key admits is not reported as
    /// refused: only its link's key was retired, and it will reconnect.
    func closeUnadmitted(_ keys: SealingKeys) {
        for (connection, session) in connections.values
        where !keys.admits(session.peer.id, under: session.key) {
            if !keys.admits(session.peer.id, under: keys.inUse) {
                report(
                    .refused(connection.remote, "node \(session.peer.id) is no longer allowed in the cluster")
                )
            }
            leave(connection, .unwelcome, .closedHere)
        }
    }

    func datagramReceived(_ datagram: SealedDatagram, from address: Address) {
        report(.datagram(datagram, from: address))
    }

    /// Says goodbye on every link; `done` is called when the last is gone, or after this time.
    func shutDown(within limit: TimeAmount, _ done: @escaping @Sendable () -> Void) {
        isClosing = true
        whenEmpty = done
        for dial in dials { dialFailed(dial, .closing) }
        for (connection, _) in connections.values { leave(connection, .done, .closedHere) }
        mainLoop.scheduleTask(in: limit) { self.notifyIfEmpty(isLate: true) }
        notifyIfEmpty()
    }

    private func notifyIfEmpty(isLate: Bool = false) {
        guard connections.isEmpty || isLate, let done = whenEmpty else { return }
        whenEmpty = nil
        done()
    }
}
