import Blobs
public import Cluster
import Engine
import Files
import Foundation
import Functions
import Journals
import Logging
import NodeDisk
import NodeScenes
import NodeState
import NodeWork
import Platform
import Sodium
import Synchronization
import Threads
import Transfers
import Transport
import Wire

/// A running cluster node. It makes the parts that connect the protocol's state machine to the network, the
/// disk and the workers, and starts and stops them in order. `ClusterNode+Parts.swift` has its operations.
public final class ClusterNode: Sendable {
    /// This node's name in the protocol.
    public let id: NodeID
    let setup: NodeSetup
    /// The protocol's thread.
    let loop: NodeLoop
    let network: NodeNetwork
    let lifecycle: NodeLifecycle
    let shell: JobShell
    let directory: JobDirectory
    let queryHandler: NodeQueryHandler
    let nodeLog: NodeLog
    let computedTasks: ComputedTaskLog
    let startTimes: JobStartTimes
    let recomputations: Recomputations
    let scrubber: Scrubber
    let previewCache: SharedPreviewCache
    let schedules: ScheduleRunner
    let caches: QueryCaches
    let waiters: Waiters
    let threads = QueryThreads()
    let endpoints = NodeEndpoints()
    let tally = NodeCounters()
    let keyRequests = AsyncMutex()
    private let storage: NodeStorage
    private let router: EffectRouter
    private let items: LocalItems
    /// The handle under which the reader of peers' files is registered with GDAL.
    private let source: UInt64
    private let startID = StartID(bits: RandomBytes.number())
    private let engine: EngineState

    /// Opens folder, key, journal and store; nothing is on the network yet.
    ///
    /// - Throws: an error if the folder is in use or cannot be written, the key file is damaged, the secret
    ///   has an impossible size.
    public init(_ setup: NodeSetup) throws {
        try setup.check()
        self.setup = setup
        let storage = try NodeStorage(setup)
        self.storage = storage
        id = storage.identity.id
        nodeLog = NodeLog(setup.logger, clock: setup.clock)
        waiters = Waiters(clock: setup.clock)
        // The parts call back only after `start`, when the node is fully initialised.
        let node = LateReference<ClusterNode>()
        let loop = NodeLoop(clock: setup.clock) { node.target?.perform($0) }
        self.loop = loop
        network = NodeNetwork(setup, storage, start: startID, loop: loop, tally: tally, nodeLog: nodeLog) {
            node.target.map {
                NodeNetwork.PeerServices(items: $0.items, instructions: $0.instructions.execute)
            }
        }
        lifecycle = NodeLifecycle(storage: storage, waiters: waiters, logger: setup.logger)
        directory = JobDirectory(loop: loop, clock: setup.clock)
        startTimes = JobStartTimes(localID: id, clock: setup.clock) { loop.post(.job($0)) }
        let roots = setup.roots()
        engine = setup.engine(storage, roots)
        let (scenes, services) = try setup.sceneServices(localID: id, network.bulk, loop)
        let resources = try setup.resources(
            storage, loop, peers: network.bulk, tally: tally, roots: roots, scenes: scenes,
            services: services,
            disks: setup.diskMonitor(storage, engine, loop) { node.target?.inventory.takeInventory(of: $0) }
        ) { try node.target?.queryHandler.images.pixels(of: $0, output: $1, in: $2, level: $3) }
        source = resources.scenes.source
        computedTasks = ComputedTaskLog(
            journal: resources.journal, disks: resources.disks, clock: setup.clock, logger: setup.logger)
        shell = JobShell(resources, name: setup.name, cluster: Self.clusterCalls(node)) {
            [tally, computedTasks] in
            tally.note($0)
            computedTasks.note($0)
            loop.post(.job($0))
        }
        recomputations = Recomputations(
            contents: shell.contents, tasks: shell.tasks, folder: storage.folder.path("verify"))
        scrubber = Scrubber(shell) {
            loop.readStateBlocking(within: .seconds(30)) { $0.jobs?.jobTable } ?? nil
        }
        caches = QueryCaches(resources)
        previewCache = SharedPreviewCache(resources)
        schedules = ScheduleRunner(shell, loop: loop, waiters: waiters) { node.target?.submitter }
        let queryHandler = try setup.queryHandler(shell, scenes, endpoints, loop, tally)
        self.queryHandler = queryHandler
        items = LocalItems(
            journal: resources.journal, store: resources.store, outputs: resources.outputs, roots: roots,
            inquiries: resources.inquiries,
            answer: { try queryHandler.answer($0) }, extensionFile: { queryHandler.nodeExtension?.path($0) })
        router = EffectRouter(
            loop: loop, network: network,
            permits: NodePermits(setup.clusterConnections, loop: loop, logger: setup.logger),
            schedules: schedules, facts: FactWriter(storage: storage, loop: loop, logger: setup.logger),
            lifecycle: lifecycle, endpoints: endpoints, waiters: waiters, nodeLog: nodeLog, shell: shell,
            directory: directory, queryHandler: queryHandler, startTimes: startTimes,
            computedTasks: computedTasks, scrubber: scrubber, logger: setup.logger)
        node.set(self)
        resources.scenes.files.serve(Self.resultFiles(node))
    }

    /// A call through the weak reference would copy the router for each effect.
    @inline(never)
    private func perform(_ effect: Effect) { router.perform(effect) }

