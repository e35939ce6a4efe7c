import Blobs
import Catalogues
import Cluster
import Engine
import Files
import Foundation
import Journals
import Logging
import Platform
import Requests
import Scenes
import Synchronization
import TestSupport
import Testing
import Threads
import Transport
import Wire

@testable import NodeDisk
@testable import NodeRuntime
@testable import NodeScenes
@testable import NodeState
@testable import NodeWork
@testable import Transfers

/// A test harness for one node's `JobShell`, which does the I/O and rendering for jobs. It provides a journal
/// and stores on disk, and records the events that the cluster protocol would receive.
final class JobShellHarness: @unchecked Sendable {
    let id: NodeID
    let folder: String
    let items: LocalItems
    let shell: JobShell
    private let condition = NSCondition()
    private var events: [JobEvent] = []

    /// - Parameters:
    ///   - roots: the scene folders that other nodes may read.
    ///   - readsScenesLocally: whether the node may read scenes from the disk that all test nodes share.
    ///   - members: the ids of the other live nodes.
    ///   - missing: the ids of the offline nodes.
    init(
        _ number: UInt64, in folder: String, peers: Peers, roots: [String]? = nil,
        readsScenesLocally: Bool = true,
        members: [UInt64] = [], missing: [UInt64] = [], child: [String] = TaskIsolation.defaultCommand,
        storeLimit: Int = 1 << 30, memory: Int = 1 << 30, logger: Logger = Logger(label: "test"),
        search: SceneSearching? = nil, signer: (any FileSigner)? = nil,
        catalogues: (any SceneCatalogues)? = nil, clock: NodeClock = .system
    ) throws {
        id = NodeID(short: number)
        self.folder = "\(folder)/\(number)"
        try FileManager.default.createDirectory(atPath: self.folder, withIntermediateDirectories: true)
        let journal = try Journal(path: self.folder + "/journal.sqlite", clock: clock)
        let store = try BlobStore(folder: self.folder + "/store", limit: storeLimit)
        let outputs = try OutputStore(folder: self.folder + "/mosaics", node: "\(id)")
        let services = ClusterServices(
            localID: id, peers: peers, clock: clock, members: { members.map(NodeID.init(short:)) },
            search: search,
            signer: signer, catalogues: catalogues)
        let roots = SceneRoots(roots ?? [folder])
        items = LocalItems(
            journal: journal, store: store, outputs: outputs, roots: roots,
            inquiries: InquiryQueue(functionSlots: 1, clock: clock),
            answer: { question in
                guard case .service(let bytes) = question else { return nil }
                return Array(try JSONEncoder().encode(services.answer(bytes)))
            })
        let files = PeerScenes(localID: id, roots: roots, peers: peers, clock: clock)
        let relay = Relay()
        let diskMonitor = DiskMonitor(
            probes: [
                .cache: .cache(store), .mosaics: .mosaics(outputs),
                .journal: .journal(journal, in: self.folder),
            ],
            store: store, first: DiskMonitor.Report(disks: DiskStates(folderID: number), freeBytes: 0),
            clock: clock, logger: logger, report: { _ in }, replaced: { _ in })
        shell = JobShell(
            NodeResources(
                localID: id, journal: journal, store: store, outputs: outputs, peers: peers,
                limits: MachineLimits(threads: 2, memory: memory), fingerprint: "engine under test",
                scenes: SceneLocator(
                    localID: id, roots: roots, sees: { _ in readsScenesLocally }, peers: peers,
                    members: { members.map(NodeID.init(short:)) },
                    missing: {
                        OfflineProviders(
                            absentees: missing.map { Absentee(id: NodeID(short: $0)) }, liveRoots: [])
                    }, files: files,
                    source: PeerFileSystem.begin(files), services: services, clock: clock),
                isolation: TaskIsolation(command: child, store: store, files: files, clock: clock),
                crashLog: TaskCrashLog(folder: self.folder),
                crashes: CrashGuard(CrashMarks(folder: self.folder, clock: clock) { _ in }) {
                    CrashEvidence()
                },
                disks: diskMonitor,
                clock: clock, logger: logger), name: "",
            cluster: ClusterCalls(
                maxFreeBytes: { _ in .max }, requestReplicaCheck: { _ in }, allowCredentialHosts: { _, _ in })
        ) { relay.send($0) }
        relay.set { [unowned self] event in
            condition.withLock {
                events.append(event)
                condition.broadcast()
            }
        }
        peers.add(self)
    }

    /// Waits for an event for which `pick` gives a value.
    func wait<T>(_ pick: (JobEvent) -> T?) throws -> T {
        let end = Date(timeIntervalSinceNow: hangLimit)
        return try condition.withLock {
            while true {
                for event in events { if let found = pick(event) { return found } }
                guard condition.wait(until: end) else {
                    throw RuntimeError("no such event came; there were \(events)")
                }
            }
        }
    }

