import Blobs
public import Cluster
public import Engine
import Foundation
import Journals
public import Logging
import Raster
public import Scenes
import Sodium
import Synchronization
import Threads
import Transport
import Wire

/// A node of the cluster: the protocol's thread, the network, the disk and the workers, tied together. It
/// decides nothing: what happened goes into the protocol, what the protocol asks for is carried out.
public final class ClusterNode: Sendable {
    /// How a node is made.
    public struct Setup: Sendable {
        /// What people call it: at most 64 bytes. Others learn it, and nothing is decided by it.
        public var name: String
        /// Journal, key and blob store.
        public var data: String
        public var listen: Address
        /// Told to others; nil: the address that they see.
        public var advertise: Address?
        /// Where browsers reach this node's pages, as a URL; nil: where its web API listens.
        public var webAdvertise: String?
        public var seeds: [Address]
        /// The cluster's secret, 16 to 64 bytes.
        public var secret: [UInt8]
        /// Whether nodes of other users of this machine are refused, root's excepted.
        public var isOwnUserOnly = false
        /// It may vanish at any time, and leaves for good when it is shut down (Members.md, Guests).
        public var isGuest = false
        /// The data folder was made for this process alone.
        public var isTemporary = false
        /// The plan of the result that `viewing` has laid into its store.
        var found: JobContent?
        /// The command whose one job the node works on; nil: it takes any.
        public var owner: (any JobOwner)?
        public var limits: MachineLimits
        /// The folder of finished mosaics.
        public var outputs: String
        /// Where they are copied besides; nil: nowhere.
        public var store: StoreSettings?
        /// The folder of the blob store; nil: in the data folder.
        public var blobs: String?
        /// Bytes of the blob store; nil: its default.
        public var storeLimit: Int?
        /// Seconds after which finished jobs are deleted in the whole cluster; nil: never.
        public var keepJobs: Double?
        /// Folders from which other nodes may read scene files.
        public var sceneRoots: [String] = []
        /// Looks for the scenes of jobs that have a search, with this node's services and credentials.
        public var search: SceneSearching?
        /// Signs the files of such scenes with this node's credentials.
        public var signer: (any FileSigner)?
        /// Shows services and their scenes to people who choose some.
        public var catalogues: (any SceneCatalogues)?
        public var logger: Logger
        /// Makes the part that the node carries beside its jobs; nil: it has none.
        package var part: (@Sendable (ExtensionContext) throws -> any NodeExtension)?
        /// The command that renders a task in a process of its own, with the program's path first.
        public var childCommand = TaskIsolation.ownCommand
        /// Whether this node looks for a scene file on its own disk. For tests, in which nodes share one.
        var sees: @Sendable (String) -> Bool = { _ in true }
        /// Whether it reads its mosaics through in the background. For tests, which damage them on purpose.
        package var scrubs = true
        /// Free bytes where a folder lies. For tests, in which a disk is small.
        var free: @Sendable (String) -> Int = DiskSurvey.free
        /// What names this node's engine. For tests, in which nodes share one.
        var fingerprint: @Sendable () throws -> String = { try EngineFingerprint().text }

