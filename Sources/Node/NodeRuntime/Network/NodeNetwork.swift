import Cluster
import Foundation
import Logging
import NodeState
import Synchronization
import Threads
import Transfers
import Transport
import Wire

/// A node's side of the network: its sockets, its links to peers, and the transfers in both directions.
final class NodeNetwork: Sendable {
    let transport: Transport
    let links: NodeLinks
    let uplink: UplinkWatch
    /// Downloads data from other nodes.
    let bulk: BulkClient
    let gauge: LinkGauge
    /// All past and present members. After a ban, only they may use the old key, to get the new one.
    private let knownMembers: Mutex<Set<NodeID>>
    private let servingThreads = TransferQueue("peer requests", atOnce: 8)
    private let isClosed = Atomic(false)
    private let loop: NodeLoop
    private let tally: NodeCounters
    private let clock: NodeClock
    private let logger: Logger
    private let services: @Sendable () -> PeerServices?

    /// A peer that may be behind a firewall is asked to dial back if it has not answered a dial by this time.
    private static let dialBackDelay = Duration.milliseconds(250)

    /// What the node serves to its peers.
    struct PeerServices: Sendable {
        let items: LocalItems
        let instructions: PeerInstructions
    }

    /// - Parameter services: is called for each incoming bulk link, and returns nil once the node is gone.
    init(
        _ setup: NodeSetup, _ storage: NodeStorage, start: StartID, loop: NodeLoop, tally: NodeCounters,
        nodeLog: NodeLog, services: @escaping @Sendable () -> PeerServices?
    ) {
        self.loop = loop
        self.tally = tally
        self.services = services
        clock = setup.clock
        logger = setup.logger
        let network = LateReference<NodeNetwork>()
        let meter = LinkMeter(clock: clock) { loop.post(.job(.linkMeasured($0))) }
        bulk = BulkClient(tally: tally, meter: meter, clock: clock) { network.target?.dialBulk($0) }
        gauge = LinkGauge(bulk, clock: clock, logger: logger) { loop.post(.job(.linkRated($0, $1))) }
        uplink = UplinkWatch(clock: clock, logger: logger) { loop.post(.job(.saturated($0))) }
        let members = Set(storage.persisted.peers.map(\.id))
        knownMembers = Mutex(members)
        let sealing = SealingKeys(storage.persisted.keys, members: members)
        var options = Transport.Options(
            identity: storage.identity, start: start, keys: sealing, listen: setup.listen)
        options.isOwnUserOnly = setup.isOwnUserOnly
        transport = Transport(
            options, bulk: { network.target?.receiver(of: $0) }, report: { network.target?.handle($0) })
        links = NodeLinks(
            identity: storage.identity, transport: transport, tally: tally, nodeLog: nodeLog, clock: clock,
            logger: logger)
        network.set(self)
    }

    /// Starts to listen, and returns the port of TCP and UDP.
    func open() async throws -> Int {
        let port = try await transport.open()
        links.listens(at: port)
        return port
    }

    func memberChanged(_ change: MemberChange) {
        knownMembers.withLock { _ = $0.insert(change.id) }
        bulk.memberChanged(change.id, to: change.status)
    }

    func use(_ keys: KeyTable) { transport.use(SealingKeys(keys, members: knownMembers.withLock { $0 })) }

    /// Waits for the transfers to other nodes, and closes all sockets. Call it after `bulk.shutDown`.
    func shutDown() async {
        isClosed.store(true, ordering: .relaxed)
        gauge.shutDown()
        servingThreads.shutDown()
        await uplink.shutDown()
        await transport.shutDown()
    }

    /// Resolves the seeds' host names periodically, and reports the addresses to the protocol.
    func lookUp(_ names: SeedNames, after pause: Duration) {
        clock.after(pause) { [weak self] in
            guard let self, !isClosed.load(ordering: .relaxed) else { return }
            var names = names
            let selfAddresses = links.localAddresses
            let found = names.found().filter { !selfAddresses.contains($0) }
            if !found.isEmpty { loop.post(.seedsFound(found)) }
            lookUp(names, after: SeedNames.pause)
        }
    }

