import Basics
import Blobs
public import Catalogues
public import Cluster
public import Engine
import Files
import Foundation
public import Functions
import Journals
public import Logging
import NodeDisk
import NodeScenes
import NodeState
public import Platform
public import Scenes
import Sodium
import Synchronization
import Threads
import Transfers
import Transport
import Wire

/// A running cluster node, which connects the protocol's state machine to the network, the disk and the
/// workers. It makes no decisions: it feeds events to the protocol and performs the resulting effects.
public final class ClusterNode: Sendable {
    /// The configuration of a node.
    public struct Setup: Sendable {
        /// The display name, of at most 64 bytes. Peers learn it, but it affects no decision.
        public var name: String
        /// The folder for the journal, the node's key and the blob store.
        public var data: String
        public var listen: Address
        /// The address announced to peers, or nil to use the address that they observe.
        public var advertise: Address?
        /// The URL of this node's web pages, or nil to derive it from the listening address.
        public var webAdvertise: String?
        public var seeds: [Address]
        /// The cluster's secret, 16 to 64 bytes.
        public var secret: [UInt8]
        /// Whether nodes of other users of this machine are refused, root's excepted.
        public var isOwnUserOnly = false
        /// Whether the node may vanish at any time, and leaves for good at shutdown (Members.md, Guests).
        public var isGuest = false
        /// The data folder was made for this process alone.
        public var isTemporary = false
        /// The plan of the existing result that `ClusterNode.viewing` displays.
        var found: JobContent?
        /// The delegate of a node that runs a single job for a command, or nil for a regular node.
        public var delegate: (any SingleJobDelegate)?
        public var limits: MachineLimits
        /// The folder of finished mosaics.
        public var outputs: String
        /// The object storage to which mosaics are also copied, if any.
        public var store: StoreSettings?
        /// The folder of the blob store; nil: in the data folder.
        public var blobs: String?
        /// The size limit of the blob store in bytes, or nil for the default.
        public var storeLimit: Int?
        /// Seconds after which finished jobs are deleted in the whole cluster; nil: never.
        public var keepJobs: Double?
        /// Folders from which other nodes may read scene files.
        public var sceneRoots: [String] = []
        /// Looks for the scenes of jobs that have a search, with this node's services and credentials.
        public var search: SceneSearching?
        /// Signs the files of such scenes with this node's credentials.
        public var signer: (any FileSigner)?
        /// Lists catalogue services and their scenes for users to choose from.
        public var catalogues: (any SceneCatalogues)?
        /// The interpreter for users' functions, or nil if the node runs none.
        public var python: PythonSetup?
        /// Also receives what these functions print.
        public var functionOutput: (@Sendable (String) -> Void)?
        public var logger: Logger
        /// Creates the node's extension, if it has one.
        package var makeExtension: (@Sendable (ExtensionContext) throws -> any NodeExtension)?
        /// The command that renders a task in a process of its own, with the program's path first.
        public var childCommand = TaskIsolation.defaultCommand
        /// Returns whether to look for a scene file on the local disk. Tests that share a disk set it.
        var sees: @Sendable (String) -> Bool = { _ in true }
        /// Whether mosaics are verified in the background. Tests that damage them on purpose turn this off.
        package var scrubs = true
        /// Returns the free bytes on a folder's disk. Tests replace it to simulate a small disk.
        var free: @Sendable (String) -> Int = DiskSpace.free
        /// Returns the engine fingerprint. Tests replace it to simulate different engines.
        var fingerprint: @Sendable () throws -> String = { try EngineFingerprint().text }

        public init(
            name: String = "", data: String, listen: Address, seeds: [Address], secret: [UInt8],
            limits: MachineLimits, outputs: String, logger: Logger
        ) {
            (self.data, self.listen, self.seeds, self.secret) = (data, listen, seeds, secret)
            (self.name, self.limits, self.outputs, self.logger) = (name, limits, outputs, logger)
        }
    }