        public init(
            name: String = "", data: String, listen: Address, seeds: [Address], secret: [UInt8],
            limits: MachineLimits,
            outputs: String, logger: Logger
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
    /// Headers that are new or changed.
    let jobChanges = Listeners<JobHeader>()
    let answers: NodeAnswers
    let grids = GridCache()
    /// Threads that wait for other nodes' answers, or for pixels.
    let asking = TransferQueue(atOnce: 8)
    /// Threads for thumbnails, which may be dropped.
    let looking = TransferQueue(atOnce: 6)
    private let storage: NodeStorage
    private let disk = DispatchQueue(label: "arbutus facts")
    /// Who ever was a member: a key that denying narrowed admits these, so that they can be given the next.
    private let knownMembers: Mutex<Set<NodeID>>
    private let serving = TransferQueue(atOnce: 8)
    /// The protocol's thread.
    let loop: NodeLoop
    let transport: Transport
    let wires: NodeLinks
    /// Asks other nodes for bytes.
    let bulk: BulkClient
    let uplink: UplinkWatch
    let endpoints = NodeEndpoints()
    let instructions = PeerInstructions()
    let keyRequests = AsyncMutex()
    let tally = NodeTally()
    let madeLog: MadeLog
    let beginnings: JobBeginnings
    let recomputations: Recomputations
    let scrubber: Scrubber
    let nodeLog: NodeLog
    /// A key of the key file that the journal does not know: installed at the start.
    private let keyAtStart: KeyRequest?
    /// Every seed was tried.
    let readiness = Mutex(false)
    let storeCount = Mutex<(usage: BlobStore.Usage, at: ContinuousClock.Instant)?>(nil)
    /// The protocol has said that this node is being drained.
    let isLeaving = Mutex(false)
    /// Threads that wait for what other nodes do.
    let operations = DispatchQueue(label: "arbutus operations", attributes: .concurrent)
    /// Under which GDAL knows our way to peers' files.
    private let source: UInt64
    private let setup: Setup
    /// Free where the mosaics lie.
    var freeBytes: Int { setup.free(setup.outputs) }
    /// Where journal, key and results are.
    var dataFolder: String { setup.data }
    private let startID = StartID(bits: RandomBytes.number())
    private let engine: EngineState
    /// What other nodes may read here.
    private let items: LocalItems

    /// Opens folder, key, journal and store; nothing is on the network yet.
    ///
    /// - Throws: a sentence: the folder is in use or cannot be written, the key file is damaged, the secret
    ///   has an impossible size.
    public init(_ setup: Setup) throws {
        try setup.check()
        let (logger, tally) = (setup.logger, self.tally)
        (self.setup, self.logger, nodeLog) = (setup, logger, NodeLog(logger))
        let storage = try NodeStorage(setup)
        let own = storage.identity.id
        (self.storage, id, outputs) = (storage, own, storage.outputs)
        let members = Set(storage.persisted.peers.map(\.id))
        knownMembers = Mutex(members)
        keyAtStart = nodeLog.keyFile(storage.keys, beside: storage.persisted.keys)

        // The parts that call the node do so from `start` on, when it is there.
        let caller = NodeCaller()
        let loop = NodeLoop { effect, loop in caller.node?.perform(effect, loop) }
        let meter = LinkMeter { loop.post(.job(.linkMeasured($0))) }
        let bulk = BulkClient(tally: tally, meter: meter) { caller.node?.dialBulk($0) }
        uplink = UplinkWatch(logger: logger) { loop.post(.job(.saturated($0))) }
        (self.loop, self.bulk) = (loop, bulk)

        let roots = setup.roots()
        let files = PeerScenes(own: own, roots: roots, peers: bulk)
        source = PeerFileSystem.begin(files)
        let (scenes, services) = try setup.sceneServices(own: own, bulk, loop)
        let finder = SceneLocator(
            own: own, roots: roots, sees: setup.sees, peers: bulk, members: loop.liveMembers,
            missing: loop.missingMembers, files: files, source: source, services: services,
            lists: { scenes.all() }, cluster: loop.outline(ownName: setup.name))
        engine = setup.engine(storage.fingerprint, roots)
        let room = setup.room(storage.store, engine, loop)
        let madeLog = MadeLog(journal: storage.journal.journal, room: room, logger: logger)
        beginnings = JobBeginnings(own: own, loop: loop)
        let work = JobShell.Parts(
            own: own, journal: storage.journal.journal, store: storage.store, outputs: outputs, peers: bulk,
            limits: setup.limits, fingerprint: storage.fingerprint, scenes: finder,
            isolation: TaskIsolation(command: setup.childCommand, store: storage.store, files: files),
            ledger: try TaskLedger(folder: setup.data), room: room,
            encode: { WireHeader.encode($0) }, logger: logger, owner: setup.owner,
            serving: ServingPriority { tally.counts.sent["scene"]?.bytes ?? 0 })
        shell = JobShell(work) { event in
            tally.note(event)
            madeLog.note(event)
            caller.node?.answers.histories.note(event)
            loop.post(.job(event))
        }
        self.madeLog = madeLog
        recomputations = Recomputations(shell, folder: storage.folder.path("verify"))
        scrubber = Scrubber(shell) { job in loop.lookNow(within: .seconds(30)) { $0.jobs?.book[job] } ?? nil }
        let answers = try setup.answers(own: own, shell, scenes, endpoints, loop, tally)
        self.answers = answers
        items = LocalItems(
            journal: storage.journal.journal, store: storage.store, outputs: outputs, roots: roots,
            answer: { try answers.answer($0) }, partFile: { answers.part?.path($0) },
            relay: loop.relay(through: bulk))
        let sealing = SealingKeys(storage.persisted.keys, members: members)
        var options = Transport.Options(
            identity: storage.identity, start: startID, keys: sealing, listen: setup.listen)
        options.isOwnUserOnly = setup.isOwnUserOnly
        transport = Transport(
            options, bulk: { caller.node?.receiver(of: $0) }, report: { caller.node?.heard($0) })
        wires = NodeLinks(
            identity: storage.identity, transport: transport, tally: tally, nodeLog: nodeLog, logger: logger)
        caller.node = self
    }

    /// Listens and joins the cluster.
    ///
    /// - Returns: the port of TCP and UDP.
    /// - Throws: `ListenFailure` as a sentence.
    public func start() async throws -> Int {
        let owned = storage.owned.withLock { exchange(&$0, with: [:]) }
        let kept = try restoredJobs(from: storage.journal, owned: owned).map(Input.job)
        let port = try await transport.open()
        wires.listens(at: port)
        let advertised = setup.advertise.map { $0.text.hasSuffix(":0") ? $0.with(port: port) : $0 }
        let own = advertised ?? setup.listen.specific(port: port) ?? Address("")
        instructions.begin { [weak self] in try self?.obey($0, from: $1) }
        shell.maxRoom.withLock { $0 = { [weak self] in self?.maxRoom(enough: $0) ?? .max } }
        restoreCredentialHosts(from: storage.persisted.keys)
        shell.nameHosts.withLock { $0 = { [weak self] in self?.nameHosts(of: $0, by: $1) } }
        shell.suspect.withLock { suspect in
            suspect = { [weak self] id in
                Task { if let self, let job = await self.job(id) { _ = await self.checker.check(job) } }
            }
        }
        loop.start(setup.node(id, startID, at: own, engine, storage.persisted), first: kept)
        if !setup.seeds.isEmpty { lookUp(SeedNames(setup.seeds), after: .zero) }
        answers.live.wake()
        answers.part?.start()
        answers.scenes.disk.start { [weak shell] in shell.map { $0.pool.count > 0 } ?? false }
        if let keyAtStart { loop.post(.keys(keyAtStart)) }
        if setup.owner == nil, setup.scrubs { scrubber.start() }
        shell.purgeJournal()
        if let seconds = setup.keepJobs { loop.post(.job(.keepEnded(.seconds(seconds)))) }
        for deaths in shell.parts.ledger.count() {
            logger.warning(
                "an earlier process of this node crashed while running tasks of job \(deaths.job)",
                metadata: ["tasks": "\(deaths.tasks.keys.sorted().map { "\($0)" }.joined(separator: " "))"])
            loop.post(.job(.died(deaths.job, plan: deaths.plan, deaths.tasks)))
        }
        answers.copies?.start(
            StoreCopies.Snapshot(
                jobs: { [weak self] in await self?.headersWithOutputs() ?? [] },
                standing: { [weak self] in await self?.copies.standing(of: $0, from: $1) },
                suspect: { [scrubber] in _ = scrubber.status(of: $0) }, shell: shell))
        return port
    }

    /// Takes leave of the cluster, stops the work and closes everything.
    public func shutDown(_ farewell: Farewell = .restarting) async {
        loop.post(.shutDown(setup.isGuest ? .left : farewell))
        await waiters.ended(within: .seconds(3))
        await answers.copies?.shutDown()
        answers.live.stop()
        scrubber.stop()
        loop.stop()
        bulk.shutDown()
        answers.histories.shutDown()
        answers.pictures.shutDown()
        answers.part?.shutDown()
        looking.close()
        asking.shutDown()
        recomputations.shutDown()
        answers.scenes.disk.shutDown()
        shell.shutDown()
        scrubber.shutDown()
        PeerFileSystem.end(source)
        madeLog.flush()
        serving.shutDown()
        await uplink.shutDown()
        await transport.shutDown()
        disk.sync {}
        do { try storage.journal.journal.close() } catch { logger.warning("\(error)") }
        storage.folder.release()
        waiters.depart(.shutDown)
    }

    /// Looks at the node between two of its steps.
    func look<T: Sendable>(_ question: @escaping @Sendable (Node) -> T) async -> T {
        await loop.look(question)
    }

    func post(_ event: JobEvent) { loop.post(.job(event)) }

    func post(_ input: Input) { loop.post(input) }

    // MARK: What the parts call

    /// A transport's event, on its thread.
    private func heard(_ event: TransportEvent) {
        switch wires.meaning(of: event) {
        case .input(let input): loop.post(input)
        case .bulkFailed(let peer, let isLost): bulk.linkFailed(peer, isLost: isLost)
        case .nothing: break
        }
    }

    /// Who takes the frames of a bulk link: the client, when we dialled, else a server.
    private func receiver(of link: BulkLink) -> any BulkReceiver {
        guard let dial = link.dial else {
            return BulkServer(
                link, items: items, instructions: instructions, tally: tally, threads: serving,
                uplink: uplink, logger: logger)
        }
        wires.bulkStands(dial, with: link.peer.id)
        return bulk.linkStands(link)
    }

    /// Tells the protocol again and again which addresses the names of its seeds have.
    private func lookUp(_ names: SeedNames, after pause: Duration) {
        DispatchQueue.global().asyncAfter(deadline: .now() + pause.inSeconds) { [weak self] in
            guard let self, !shell.isClosing.isSet else { return }
            var names = names
            let own = wires.ownAddresses
            let found = names.found().filter { !own.contains($0) }
            if !found.isEmpty { loop.post(.seedsFound(found)) }
            lookUp(names, after: SeedNames.pause)
        }
    }

    /// Dials a bulk link to a member at the address of its record.
    private func dialBulk(_ peer: NodeID) {
        loop.ask { [wires, bulk] node in
            guard let address = node.membership.table[peer]?.record.claim.address, !address.text.isEmpty
            else { return bulk.linkFailed(peer) }
            wires.dialBulk(peer, at: address)
        }
    }

    // MARK: Effects

    private func perform(_ effect: Effect, _ loop: NodeLoop) {
        switch effect {
        case .sendDatagram(let datagram, let address): wires.send(datagram, to: address)
        case .lookUp(let address): transport.forget(address)
        case .sendFrame(let frame, let peer): wires.send(frame, to: peer)
        case .dial(let target): wires.dial(target)
        case .closeLink(let peer): transport.close(peer)
        case .sign(let claim):
            endpoints.web.withLock { $0.clusterAddress = claim.address.text }
            noteDrain(claim.engine?.isDraining == true)
            loop.post(.signed(wires.sign(claim)))
            // We may have given up an address that is another node's, after the last member came.
            nodeLog.warnOfAddresses(loop)
        case .persist(let fact, let ticket): disk.async { self.write(fact, ticket, loop) }
        case .publish(let change):
            knownMembers.withLock { _ = $0.insert(change.id) }
            nodeLog.published(change, loop)
            bulk.memberChanged(change.id, to: change.standing)
            answers.memberChanged(change)
        case .useKeys(let keys):
            NodeCredentials.setJobHosts(keys.hosts.listed)
            transport.use(SealingKeys(keys, members: knownMembers.withLock { $0 }))
        case .keysRefused(let refusal):
            logger.debug("keys: \(refusal)")
            waiters.keysRefused(refusal)
        case .job(let action): perform(action)
        case .ready:
            readiness.withLock { $0 = true }
            logger.info("ready: tried every seed")
        case .dropped(let peer, let reason): logger.debug("dropped a message from node \(peer): \(reason)")
        case .exit(let reason): ended(reason)
        }
    }

    /// The protocol ends. A copy of another node gives its key up, so that it can begin again as a new one.
    private func ended(_ reason: ExitReason) {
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
                    other nodes know of \(epoch - 1) starts of this node, but its disk of only \(lastEpoch), \
                    probably because a snapshot was restored; continuing as start \(epoch)
                    """)
            }
            if ticket != 0 { loop.post(.persisted(ticket)) }
        } catch {
            logger.error("\(error)")
            if ticket != 0 { loop.post(.persistFailed(ticket)) }
        }
    }

    private func perform(_ action: JobAction) {
        answers.note(action)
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
            if !isWhole { logger.warning("leaving by force; what only this node has is lost to the cluster") }
            logger.notice("drained; leaving the cluster")
            waiters.depart(.drained)
        case .changed(let header):
            nodeLog.job(header)
            beginnings.heard(header)
            shell.perform(action)
            jobChanges.tell(header)
        case .erase(let header):
            guard shell.needs.withLock({ $0.erased.remove(header.id) == nil }) else { return }
            madeLog.forget(header.id)
            shell.perform(action)
        default: shell.perform(action)
        }
    }
}

extension ClusterNode.Setup {
    /// The protocol's value of this node.
    fileprivate func node(
        _ id: NodeID, _ start: StartID, at address: Address, _ engine: EngineState, _ persisted: Persisted
    ) -> Node {
        Node(
            Membership.Identity(id: id, start: start, address: address, engine: engine, name: name),
            persisted: persisted, seeds: seeds, generator: SeededGenerator(seed: RandomBytes.number()))
    }
}

extension Address {
    /// The address with the port that was really taken; nil when it stands for every address of the machine,
    /// so that others have to say which one they see.
    func specific(port: Int) -> Address? {
        guard let colon = text.lastIndex(of: ":") else { return nil }
        let host = text[..<colon]
        return ["0.0.0.0", "[::]", "::", "*", ""].contains(host) ? nil : Address("\(host):\(port)")
    }

    /// The same host with another port.
    func with(port: Int) -> Address {
        guard let colon = text.lastIndex(of: ":") else { return self }
        return Address("\(text[..<colon]):\(port)")
    }
}

/// The way from a node's parts back to the node. Nil before all of them are made, and when the node is gone.
private final class NodeCaller: Sendable {
    private struct Weak { weak var node: ClusterNode? }

    private let held = Mutex(Weak())

    var node: ClusterNode? {
        get { held.withLock { $0.node } }
        set { held.withLock { $0.node = newValue } }
    }
}