    /// Persists a request as the protocol would, calls `meanwhile`, and starts planning.
    func beginPlan(_ request: MosaicRequest, as job: JobID, meanwhile: () throws -> Void = {}) throws {
        let digest = try shell.contents.keep(Array(try JSONEncoder().encode(request)), of: job)
        let header = JobHeader(
            id: job, title: "trial", request: digest, term: Term(counter: 1, node: id, start: 1))
        shell.perform(.persist(header, contentFrom: nil))
        try meanwhile()
        shell.perform(.plan(job, .first, fingerprint: Digest(of: Array("engine under test".utf8))))
    }

    /// Takes a request and plans it.
    ///
    /// - Throws: `RuntimeError` with the reason if planning fails.
    func plan(_ request: MosaicRequest, as job: JobID) throws -> JobPlan {
        try beginPlan(request, as: job)
        let result: Result<JobPlan, RuntimeError> = try wait { event in
            switch event {
            case .planned(job, _, let plan): .success(plan)
            case .planFailed(job, _, let reason): .failure(RuntimeError(reason))
            default: nil
            }
        }
        return try result.get()
    }

    /// Renders a task.
    ///
    /// - Returns: why it failed; nil when it did not.
    func render(_ task: TaskID, of plan: JobPlan, as job: JobID, isolated: Bool = false) throws
        -> FailureKind?
    {
        condition.withLock { events = [] }
        shell.perform(.start(job, task, plan: plan.digest, isolated: isolated))
        return try wait { event -> FailureKind?? in
            switch event {
            case .finished(job, _, let result) where result.task == task: .some(nil)
            case .failed(job, _, task, let kind): kind
            default: nil
            }
        }
    }

    private final class Relay: @unchecked Sendable {
        private let lock = NSLock()
        private var target: ((JobEvent) -> Void)?

        func set(_ target: @escaping (JobEvent) -> Void) { lock.withLock { self.target = target } }
        func send(_ event: JobEvent) { lock.withLock { target }?(event) }
    }

    /// Copies straight from the other node's disk; a node that was cut off cannot be reached.
    final class Peers: FakePeerFiles, @unchecked Sendable {
        private let lock = NSLock()
        private var items: [NodeID: LocalItems] = [:]
        private var asked = 0
        private var copyHook: (@Sendable () -> Void)?

        func add(_ bench: JobShellHarness) { lock.withLock { items[bench.id] = bench.items } }
        func cut(_ node: NodeID) { lock.withLock { items[node] = nil } }
        /// Sets a hook that runs before each copy.
        func beforeCopy(_ copyHook: @escaping @Sendable () -> Void) {
            lock.withLock { self.copyHook = copyHook }
        }
        /// The number of queries about scenes so far.
        var questions: Int { lock.withLock { asked } }

        func copy(
            _ item: BulkRequest, from nodes: [NodeID], limit: Int,
            take: (UnsafeRawBufferPointer) throws -> Void
        ) throws -> [NodeID] {
            for node in nodes {
                do {
                    try copy(item, from: node, limit: limit, take: take)
                    return [node]
                } catch let failure as BulkFailure where node != nodes.last {
                    print("asking the next node: \(failure)")
                }
            }
            return []
        }

        private func copy(
            _ item: BulkRequest, from node: NodeID, limit: Int, take: (UnsafeRawBufferPointer) throws -> Void
        ) throws {
            lock.withLock { copyHook }?()
            guard let items = lock.withLock({ items[node] }) else { throw BulkFailure.unreachable(node) }
            let found = Result { try items.open(item) }
            if case .failure(let refusal as SceneRefusal) = found {
                guard case .refused(let reason) = LocalItems.reply(refusal) else {
                    throw BulkFailure.absent(node)
                }
                throw BulkFailure.refused(node, reason)
            }
            guard let source = try found.get() else { throw BulkFailure.absent(node) }
            guard source.length <= limit else { throw BulkFailure.tooLarge(node) }
            let reader = BulkItemReader(source)
            while !reader.isAtEnd { try #require(reader.next(1000)).withUnsafeBytes(take) }
        }

        func reply(_ request: BulkRequest, from node: NodeID) throws -> BulkReply {
            lock.withLock { asked += 1 }
            guard let items = lock.withLock({ items[node] }) else { throw BulkFailure.unreachable(node) }
            do throws(SceneRefusal) {
                return try LocalItems.answer(request, items.roots)
            } catch {
                return LocalItems.reply(error)
            }
        }
    }
}