    /// This node's name in the protocol.
    public let id: NodeID
    let logger: Logger
    let shell: JobShell
    let outputs: OutputStore
    let waiters = Waiters()
    /// Broadcasts new and changed job headers.
    let jobChanges = Listeners<JobHeader>()
    let queryHandler: NodeQueryHandler
    let grids = GridCache()
    /// Threads that wait for other nodes' answers, or for pixels.
    let queryThreads = TransferQueue(atOnce: 8)
    /// Threads for thumbnails, which may be dropped.
    let thumbnailThreads = TransferQueue(atOnce: 6)
    private let storage: NodeStorage
    private let disk = DispatchQueue(label: "arbutus facts")
    /// All past and present members. After a ban, only they may use the old key, to get the new one.
    private let knownMembers: Mutex<Set<NodeID>>
    private let servingThreads = TransferQueue(atOnce: 8)
    /// The protocol's thread.
    let loop: NodeLoop
    let transport: Transport
    let links: NodeLinks
    /// Downloads data from other nodes.
    let bulk: BulkClient
    let uplink: UplinkWatch
    let endpoints = NodeEndpoints()
    let instructions = PeerInstructions()
    let keyRequests = AsyncMutex()
    let tally = NodeCounters()
    let computedTasks: ComputedTaskLog
    let startTimes: JobStartTimes
    let recomputations: Recomputations
    let scrubber: Scrubber
    let nodeLog: NodeLog
    /// A request to install the key file's key at startup, if the journal does not have that key.
    private let keyAtStart: KeyRequest?
    /// Whether every seed has been tried.
    let readiness = Mutex(false)
    /// The measurements of the disks for the metrics.
    let storeUsage = DiskMeasurement<BlobStore.Usage>(life: .seconds(15))
    let diskFigures = DiskMeasurement<[DiskFigures]>(life: .zero)
    /// The protocol has said that this node is being drained.
    let isLeaving = Mutex(false)
    /// Threads that wait for what other nodes do.
    let operations = DispatchQueue(label: "arbutus operations", attributes: .concurrent)
    /// The handle under which the reader of peers' files is registered with GDAL.
    private let source: UInt64
    private let setup: Setup
    /// The free space on the disk of the outputs.
    var freeBytes: Int { setup.free(setup.outputs) }
    var dataFolder: String { setup.data }
    private let startID = StartID(bits: RandomBytes.number())
    private let engine: EngineState
    private let items: LocalItems

    /// Opens folder, key, journal and store; nothing is on the network yet.
    ///
    /// - Throws: an error if the folder is in use or cannot be written, the key file is damaged, the secret
    ///   has an impossible size.
    public init(_ setup: Setup) throws {
        try setup.check()
        let (logger, tally) = (setup.logger, self.tally)
        (self.setup, self.logger, nodeLog) = (setup, logger, NodeLog(logger))
        let storage = try NodeStorage(setup)
        let localID = storage.identity.id
        (self.storage, id, outputs) = (storage, localID, storage.outputs)
        let members = Set(storage.persisted.peers.map(\.id))
        knownMembers = Mutex(members)
        keyAtStart = nodeLog.keyFile(storage.keys, beside: storage.persisted.keys)

        // Components call back only after `start`, when the node is fully initialised.
        let weakNode = WeakNodeReference()
        let loop = NodeLoop { effect, loop in weakNode.node?.perform(effect, loop) }
        let meter = LinkMeter { loop.post(.job(.linkMeasured($0))) }
        let bulk = BulkClient(tally: tally, meter: meter) { weakNode.node?.dialBulk($0) }
        uplink = UplinkWatch(logger: logger) { loop.post(.job(.saturated($0))) }
        (self.loop, self.bulk) = (loop, bulk)

        let roots = setup.roots()
        let files = PeerScenes(localID: localID, roots: roots, peers: bulk)
        source = PeerFileSystem.begin(files)
        let (scenes, services) = try setup.sceneServices(localID: localID, bulk, loop)
        let locator = SceneLocator(
            localID: localID, roots: roots, sees: setup.sees, peers: bulk, members: loop.liveMembers,
            missing: loop.missingMembers, files: files, source: source, services: services,
            lists: { scenes.all() }, cluster: loop.outline(localName: setup.name))
        engine = setup.engine(storage, roots)
        let disks = setup.diskMonitor(storage, engine, loop) { weakNode.node?.takeInventory(of: $0) }
        let computedTasks = ComputedTaskLog(journal: storage.journal.journal, disks: disks, logger: logger)
        startTimes = JobStartTimes(localID: localID, loop: loop)
        let shellDependencies = JobShell.Dependencies(
            localID: localID, journal: storage.journal.journal, store: storage.store, outputs: outputs,
            peers: bulk,
            limits: setup.limits, fingerprint: storage.fingerprint, scenes: locator,
            isolation: TaskIsolation(
                command: setup.childCommand, store: storage.store, files: files, python: setup.python),
            crashLog: try TaskCrashLog(folder: setup.data), disks: disks,
            encode: { WireHeader.encode($0) }, logger: logger, delegate: setup.delegate,
            serving: ServingPriority { tally.counts.sent["scene"]?.bytes ?? 0 },
            functions: setup.functions(localID: localID, bulk, loop))
        shell = JobShell(shellDependencies) { event in
            tally.note(event)
            computedTasks.note(event)
            weakNode.node?.queryHandler.histories.note(event)
            loop.post(.job(event))
        }
        self.computedTasks = computedTasks
        recomputations = Recomputations(shell, folder: storage.folder.path("verify"))
        scrubber = Scrubber(shell) {
            loop.readStateBlocking(within: .seconds(30)) { $0.jobs?.jobTable } ?? nil
        }
        let queryHandler = try setup.makeQueryHandler(localID: localID, shell, scenes, endpoints, loop, tally)
        self.queryHandler = queryHandler
        items = LocalItems(
            journal: storage.journal.journal, store: storage.store, outputs: outputs, roots: roots,
            answer: { try queryHandler.answer($0) }, extensionFile: { queryHandler.nodeExtension?.path($0) })
        let sealing = SealingKeys(storage.persisted.keys, members: members)
        var options = Transport.Options(
            identity: storage.identity, start: startID, keys: sealing, listen: setup.listen)
        options.isOwnUserOnly = setup.isOwnUserOnly
        transport = Transport(
            options, bulk: { weakNode.node?.receiver(of: $0) }, report: { weakNode.node?.handle($0) })
        links = NodeLinks(
            identity: storage.identity, transport: transport, tally: tally, nodeLog: nodeLog, logger: logger)
        weakNode.node = self
    }