    /// Handles a transport event on the transport's thread.
    private func handle(_ event: TransportEvent) {
        switch links.meaning(of: event) {
        case .input(let input): loop.post(input)
        case .bulkFailed(let peer, let failure, let dialBack): bulkDialFailed(peer, failure, dialBack)
        case .nothing: break
        }
    }

    /// Returns the receiver for a bulk link: a new server if the peer makes the requests, or else the client.
    private func receiver(of link: BulkLink) -> (any BulkReceiver)? {
        let peer = link.peer.id
        if link.dial == nil { loop.post(.bulkLinkAccepted(peer)) }
        if let address = link.dial.flatMap({ links.bulkEstablished($0, with: peer) }) {
            loop.post(.addressTested(address, of: peer, nil))
            link.close()
            return UnusedLink()
        }
        if let dial = link.dial, links.completePortTest(dial, with: peer) {
            link.close()
            return UnusedLink()
        }
        guard link.isServedHere else { return bulk.linkEstablished(link) }
        guard let services = services() else { return nil }
        return BulkServer(
            link, items: services.items, instructions: services.instructions, tally: tally,
            threads: servingThreads, uplink: uplink, clock: clock, logger: logger
        ) { [links, source = link.seenAt] asked, reply in
            let address = asked.text.hasPrefix(":") ? source.with(port: asked.port ?? 0) : asked
            links.testPort(at: address) { reply(PortTestOutcome($0, at: address).encoded) }
        }
    }

    /// Gets a bulk link on which a member serves this node, from whichever side can dial.
    private func dialBulk(_ peer: NodeID) {
        loop.ask { [weak self] node in
            guard let self else { return }
            switch node.membership.bulkRoute(to: peer) {
            case .dial(let address, let mayDialBack):
                links.dialBulk(peer, at: address, mayDialBack ? .possible : .impossible)
                guard mayDialBack else { return }
                clock.after(Self.dialBackDelay) { [weak self] in
                    if self?.bulk.awaitsLink(to: peer) == true { self?.askToDialBack(peer) }
                }
            case .dialBack: links.send(.dialling(.dialBack), to: peer)
            case .later: bulk.linkFailed(peer, isLost: true)
            case .impossible where !node.membership.isConnected(to: peer): bulk.linkIsImpossible(peer)
            case .impossible: bulk.linkFailed(peer)
            }
        }
    }

    private func bulkDialFailed(_ peer: NodeID, _ failure: FailedDial, _ dialBack: NodeLinks.DialBack) {
        loop.post(.bulkDialFailed(peer, DialFailure(failure)))
        let isLost = [.timedOut, .mute, .stalled, .cut, .rejected].contains(failure)
        guard dialBack == .possible, !isLost else { return bulk.linkFailed(peer, isLost: isLost) }
        // A NAT router refuses connections as a machine without a node does, but the control link is up.
        askToDialBack(peer) { [bulk] in bulk.linkFailed(peer) }
    }

    /// Asks a peer for a bulk link if its control link is still up, and otherwise calls `fail`.
    private func askToDialBack(_ peer: NodeID, else fail: @escaping @Sendable () -> Void = {}) {
        loop.ask { [links] node in
            switch node.membership.bulkRoute(to: peer) {
            case .dialBack, .dial(_, mayDialBack: true): links.send(.dialling(.dialBack), to: peer)
            case .dial, .later, .impossible: fail()
            }
        }
    }
}

/// Receives nothing, because its link was opened only to test an address.
private final class UnusedLink: BulkReceiver {
    func received(_ kind: FrameKind, stream: UInt32, _ payload: UnsafeRawBufferPointer) {}
    func writabilityChanged(_ isWritable: Bool) {}
    func ended(_ loss: LinkLoss) {}
}
