import API
import Blobs
import Cluster
import Engine
import Foundation
import Journals
import Logging
import Mosaic
import Raster
import Synchronization
import Threads
import Transport
import Wire

// The parts of a node that take more than a line to make.

extension ClusterNode.Setup {
    /// - Throws: `RuntimeError` for a key or an address of an impossible size.
    func check() throws {
        guard SealingKeys.secretSizes.contains(secret.count) else {
            throw RuntimeError(
                "the cluster key has \(secret.count) bytes; create one with arbutus key new")
        }
        guard name.utf8.count <= WireRecord.nameByteLimit else {
            throw RuntimeError("a node's name has at most \(WireRecord.nameByteLimit) bytes: \(name)")
        }
        if let point = MountTable.now().missing(above: NamedFolder(data).path) {
            throw RuntimeError(
                "cannot use the data folder \(data): \(point) is not mounted, though /etc/fstab lists it; "
                    + "run: mount \(point)")
        }
        for address in [advertise ?? listen, listen] + seeds
        where address.text.utf8.count > 255 {
            throw RuntimeError(
                "the address \(address.text.prefix(40))… has \(address.text.utf8.count) bytes, "
                    + "and the limit is 255; use a shorter name or an IP address")
        }
    }

    /// The folder of mosaics, where the operator named one outside the data folder.
    var namedOutputs: NamedFolder? {
        let (named, own) = (NamedFolder(outputs), NamedFolder(data))
        return named.path.hasPrefix(own.path + "/") ? nil : named
    }

    /// The folders that other nodes may read; the log names those that nobody can read.
    func roots() -> SceneRoots {
        let roots = SceneRoots(sceneRoots)
        for root in sceneRoots {
            do { _ = try roots.status(root) } catch {
                logger.warning("cannot share the scenes in a folder of work.scene_roots: \(error)")
            }
        }
        return roots
    }

    /// The scenes on the nodes' disks, and the catalogues by whichever living node has the credentials.
    ///
    /// - Throws: a sentence when what is read of the scenes cannot be kept in the data folder.
    func sceneServices(
        own: NodeID, _ peers: any PeerFiles, _ loop: NodeLoop
    ) throws -> (ClusterScenes, ClusterServices) {
        let walk = try SceneWalk(
            roots: sceneRoots, data: data, passingOver: [data, outputs])
        let disk = DiskScenes(walk, name: name.isEmpty ? nil : name, logger: logger)
        let scenes = ClusterScenes(own: own, disk: disk, peers: peers, members: loop.liveMembers)
        let services = ClusterServices(
            own: own, peers: peers, members: loop.liveMembers, search: scenes.searching(search),
            signer: signer,
            catalogues: DiskCatalogue(disk: disk, services: catalogues))
        return (scenes, services)
    }

    /// What the node offers to jobs when it starts.
    func engine(_ fingerprint: String, _ roots: SceneRoots) -> EngineState {
        var engine = EngineState(
            fingerprint: Digest(of: Array(fingerprint.utf8)), slots: limits.threads,
            memory: MemoryNeed.forWorkers(within: limits))
        engine.isGuest = isGuest
        // The processes of `run` that work together write one output folder.
        engine.supportsPartitions = owner == nil
        if owner == nil { engine.freeBytes = RoomWatch.freeBytes(in: [data, outputs]) }
        if roots.roots.count <= EngineState.maxSceneRoots {
            engine.sceneRoots = roots.roots.map(SceneAbsentees.hash)
        }
        return engine
    }

    /// Watches the node's disks, and tells the protocol of their room.
    func room(_ store: BlobStore, _ engine: EngineState, _ loop: NodeLoop) -> RoomWatch {
        let offered = Monitor(engine)
        let offer = { @Sendable (change: (inout EngineState) -> Void) in
            offered.withLock {
                change(&$0)
                loop.post(.job(.engineChanged($0)))
            }
        }
        let watch = RoomWatch(
            store: store, logger: logger,
            isEnough: { [data, outputs] in
                RoomWatch.isEnough(data) && RoomWatch.isEnough(outputs) && OutputStore.isThere(outputs)
            },
            tell: { hasRoom in offer { $0.hasRoom = hasRoom } })
        if owner == nil {
            watch.followFreeBytes(in: [data, outputs], from: engine.freeBytes) { bytes in
                offer { $0.freeBytes = bytes }
            }
        }
        return watch
    }

