import Basics
import Blobs
import Cluster
import Engine
import Files
import Functions
import Logging
import NodeDisk
import NodeScenes
import NodeState
import NodeWork
import Platform
import Scenes
import Sodium
import Synchronization
import Transfers
import Transport

/// Builds the parts of a node that depend on its settings.
extension NodeSetup {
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
        let scanner = try SceneScanner(
            roots: sceneRoots, data: data, passingOver: [data, outputs], clock: clock)
        let disk = DiskScenes(scanner, name: name.isEmpty ? nil : name, clock: clock, logger: logger)
        let scenes = ClusterScenes(
            localID: localID, disk: disk, peers: peers, clock: clock, members: loop.knownLiveMembers)
        let services = ClusterServices(
            localID: localID, peers: peers, clock: clock, members: loop.liveMembers,
            search: scenes.searching(search),
            signer: signer,
            catalogues: DiskCatalogue(disk: disk, services: catalogues))
        return (scenes, services)
    }

    func functions(
        localID: NodeID, _ peers: any PeerFiles, _ loop: NodeLoop, pixels: @escaping NodeFunctions.Pixels
    ) -> NodeFunctions {
        let cluster = NodeFunctions.ClusterAccess(
            pythonGroups: { loop.readStateBlocking(within: .seconds(30)) { $0.pythonGroups } },
            parent: { job in loop.readStateBlocking { $0.jobs?.jobTable[job]?.origin?.parent } ?? nil })
        return NodeFunctions(
            python.map { PythonPool($0, slots: limits.threads) }, localID: localID, peers: peers,
            cluster: cluster,
            echo: functionOutput, pixels: pixels)
    }

    /// Returns the resources and capabilities that the node advertises at startup.
    func engine(_ storage: NodeStorage, _ roots: SceneRoots) -> EngineState {
        var engine = EngineState(
            fingerprint: Digest(of: Array(storage.fingerprint.utf8)), slots: limits.threads,
            memory: MemoryNeed.forWorkers(within: limits))
        engine.protocolNumber = protocolNumber
        engine.isGuest = isGuest
        engine.reachability = Reachability()
        engine.python = python?.environment?.fingerprint
        engine.connectionLimits = Dictionary(clusterConnections.map { (HostID(name: $0), $1) }) {
            min($0, $1)
        }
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
                disks: engine.disks ?? DiskStates(folderID: 0), freeBytes: engine.freeBytes), clock: clock,
            logger: logger,
            report: { report in
                // This is the state at the start, so any other fact that can change must be set here too.
                var new = engine
                new.hasRoom = report.disks.faulty.isEmpty
                if engine.disks != nil {
                    new.disks = report.disks
                    new.freeBytes = report.freeBytes
                }
                loop.post(.job(.engineChanged(new)))
            }, replaced: replaced)
    }

    /// Creates what all parts of the node share.
    func resources(
        _ storage: NodeStorage, _ loop: NodeLoop, peers: any PeerFiles, tally: NodeCounters,
        roots: SceneRoots,
        scenes: ClusterScenes, services: ClusterServices, disks: DiskMonitor,
        pixels: @escaping NodeFunctions.Pixels
    ) throws -> NodeResources {
        let localID = storage.identity.id
        let crashLog = TaskCrashLog(folder: data)
        let marks = CrashMarks(folder: data, clock: clock) { loop.post(.crashesNoted($0)) }
        let crashes = CrashGuard(marks) {
            loop.readStateBlocking(within: .seconds(5)) { $0.membership.crashEvidence }
        }
        let files = PeerScenes(localID: localID, roots: roots, peers: peers, clock: clock)
        let locator = SceneLocator(
            localID: localID, roots: roots, sees: sees, peers: peers, members: loop.liveMembers,
            missing: loop.missingMembers, files: files, source: PeerFileSystem.begin(files),
            services: services, clock: clock, lists: { scenes.all() },
            cluster: { [name] in loop.outline(localName: name) })
        return NodeResources(
            localID: localID, journal: storage.journal.journal, store: storage.store,
            outputs: storage.outputs,
            peers: peers, limits: limits, fingerprint: storage.fingerprint, scenes: locator,
            isolation: TaskIsolation(
                command: childCommand, store: storage.store, files: files, clock: clock, python: python),
            crashLog: crashLog, crashes: crashes, disks: disks, clock: clock, logger: logger,
            delegate: delegate,
            serving: ServingPriority(clock: clock) { tally.counts.sent["scene"]?.bytes ?? 0 },
            functions: functions(localID: localID, peers, loop, pixels: pixels))
    }

    /// Creates the handler for queries about the node and its jobs.
    func queryHandler(
        _ shell: JobShell, _ scenes: ClusterScenes, _ endpoints: NodeEndpoints, _ loop: NodeLoop,
        _ tally: NodeCounters
    ) throws -> NodeQueryHandler {
        let resources = shell.resources
        let nodeExtension = try makeExtension?(
            ExtensionContext(
                localID: resources.localID, folder: data, peers: resources.peers, members: loop.liveMembers,
                guestsAndDialOnlyNodes: loop.guestsAndDialOnlyNodes,
                clock: clock, logger: logger))
        let live = LiveJobs(
            localID: resources.localID, contents: shell.contents, histories: shell.histories, clock: clock)
        let images = MosaicImages(
            contents: shell.contents, resources: resources,
            remote: RemotePixels(localID: resources.localID, peers: resources.peers) { job in
                loop.readStateBlocking { $0.jobs?.coordinators[job]?.blobLocations } ?? nil
            }
        ) { job in loop.readStateBlocking { $0.jobs?.jobTable[job] } ?? nil }
        endpoints.web.withLock { $0.advertised = webAdvertise }
        let reporter = NodeReporter(
            self, resources, loop: loop, endpoints: endpoints, live: live, tally: tally)
        return NodeQueryHandler(
            live: live, histories: shell.histories, images: images, services: resources.scenes.services,
            scenes: scenes, planning: shell.planner.service, functions: resources.functions,
            resultHasher: resources.resultHasher,
            copies: store.map { OutputUploader($0, resources, name: name) }, nodeExtension: nodeExtension,
            status: { [records = shell.records] in $0.status(loop, resources.journal, records) },
            facts: reporter.facts)
    }

    /// Creates the protocol's state machine for this node.
    func node(
        _ id: NodeID, _ start: StartID, at address: Address, _ engine: EngineState, _ persisted: Persisted
    ) -> Node {
        var node = Node(
            Membership.Identity(id: id, start: start, address: address, engine: engine, name: name),
            persisted: persisted, seeds: seeds, generator: SeededGenerator(seed: RandomBytes.number()))
        node.calendarPeriod = { ScheduleTiming.period(of: $0, at: $1) }
        return node
    }
}