    private static func resultFiles(_ node: LateReference<ClusterNode>) -> ResultFiles {
        ResultFiles { address in
            guard let results = node.target?.results else { throw CancellationError() }
            return try BlockingFuture.run { try await results.listing(of: address) }
        }
    }

    private static func clusterCalls(_ node: LateReference<ClusterNode>) -> ClusterCalls {
        var calls = ClusterCalls(
            maxFreeBytes: { enough in
                guard let node = node.target else { return .max }
                // Peers are asked only if this node has too little.
                let localBytes = node.freeBytes
                guard localBytes < enough else { return localBytes }
                return max(localBytes, (try? BlockingFuture.run { await node.cluster.maxFreeBytes() }) ?? 0)
            },
            requestReplicaCheck: { id in
                Task {
                    if let node = node.target, let job = await node.job(id) {
                        _ = await node.checker.check(job)
                    }
                }
            }, allowCredentialHosts: { node.target?.credentialHosts.allowHosts(of: $0, by: $1) },
            sheets: { keys in
                node.target?.loop.readStateBlocking(within: .seconds(10)) {
                    $0.jobs?.sheets(withKeys: keys) ?? [:]
                } ?? [:]
            })
        calls.earlierVersion = { job in
            node.target?.loop.readStateBlocking(within: .seconds(10)) { $0.version(before: job) } ?? nil
        }
        calls.replacedVersion = { job in
            let answer = node.target?.loop.readStateBlocking(within: .seconds(30)) {
                $0.version(replacedBy: job)
            }
            guard let answer else { throw TransientSearchError("the node is busy") }
            return answer
        }
        calls.scheduledPlans = { job in
            node.target?.loop.readStateBlocking { $0.scheduledPlans(like: job) } ?? []
        }
        calls.replicaNodes = { address in
            guard let results = node.target?.results else { throw CancellationError() }
            return try BlockingFuture.run { try await results.replicaNodes(of: address) }
        }
        return calls
    }

    /// Listens and joins the cluster.
    ///
    /// - Returns: the port of TCP and UDP.
    /// - Throws: `ListenFailure`.
    public func start() async throws -> Int {
        let owned = storage.owned.withLock { exchange(&$0, with: [:]) }
        let restored =
            try inventory.restoredJobs(from: storage.journal, owned: owned).map(Input.job) + [
                .name(.restored(schedules.store.records()))
            ]
        schedules.reportClock()
        // The first record has to explain why the former process has vanished.
        shell.resources.crashes.marks.announce()
        let port = try await network.open()
        ClusterLimit.source = router.permits
        let address = setup.announcedAddress(port: port) ?? Address("")
        let keyAtStart = nodeLog.keyFile(storage.keys, beside: storage.persisted.keys)
        credentialHosts.restore(from: storage.persisted.keys)
        loop.start(setup.node(id, startID, at: address, engine, storage.persisted), first: restored)
        if !setup.seeds.isEmpty { network.lookUp(SeedNames(setup.seeds), after: .zero) }
        queryHandler.nodeExtension?.start()
        queryHandler.scenes.disk.start { [weak tasks = shell.tasks] in tasks.map { $0.count > 0 } ?? false }
        if let keyAtStart { loop.post(.keys(keyAtStart)) }
        if setup.delegate == nil, setup.scrubs { scrubber.start() }
        shell.resources.disks.start(probesWhenOK: setup.delegate == nil)
        shell.eraser.start()
        if let seconds = setup.keepJobs { loop.post(.job(.keepEnded(.seconds(seconds)))) }
        for crashes in shell.resources.crashLog.count() {
            setup.logger.warning(
                "an earlier process of this node crashed while running tasks of job \(crashes.job)",
                metadata: ["tasks": "\(crashes.tasks.keys.sorted().map { "\($0)" }.joined(separator: " "))"])
            loop.post(.job(.restoreCrashes(crashes.job, plan: crashes.plan, crashes.tasks)))
        }
        queryHandler.copies?.start(
            OutputUploader.ClusterAccess(
                jobs: { [directory] in await directory.headersWithOutputs() },
                status: { [weak self] in await self?.copies.status(of: $0, from: $1) },
                suspect: { [scrubber] in _ = scrubber.status(of: $0) },
                names: { [loop] in await loop.readState { $0.currentVersions } },
                deleted: { [loop] job in
                    guard
                        let jobs = loop.readStateBlocking(within: .seconds(30), { $0.deletedFamily(of: job) })
                    else {
                        throw RuntimeError("the node is busy")
                    }
                    return jobs
                }))
        return port
    }

    /// Announces the shutdown to the cluster, stops all work, and closes all resources.
    public func shutDown(_ farewell: Farewell = .restarting) async {
        loop.post(.shutDown(setup.isGuest ? .left : farewell))
        await waiters.ended(within: .seconds(3))
        await queryHandler.copies?.shutDown()
        scrubber.stop()
        loop.stop()
        router.permits.close()
        network.bulk.shutDown()
        queryHandler.live.flush()
        shell.histories.shutDown()
        queryHandler.images.shutDown()
        queryHandler.nodeExtension?.shutDown()
        schedules.store.flush()
        threads.questions.shutDown()
        recomputations.shutDown()
        queryHandler.scenes.disk.shutDown()
        shell.shutDown()
        scrubber.shutDown()
        PeerFileSystem.end(source)
        computedTasks.flush()
        await network.shutDown()
        router.facts.flush()
        storage.journal.journal.close()
        storage.folder.release()
        waiters.depart(.shutDown)
    }
}