    /// What answers questions about the node and its jobs.
    func answers(
        own: NodeID, _ shell: JobShell, _ scenes: ClusterScenes, _ endpoints: NodeEndpoints, _ loop: NodeLoop,
        _ tally: NodeTally
    ) throws -> NodeAnswers {
        let part = try self.part?(
            ExtensionContext(
                own: own, folder: data, peers: shell.parts.peers, members: loop.liveMembers, logger: logger))
        let (name, limits) = (self.name, self.limits)
        let histories = JobHistories(shell.parts, contents: shell.contents, name: name)
        shell.histories.withLock { $0 = histories }
        let live = LiveJobs(contents: shell.contents, histories: histories) { loop.ask($0) }
        let pictures = MosaicPictures(
            contents: shell.contents, store: shell.parts.store, outputs: shell.parts.outputs,
            scenes: shell.parts.scenes,
            remote: RemotePixels(own: own, peers: shell.parts.peers) { job in
                loop.lookNow { $0.jobs?.coordinators[job]?.holders } ?? nil
            }
        ) { job in loop.lookNow { $0.jobs?.book[job] } ?? nil }
        let begin = MonotonicClock().now
        let log = ActivityLog()
        log.follow(tally)
        let survey = DiskSurvey(data: data, outputs: shell.parts.outputs, store: shell.parts.store)
        endpoints.web.withLock { $0.advertised = webAdvertise }
        let services = shell.parts.scenes.services
        let copies = store.map { StoreCopies($0, shell.parts, name: name) }
        let status = { @Sendable (change: StateChange) in change.status(loop, shell) }
        return NodeAnswers(
            live: live, histories: histories, pictures: pictures, services: services, scenes: scenes,
            planning: shell.planningService,
            copies: copies, part: part, status: status
        ) {
            let room = survey.room
            guard let work = loop.lookNow({ node in WorkNow(node, room) }) else { return nil }
            let web = endpoints.web.withLock { $0 }
            return NodeFacts(
                node: "\(own)", name: name.isEmpty ? nil : name, version: ArbutusVersion.string,
                load: NodeFacts.machineLoad,
                cores: MachineSize.cores, memory: ResidentMemory.bytes(),
                memoryLimit: limits.memory, slots: limits.threads, running: work.running,
                queued: work.queued, coordinates: work.coordinates,
                uptime: (MonotonicClock().now - begin).seconds.rounded(),
                web: web.isEncrypted ? nil : web.address, pages: web.isEncrypted ? web.url : web.advertised,
                share: endpoints.share.withLock { $0 },
                shareState: endpoints.shareState.withLock { $0 }, room: work.room,
                drain: work.duties?.sentence(on: own), activity: log.activity,
                hungReads: NodeFacts.hungSources,
                certificateExpiry: endpoints.certificateExpiry.withLock { $0 },
                steals: live.steals.sorted { $0.key < $1.key }.flatMap { victim, thieves in
                    thieves.sorted { $0.key < $1.key }.map {
                        NodeFacts.Steals(victim: "\(victim)", thief: "\($0.key)", count: $0.value)
                    }
                })
        }
    }
}

/// What a node has on its disk, opened.
final class NodeStorage: Sendable {
    let folder: DataFolder
    let identity: NodeIdentity
    let keyFile: NodeKeyFile
    let journal: NodeJournal
    let store: BlobStore
    let outputs: OutputStore
    /// What each job had in the folder of mosaics; the start takes it away.
    let owned = Mutex<[JobID: Set<ContentHash>]>([:])
    /// What names the node's engine.
    let fingerprint: String
    /// The key file's key.
    let keys: KeyTable
    /// What the disk knew of earlier starts.
    let persisted: Persisted

    /// - Throws: a sentence: the folder is in use or cannot be written, or the key file is damaged.
    init(_ setup: ClusterNode.Setup) throws {
        let logger = setup.logger
        folder = try DataFolder(setup.data, isTemporary: setup.isTemporary) { logger.notice("\($0)") }
        keyFile = NodeKeyFile(path: folder.path("node.key"), machine: NodeKeyFile.machineName())
        let (identity, origin) = try keyFile.load()
        logger.info("\(origin)", metadata: ["id": "\(identity.id)"])
        self.identity = identity
        let opened = try ClusterNode.journal(
            folder.path("journal.sqlite"), isOldNode: origin == .kept, logger)
        if folder.wasOpen, let file = opened.exposed.first, try opened.value("keys") != nil {
            logger.warning(
                """
                other users of this machine could read the cluster key in \(file); this node has closed the \
                file. If you do not trust them, change the key; see arbutus key
                """)
        }
        journal = NodeJournal(journal: opened, logger: logger)
        store = try BlobStore(folder: setup.blobs ?? folder.path("store"), limit: setup.storeLimit)
        Downloads.keep(in: store.folder)
        outputs = try Self.outputs(setup, node: identity.id, opened)
        let found = try FoundOutputs(
            outputs: outputs, journal: opened, own: identity.id, logger: logger, content: setup.found
        ).restore()
        fingerprint = try setup.fingerprint()
        keys = KeyTable(first: SealingKeys.name(of: setup.secret), secret: setup.secret)
        persisted = try journal.persisted(firstKey: keys)
        owned.withLock { $0 = found }
    }