    /// Listens and joins the cluster.
    ///
    /// - Returns: the port of TCP and UDP.
    /// - Throws: `ListenFailure`.
    public func start() async throws -> Int {
        let owned = storage.owned.withLock { exchange(&$0, with: [:]) }
        let restored = try restoredJobs(from: storage.journal, owned: owned).map(Input.job)
        let port = try await transport.open()
        links.listens(at: port)
        let advertised = setup.advertise.map { $0.text.hasSuffix(":0") ? $0.with(port: port) : $0 }
        let address = advertised ?? setup.listen.specific(port: port) ?? Address("")
        instructions.begin { [weak self] in try self?.execute($0, from: $1) }
        shell.maxFreeBytes.withLock { $0 = { [weak self] in self?.maxFreeBytes(enough: $0) ?? .max } }
        restoreCredentialHosts(from: storage.persisted.keys)
        shell.allowCredentialHosts.withLock {
            $0 = { [weak self] in self?.allowCredentialHosts(of: $0, by: $1) }
        }
        shell.requestReplicaCheck.withLock { handler in
            handler = { [weak self] id in
                Task { if let self, let job = await self.job(id) { _ = await self.checker.check(job) } }
            }
        }
        loop.start(setup.node(id, startID, at: address, engine, storage.persisted), first: restored)
        if !setup.seeds.isEmpty { lookUp(SeedNames(setup.seeds), after: .zero) }

        queryHandler.nodeExtension?.start()
        queryHandler.scenes.disk.start { [weak shell] in shell.map { $0.pool.count > 0 } ?? false }
        if let keyAtStart { loop.post(.keys(keyAtStart)) }
        if setup.delegate == nil, setup.scrubs { scrubber.start() }
        shell.dependencies.disks.start(probesWhenOK: setup.delegate == nil)
        shell.purgeJournal()
        if let seconds = setup.keepJobs { loop.post(.job(.keepEnded(.seconds(seconds)))) }
        for crashes in shell.dependencies.crashLog.count() {
            logger.warning(
                "an earlier process of this node crashed while running tasks of job \(crashes.job)",
                metadata: ["tasks": "\(crashes.tasks.keys.sorted().map { "\($0)" }.joined(separator: " "))"])
            loop.post(.job(.died(crashes.job, plan: crashes.plan, crashes.tasks)))
        }
        queryHandler.copies?.start(
            OutputUploader.ClusterAccess(
                jobs: { [weak self] in await self?.headersWithOutputs() ?? [] },
                status: { [weak self] in await self?.copies.status(of: $0, from: $1) },
                suspect: { [scrubber] in _ = scrubber.status(of: $0) }, shell: shell))
        return port
    }

