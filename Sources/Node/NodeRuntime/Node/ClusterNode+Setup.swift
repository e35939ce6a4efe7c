import API
import Basics
import Blobs
import Cluster
import Engine
import Files
import Foundation
import Functions
import Journals
import Logging
import NodeDisk
import NodeScenes
import NodeState
import Platform
import Synchronization
import Threads
import Transfers
import Transport
import Wire

/// Validates a node's settings, and builds the node's larger components from them.
extension ClusterNode.Setup {
    /// - Throws: `RuntimeError` if the cluster key or an address has an invalid length.
    func check() throws {
        guard SealingKeys.secretSizes.contains(secret.count) else {
            throw RuntimeError(
                "the cluster key has \(secret.count) bytes; to create a valid key, run arbutus key new")
        }
        guard name.utf8.count <= WireRecord.nameByteLimit else {
            throw RuntimeError("a node's name may have at most \(WireRecord.nameByteLimit) bytes: \(name)")
        }
        if let point = MountTable.now().missing(above: ExternalFolder(data).path) {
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
    var namedOutputs: ExternalFolder? {
        let (named, dataFolder) = (ExternalFolder(outputs), ExternalFolder(data))
        return named.path.hasPrefix(dataFolder.path + "/") ? nil : named
    }

    /// Returns the scene folders that other nodes may read, and logs the unreadable ones.
    func roots() -> SceneRoots {
        let roots = SceneRoots(sceneRoots)
        for root in sceneRoots {
            do { _ = try roots.status(root) } catch {
                logger.warning("cannot share the scenes in a folder of work.scene_roots: \(error)")
            }
        }
        return roots
    }

    /// Creates the scene lists of the nodes' disks, and the catalogue access through nodes with credentials.
    ///
    /// - Throws: an error if the scene index cannot be stored in the data folder.
    func sceneServices(
        localID: NodeID, _ peers: any PeerFiles, _ loop: NodeLoop
    ) throws -> (ClusterScenes, ClusterServices) {
        let scanner = try SceneScanner(roots: sceneRoots, data: data, passingOver: [data, outputs])
        let disk = DiskScenes(scanner, name: name.isEmpty ? nil : name, logger: logger)
        let scenes = ClusterScenes(localID: localID, disk: disk, peers: peers, members: loop.knownLiveMembers)
        let services = ClusterServices(
            localID: localID, peers: peers, members: loop.liveMembers, search: scenes.searching(search),
            signer: signer,
            catalogues: DiskCatalogue(disk: disk, services: catalogues))
        return (scenes, services)
    }

    func functions(localID: NodeID, _ peers: any PeerFiles, _ loop: NodeLoop) -> NodeFunctions {
        NodeFunctions(
            python.map { PythonPool($0, slots: limits.threads) }, localID: localID, peers: peers, loop: loop,
            echo: functionOutput)
    }

    /// Returns the resources and capabilities that the node advertises at startup.
    func engine(_ storage: NodeStorage, _ roots: SceneRoots) -> EngineState {
        var engine = EngineState(
            fingerprint: Digest(of: Array(storage.fingerprint.utf8)), slots: limits.threads,
            memory: MemoryNeed.forWorkers(within: limits))
        (engine.isGuest, engine.python) = (isGuest, python?.environment?.fingerprint)
        // Cooperating `arbutus run` processes write one output folder, so they use no partitions.
        engine.supportsPartitions = delegate == nil
        if delegate == nil {
            engine.freeBytes = min(DiskSpace.free(data), DiskSpace.free(outputs))
            // Folders without an id all count as one.
            engine.disks = DiskStates(folderID: storage.outputs.folderID() ?? 0)
        }
        if roots.roots.count <= EngineState.maxSceneRoots {
            engine.sceneRoots = roots.roots.map(OfflineProviders.hash)
        }
        return engine
    }

    /// Creates the monitor that reports the states of the node's folders to the protocol.
    func diskMonitor(
        _ storage: NodeStorage, _ engine: EngineState, _ loop: NodeLoop,
        replaced: @escaping @Sendable (DiskFolder) -> Void
    ) -> DiskMonitor {
        DiskMonitor(
            probes: [
                .cache: .cache(storage.store), .mosaics: .mosaics(storage.outputs),
                .journal: .journal(storage.journal.journal, in: data),
            ], store: storage.store,
            first: DiskMonitor.Report(
                disks: engine.disks ?? DiskStates(folderID: 0), freeBytes: engine.freeBytes), logger: logger,
            report: { report in
                var new = engine
                new.hasRoom = report.disks.faulty.isEmpty
                if engine.disks != nil {
                    new.disks = report.disks
                    new.freeBytes = report.freeBytes
                }
                loop.post(.job(.engineChanged(new)))
            }, replaced: replaced)
    }

    /// Creates the handler for queries about the node and its jobs.
    func makeQueryHandler(
        localID: NodeID, _ shell: JobShell, _ scenes: ClusterScenes, _ endpoints: NodeEndpoints,
        _ loop: NodeLoop,
        _ tally: NodeCounters
    ) throws -> NodeQueryHandler {
        let nodeExtension = try self.makeExtension?(
            ExtensionContext(
                localID: localID, folder: data, peers: shell.dependencies.peers, members: loop.liveMembers,
                logger: logger))
        let (name, limits) = (self.name, self.limits)
        let histories = JobHistories(shell.dependencies, contents: shell.contents, name: name)
        shell.histories.withLock { $0 = histories }
        let live = LiveJobs(localID: localID, contents: shell.contents, histories: histories, clock: .system)
        let images = MosaicImages(
            contents: shell.contents, store: shell.dependencies.store, outputs: shell.dependencies.outputs,
            scenes: shell.dependencies.scenes,
            remote: RemotePixels(localID: localID, peers: shell.dependencies.peers) { job in
                loop.readStateBlocking { $0.jobs?.coordinators[job]?.blobLocations } ?? nil
            }
        ) { job in loop.readStateBlocking { $0.jobs?.jobTable[job] } ?? nil }
        shell.dependencies.functions?.pixels.withLock {
            $0 = { [weak images] in try images?.pixels(of: $0, output: $1, in: $2, level: $3) }
        }
        let begin = MonotonicClock().now
        let log = ActivityLog()
        log.follow(tally)
        let survey = DiskSurvey(
            data: data, outputs: shell.dependencies.outputs, store: shell.dependencies.store)
        endpoints.web.withLock { $0.advertised = webAdvertise }
        let services = shell.dependencies.scenes.services
        let copies = store.map { OutputUploader($0, shell.dependencies, name: name) }
        let status = { @Sendable (change: StateChange) in change.status(loop, shell) }
        return NodeQueryHandler(
            live: live, histories: histories, images: images, services: services, scenes: scenes,
            planning: shell.planningService, functions: shell.dependencies.functions,
            copies: copies, nodeExtension: nodeExtension, status: status
        ) {
            let diskUsage = survey.diskUsage
            guard let work = loop.readStateBlocking({ node in WorkSnapshot(node, diskUsage) }) else {
                return nil
            }
            let web = endpoints.web.withLock { $0 }
            return NodeFacts(
                node: "\(localID)", name: name.isEmpty ? nil : name, version: ArbutusVersion.string,
                load: NodeFacts.machineLoad,
                cores: MachineSize.cores, memory: ResidentMemory.bytes(),
                memoryLimit: limits.memory, slots: limits.threads, running: work.running,
                queued: work.queued, coordinates: work.coordinates,
                uptime: (MonotonicClock().now - begin).seconds.rounded(),
                web: web.isEncrypted ? nil : web.address, pages: web.isEncrypted ? web.url : web.advertised,
                share: endpoints.share.withLock { $0 },
                shareState: endpoints.shareState.withLock { $0 }, room: work.diskUsage,
                drain: work.duties?.sentence(on: localID), activity: log.activity,
                hungReads: NodeFacts.hungSources,
                certificateExpiry: endpoints.certificateExpiry.withLock { $0 },
                time: Date().timeIntervalSince1970,
                steals: live.steals.sorted { $0.key < $1.key }.flatMap { victim, thieves in
                    thieves.sorted { $0.key < $1.key }.map {
                        NodeFacts.Steals(victim: "\(victim)", thief: "\($0.key)", count: $0.value)
                    }
                })
        }
    }
}

/// The opened persistent state of a node: its key, journal, blob store and outputs.
final class NodeStorage: Sendable {
    let folder: DataFolder
    let identity: NodeIdentity
    let keyFile: NodeKeyFile
    let journal: NodeJournal
    let store: BlobStore
    let outputs: OutputStore
    /// The outputs found on disk for each job. Starting the node consumes this value.
    let owned = Mutex<[JobID: Set<ContentHash>]>([:])
    let fingerprint: String
    /// A table with the cluster key from the key file.
    let keys: KeyTable
    /// The membership state that was saved before this start.
    let persisted: Persisted

    /// - Throws: an error if the folder is in use or cannot be written, or the key file is damaged.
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
                other users of this machine could read the cluster key in \(file); this node has restricted \
                the file's permissions. If you do not trust them, change the key; see arbutus key
                """)
        }
        journal = NodeJournal(journal: opened, logger: logger)
        store = try BlobStore(folder: setup.blobs ?? folder.path("store"), limit: setup.storeLimit)
        Downloads.cache(in: store.folder)
        outputs = try Self.outputs(setup, node: identity.id, opened)
        // A data folder with a new key may be a clone, whose mosaics are not in the folder of the original.
        if origin != .kept, setup.namedOutputs == nil { outputs.forgetFolderID() }
        let found = try OrphanedOutputs(
            outputs: outputs, journal: opened, localID: identity.id, logger: logger, content: setup.found
        ).restore()
        fingerprint = try setup.fingerprint()
        keys = KeyTable(first: SealingKeys.name(of: setup.secret), secret: setup.secret)
        persisted = try journal.persisted(firstKey: keys)
        owned.withLock { $0 = found }
    }

    /// Opens the output folder. Throws if it is on a network share that is not mounted.
    private static func outputs(
        _ setup: ClusterNode.Setup, node: NodeID, _ journal: Journal
    ) throws -> OutputStore {
        let open = { try OutputStore(folder: setup.outputs, node: "\(node)") }
        guard let named = setup.namedOutputs else { return try open() }
        let isKnown = try journal.value("outputs").map { String(decoding: $0, as: UTF8.self) } == named.path
        if let absence = named.unavailableReason(mark: isKnown ? "manifests" : nil) {
            throw RuntimeError("cannot use outputs.store: \(absence)")
        }
        if access("\(named.path)/manifests", F_OK) != 0 { setup.logger.notice("\(named.emptyNotice)") }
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
        // The file's existence is tested, because a failed first start (a port in use) leaves it empty.
        let isGone = isOldNode && !FileManager.default.fileExists(atPath: path)
        let journal = try Journal(path: path)
        if let recovery = journal.recovery { logger.warning("\(recovery)") }
        if isGone {
            logger.warning(
                """
                the journal of this node is missing: any state that only this node had is lost, and other \
                nodes will send it the rest
                """)
        }
        return journal
    }
}

/// The state of a node's HTTP API and data share, which the node reports to its peers.
final class NodeEndpoints: Sendable {
    let web = Mutex(WebEndpoint())
    /// When its TLS certificate expires, in seconds since 1970.
    let certificateExpiry = Mutex<Int?>(nil)
    /// Whether the node serves the data share, or nil if none is configured.
    let share = Mutex<Bool?>(nil)
    let shareState = Mutex<ShareState?>(nil)
}

/// A snapshot of a node's current work.
private struct WorkSnapshot: Sendable {
    var running = 0
    var queued = 0
    var coordinates = 0
    /// The disk usage with job titles, without the jobs that were deleted since the last scan.
    var diskUsage: NodeDiskUsage?
    /// The work and data still to hand over, or nil unless the node is being drained.
    var duties: Duties?

    init(_ node: Node, _ diskUsage: NodeDiskUsage?) {
        self.diskUsage = diskUsage
        guard let jobs = node.jobs else { return }
        if node.isDraining { duties = jobs.duties(now: MonotonicClock().now) }
        var sizes: [JobID: Int] = [:]
        for job in diskUsage?.largest ?? [] {
            guard let id = JobID(job.job), jobs.jobTable[id]?.isDeleted != true else { continue }
            // The size of a sheet is added to that of its parent job.
            sizes[jobs.jobTable[id].flatMap(jobs.jobTable.parent)?.id ?? id, default: 0] += job.bytes
        }
        let largest = sizes.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.prefix(5)
        self.diskUsage?.largest = largest.map { id, bytes in
            NodeDiskUsage.Job(job: "\(id)", title: jobs.jobTable[id]?.title ?? "", bytes: bytes)
        }
        coordinates = jobs.coordinators.values.count { $0.header.isLive }
        (running, queued) = jobs.worker.load
    }
}
