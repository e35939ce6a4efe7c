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
    /// All past and present members. After a ban, only they may use the old key, to get the new one.
    private let knownMembers: Mutex<Set<NodeID>>
    private let servingThreads = TransferQueue(atOnce: 8)
    private let isClosed = Atomic(false)
    private let loop: NodeLoop
    private let tally: NodeCounters
    private let clock: NodeClock
    private let logger: Logger
    private let services: @Sendable () -> PeerServices?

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

    /// Waits for the transfers to other nodes, and closes all sockets.
    func shutDown() async {
        isClosed.store(true, ordering: .relaxed)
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
        case .bulkFailed(let peer, let isLost): bulk.linkFailed(peer, isLost: isLost)
        case .nothing: break
        }
    }

    /// Returns the receiver for a bulk link: the client for an outgoing link, or else a new server.
    private func receiver(of link: BulkLink) -> (any BulkReceiver)? {
        guard let dial = link.dial else {
            guard let services = services() else { return nil }
            return BulkServer(
                link, items: services.items, instructions: services.instructions, tally: tally,
                threads: servingThreads,
                uplink: uplink, logger: logger)
        }
        links.bulkEstablished(dial, with: link.peer.id)
        return bulk.linkEstablished(link)
    }

    /// Dials a bulk link to a member at the address of its record.
    private func dialBulk(_ peer: NodeID) {
        loop.ask { [links, bulk] node in
            guard let address = node.membership.table[peer]?.record.claim.address, !address.text.isEmpty
            else { return bulk.linkFailed(peer) }
            links.dialBulk(peer, at: address)
        }
    }
}