    /// Announces the shutdown to the cluster, stops all work, and closes all resources.
    public func shutDown(_ farewell: Farewell = .restarting) async {
        loop.post(.shutDown(setup.isGuest ? .left : farewell))
        await waiters.ended(within: .seconds(3))
        await queryHandler.copies?.shutDown()

        scrubber.stop()
        loop.stop()
        bulk.shutDown()
        queryHandler.live.flush()
        queryHandler.histories.shutDown()
        queryHandler.images.shutDown()
        queryHandler.nodeExtension?.shutDown()
        thumbnailThreads.close()
        queryThreads.shutDown()
        recomputations.shutDown()
        queryHandler.scenes.disk.shutDown()
        shell.shutDown()
        scrubber.shutDown()
        PeerFileSystem.end(source)
        computedTasks.flush()
        servingThreads.shutDown()
        await uplink.shutDown()
        await transport.shutDown()
        disk.sync {}
        do { try storage.journal.journal.close() } catch { logger.warning("\(error)") }
        storage.folder.release()
        waiters.depart(.shutDown)
    }

    /// Reads the protocol's state between two of its steps.
    func readState<T: Sendable>(_ question: @escaping @Sendable (Node) -> T) async -> T {
        await loop.readState(question)
    }

    func post(_ event: JobEvent) { loop.post(.job(event)) }

    func post(_ input: Input) { loop.post(input) }

    // MARK: Callbacks

    /// Handles a transport event on the transport's thread.
    private func handle(_ event: TransportEvent) {
        switch links.meaning(of: event) {
        case .input(let input): loop.post(input)
        case .bulkFailed(let peer, let isLost): bulk.linkFailed(peer, isLost: isLost)
        case .nothing: break
        }
    }

    /// Returns the receiver for a bulk link: the client for an outgoing link, or else a new server.
    private func receiver(of link: BulkLink) -> any BulkReceiver {
        guard let dial = link.dial else {
            return BulkServer(
                link, items: items, instructions: instructions, tally: tally, threads: servingThreads,
                uplink: uplink, logger: logger)
        }
        links.bulkEstablished(dial, with: link.peer.id)
        return bulk.linkEstablished(link)
    }

    /// Resolves the seeds' host names periodically, and reports the addresses to the protocol.
    private func lookUp(_ names: SeedNames, after pause: Duration) {
        DispatchQueue.global().asyncAfter(deadline: .now() + pause.inSeconds) { [weak self] in
            guard let self, !shell.isClosing.isSet else { return }
            var names = names
            let selfAddresses = links.localAddresses
            let found = names.found().filter { !selfAddresses.contains($0) }
            if !found.isEmpty { loop.post(.seedsFound(found)) }
            lookUp(names, after: SeedNames.pause)
        }
    }

    /// Dials a bulk link to a member at the address of its record.
    private func dialBulk(_ peer: NodeID) {
        loop.ask { [links, bulk] node in
            guard let address = node.membership.table[peer]?.record.claim.address, !address.text.isEmpty
            else { return bulk.linkFailed(peer) }
            links.dialBulk(peer, at: address)
        }
    }

    // MARK: Effects

    private func perform(_ effect: Effect, _ loop: NodeLoop) {
        switch effect {
        case .sendDatagram(let datagram, let address): links.send(datagram, to: address)
        case .lookUp(let address): transport.forget(address)
        case .sendFrame(let frame, let peer): links.send(frame, to: peer)
        case .dial(let target): links.dial(target)
        case .closeLink(let peer): transport.close(peer)
        case .sign(let claim):
            endpoints.web.withLock { $0.clusterAddress = claim.address.text }
            noteDrain(claim.engine?.isDraining == true)
            nodeLog.signed(claim)
            loop.post(.signed(links.sign(claim)))
            // This node may have dropped a conflicting address since the last member joined.
            nodeLog.warnOfAddresses(loop)
        case .persist(let fact, let ticket): disk.async { self.write(fact, ticket, loop) }
        case .publish(let change):
            knownMembers.withLock { _ = $0.insert(change.id) }
            nodeLog.published(change, loop)
            bulk.memberChanged(change.id, to: change.status)
            queryHandler.memberChanged(change)
        case .useKeys(let keys):
            NodeCredentials.setJobHosts(keys.hosts.listed)
            transport.use(SealingKeys(keys, members: knownMembers.withLock { $0 }))
        case .keysRefused(let refusal):
            logger.debug("keys: \(refusal)")
            waiters.keysRefused(refusal)
        case .job(let action): perform(action)
        case .ready:
            readiness.withLock { $0 = true }
            loop.ask { [nodeLog] _ in nodeLog.timeline.withLock { $0.hasTriedSeeds = true } }
            logger.info("ready: tried every seed")
        case .refusedOutdated(let record): logger.warning("\(ClusterWarning(outdated: record).text)")
        case .dropped(let peer, let reason): logger.debug("dropped a message from node \(peer): \(reason)")
        case .exit(let reason): handleExit(reason)
        }
    }