    /// Opens the folder of mosaics, unless it lies on a share that is not there.
    private static func outputs(
        _ setup: ClusterNode.Setup, node: NodeID, _ journal: Journal
    ) throws -> OutputStore {
        let open = { try OutputStore(folder: setup.outputs, node: "\(node)") }
        guard let named = setup.namedOutputs else { return try open() }
        let isKnown = try journal.value("outputs").map { String(decoding: $0, as: UTF8.self) } == named.path
        if let absence = named.absence(mark: isKnown ? "manifests" : nil) {
            throw RuntimeError("cannot use outputs.store: \(absence)")
        }
        if access("\(named.path)/manifests", F_OK) != 0 { setup.logger.notice("\(named.newness)") }
        let outputs = try open()
        if !isKnown { try journal.setValue("outputs", Array(named.path.utf8)) }
        return outputs
    }
}

extension ClusterNode {
    /// Opens the journal, and says in the log what is wrong with it.
    ///
    /// - Parameter isOldNode: the node's key is not new.
    static func journal(_ path: String, isOldNode: Bool, _ logger: Logger) throws -> Journal {
        // A first start that failed, as with a port in use, leaves a journal in which nothing was ever known.
        let isGone = isOldNode && !FileManager.default.fileExists(atPath: path)
        let journal = try Journal(path: path)
        if let recovery = journal.recovery { logger.warning("\(recovery)") }
        if isGone {
            logger.warning(
                """
                the journal of this node is missing: what only this node knew is lost, and other nodes will \
                send it the rest
                """)
        }
        return journal
    }
}

/// Where else a node can be reached: what it tells others of its web API and its data share.
final class NodeEndpoints: Sendable {
    /// Where the web API is.
    let web = Mutex(WebEndpoint())
    /// When its TLS certificate expires, in seconds since 1970.
    let certificateExpiry = Mutex<Int?>(nil)
    /// Whether it answers requests of the data share; nil: it has none.
    let share = Mutex<Bool?>(nil)
    let shareState = Mutex<ShareState?>(nil)
}

extension NodeLoop {
    /// Looks at the node between two of its steps.
    func look<T: Sendable>(_ question: @escaping @Sendable (Node) -> T) async -> T {
        await withCheckedContinuation { continuation in ask { continuation.resume(returning: question($0)) } }
    }

    /// Members that are alive; none when the protocol's thread does not answer, as at the end.
    func liveMembers() -> [NodeID] {
        lookNow(within: .seconds(5)) { node in
            node.membership.table.rows.filter { $0.standing == .alive }.map(\.id)
        } ?? []
    }

    /// Release 0.5.0 asks a job's holders for all of its files. Returns the function that gets it those of
    /// partitions.
    func relay(through peers: any PeerFiles) -> @Sendable (Range<Int>, Digest, NodeID) -> [UInt8]? {
        { [self] range, file, asker in
            guard let view = lookNow({ $0.jobs?.view }) ?? nil, view[asker]?.supportsPartitions == false
            else { return nil }
            let others = view.others.map(\.id)
            // The asker is told that the file is absent, and tries the other holder.
            return others.isEmpty ? nil : try? peers.bytes(range, of: .output(file), from: others)
        }
    }

    /// Members that are away and may come back; nil when the node does not tell in time.
    func missingMembers() -> SceneAbsentees? { lookNow { SceneAbsentees($0) } }

    /// Looks at the node between two of its steps; blocks for a while. Nil when it does not
    /// answer.
    func lookNow<T: Sendable>(
        within span: Duration = .seconds(1), _ question: @escaping @Sendable (Node) -> T
    ) -> T? {
        let answer = Awaited<T>()
        ask { answer.give(.success(question($0))) }
        guard let value = try? answer.wait(atMost: span) else {
            return nil
        }
        return value
    }
}

/// A node's work at a moment.
private struct WorkNow: Sendable {
    var running = 0
    var queued = 0
    var coordinates = 0
    /// With the titles of its jobs; what was deleted since the disks were surveyed is not named.
    var room: NodeRoom?
    /// What it has to hand on; nil unless it is being drained.
    var duties: Duties?

    init(_ node: Node, _ room: NodeRoom?) {
        self.room = room
        guard let jobs = node.jobs else { return }
        if node.isDraining { duties = jobs.duties(now: MonotonicClock().now) }
        var sizes: [JobID: Int] = [:]
        for job in room?.largest ?? [] {
            guard let id = JobID(job.job), jobs.book[id]?.isDeleted != true else { continue }
            // Sheets count for their mosaic.
            sizes[jobs.book[id].flatMap(jobs.book.whole)?.id ?? id, default: 0] += job.bytes
        }
        let largest = sizes.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.prefix(5)
        self.room?.largest = largest.map { id, bytes in
            NodeRoom.Job(job: "\(id)", title: jobs.book[id]?.title ?? "", bytes: bytes)
        }
        coordinates = jobs.coordinators.values.count { $0.header.isLive }
        (running, queued) = jobs.worker.load
    }
}