    /// Handles the protocol's exit. A clone of another node discards its key, to restart as a new node.
    private func handleExit(_ reason: ExitReason) {
        guard reason == .anotherMachineHasOurKey else {
            if reason != .farewellSaid { logger.error("stopping this node: \(reason.sentence)") }
            return waiters.exited(
                reason, departure: reason == .farewellSaid ? nil : .stopped(reason.sentence))
        }
        do {
            let aside = try storage.keyFile.setAside(id)
            logger.warning(
                """
                another machine uses this node's key and has run for longer: this node is a copy, such as a \
                cloned machine or a restored backup. It continues as a new node; the old key is now \(aside)
                """)
            waiters.exited(reason, departure: .renewed)
        } catch {
            logger.error("stopping this node: \(reason.sentence) (\(error))")
            waiters.exited(reason, departure: .stopped(reason.sentence))
        }
    }

    private func write(_ fact: DurableFact, _ ticket: UInt64, _ loop: NodeLoop) {
        do {
            try storage.journal.write(fact)
            let lastEpoch = storage.persisted.epoch
            if case .epoch(let epoch) = fact, epoch > lastEpoch + 1 {
                logger.warning(
                    """
                    other nodes know of \(epoch - 1) starts of this node, but its disk records only \
                    \(lastEpoch), probably because a snapshot was restored; continuing as start \(epoch)
                    """)
            }
            if ticket != 0 { loop.post(.persisted(ticket)) }
        } catch {
            logger.error("\(error)")
            if ticket != 0 { loop.post(.persistFailed(ticket)) }
        }
    }

    private func perform(_ action: JobAction) {
        queryHandler.note(action)
        switch action {
        case .acknowledged(let job, let request, let copies):
            waiters.submitted(Waiters.Submission(job: job, request: request), .success(copies))
        case .refused(let job, let request, let refusal):
            waiters.submitted(Waiters.Submission(job: job, request: request), .failure(refusal))
        case .answered(_, let number, let answer): waiters.answered(number, answer)
        case .conflict(let job, let task, let one, let other):
            logger.error(
                "job \(job): task \(task) has two different results, \(one) and \(other); the job fails")
        case .drop(let peer, let reason):
            logger.warning("closed the session with node \(peer): \(reason)")
            transport.close(peer)
        case .drained(let isWhole):
            if !isWhole {
                logger.warning("leaving by force; any data that only this node has is lost to the cluster")
            }
            logger.notice("drained; leaving the cluster")
            waiters.depart(.drained)
        case .changed(let header):
            nodeLog.job(header)
            startTimes.headerChanged(header)
            shell.perform(action)
            jobChanges.publish(header)
        case .erase(let header):
            guard shell.needs.withLock({ $0.erased.remove(header.id) == nil }) else { return }
            computedTasks.forget(header.id)
            shell.perform(action)
        case .checkOutputs(let job, let question): scrubber.check(question, about: job)
        default: shell.perform(action)
        }
    }
}

extension ClusterNode.Setup {
    /// Creates the protocol's state machine for this node.
    fileprivate func node(
        _ id: NodeID, _ start: StartID, at address: Address, _ engine: EngineState, _ persisted: Persisted
    ) -> Node {
        Node(
            Membership.Identity(id: id, start: start, address: address, engine: engine, name: name),
            persisted: persisted, seeds: seeds, generator: SeededGenerator(seed: RandomBytes.number()))
    }
}

/// A weak reference from a node's components to the node, which is nil during initialisation.
private final class WeakNodeReference: Sendable {
    private struct Weak { weak var node: ClusterNode? }

    private let held = Mutex(Weak())

    var node: ClusterNode? {
        get { held.withLock { $0.node } }
        set { held.withLock { $0.node = newValue } }
    }
}
