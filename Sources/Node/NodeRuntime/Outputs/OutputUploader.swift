import Blobs
import Cluster
import Engine
import Foundation
import Journals
import Logging
import NodeDisk
import NodeState
import NodeWork
public import ObjectStorage
import Platform
import Synchronization
import Threads
import Transfers

/// The settings of the object storage to which nodes copy finished outputs.
public struct StoreSettings: Equatable, Sendable {
    public var address: StoreAddress
    /// The public URL of the folder, if browsers can read it without a signature.
    public var url: String?
    /// Whether to verify each uploaded file by reading it back, rather than only by its size.
    public var readsBack: Bool
    /// Whether the copies of the versions that a schedule has deleted are removed too.
    public var removesOldVersions = false

    public init(_ address: StoreAddress, url: String? = nil, readsBack: Bool = false) {
        self.address = address
        self.url = url
        self.readsBack = readsBack
    }
}

/// Copies finished outputs from this node's disk into object storage (Replicas.md, Outputs). Jobs never wait
/// for it: what is not copied yet is tried again, by this node, its next start or another replica node.
final class OutputUploader: Sendable {
    let settings: StoreSettings
    let store: StoreFolder
    private let localID: NodeID
    /// The node's name in messages.
    private let name: String
    private let journal: Journal
    private let disk: OutputStore
    private let peerOutputs: PeerOutputs
    private let clock: NodeClock
    private let logger: Logger
    private let tracker: Mutex<CopyTracker>
    private let links: NameLinks
    /// The store, if it is a mounted folder.
    private let mountedStore: MountedStore?
    private let threads = TransferQueue("uploads to object storage", atOnce: CopyTracker.atOnce)
    private let isClosing = StopSignal()
    private let pollTask = Mutex<Task<Void, Never>?>(nil)

    private static let interval = Duration.seconds(1)
    private static let key = "copies"

    /// The state that is saved in the journal across restarts.
    private struct SavedState: Codable {
        var store: String
        var copied: Set<String>
        /// Whether the `MountedStore` has its marker.
        var isMarked: Bool?
    }

    init(_ settings: StoreSettings, _ resources: NodeResources, name: String) {
        self.settings = settings
        store = StoreFolder(settings.address)
        links = NameLinks(store, removesCopies: settings.removesOldVersions, resources)
        peerOutputs = PeerOutputs(peers: resources.peers)
        localID = resources.localID
        journal = resources.journal
        disk = resources.outputs
        clock = resources.clock
        logger = resources.logger
        self.name = name.isEmpty ? "\(resources.localID)" : name
        var copied: Set<String> = []
        var isMarked = false
        do {
            let saved = try resources.journal.value(Self.key).map {
                try JSONDecoder().decode(SavedState.self, from: Data($0))
            }
            if let saved, saved.store == "\(settings.address)" {
                copied = saved.copied
                isMarked = saved.isMarked == true
            }
        } catch {
            resources.logger.warning("checking again which mosaics are in object storage: \(error)")
        }
        tracker = Mutex(CopyTracker(copied: copied))
        mountedStore = settings.address.folder.map { MountedStore(ExternalFolder($0), isMarked: isMarked) }
        if let notice = mountedStore?.notice { resources.logger.notice("\(notice)") }
    }

    // MARK: Polling

    /// The callbacks through which the uploader reaches the cluster.
    struct ClusterAccess: Sendable {
        /// Returns all known jobs that have outputs.
        var jobs: @Sendable () async -> [JobHeader]
        /// Returns the status of another node's copy, or nil if it makes none or is unreachable.
        var status: @Sendable (_ job: JobID, _ node: NodeID) async -> StorageCopyStatus?
        /// Triggers a check and repair of the local replica of a job's outputs.
        var suspect: @Sendable (JobID) -> Void
        /// Returns the names that have a complete version.
        var names: @Sendable () async -> [NameLinks.Version]
        /// Returns a deleted job with its children, or nothing for another job. It blocks.
        var deleted: @Sendable (JobID) throws -> [JobID]
    }

    /// Looks for outputs to copy until `shutDown`.
    func start(_ cluster: ClusterAccess) {
        let task = Task {
            while !Task.isCancelled {
                let count = await poll(cluster)
                // The cost of a poll grows with the number of jobs.
                do { try await clock.sleep(for: Self.interval * (1 + count / 2000)) } catch { return }
            }
        }
        pollTask.withLock { $0 = task }
    }

    /// Interrupts the copies, which resume after the next start.
    func shutDown() async {
        isClosing.set()
        let task = pollTask.withLock { $0 }
        task?.cancel()
        await task?.value
        threads.shutDown()
    }

    /// Starts the copies that are due, and returns the number of jobs.
    private func poll(_ cluster: ClusterAccess) async -> Int {
        let jobs = await cluster.jobs().filter { $0.origin?.kind != .stage }
        let byID = Dictionary(uniqueKeysWithValues: jobs.map { ($0.id, $0) })
        let partitions = Dictionary(grouping: jobs.filter { $0.origin?.kind == .partition }) {
            $0.origin?.parent
        }
        // The files of a partition go to the folder of its job, when that has ended.
        let parent = { @Sendable (job: JobHeader) in
            job.origin?.kind == .partition ? job.origin.flatMap { byID[$0.parent] } : job
        }
        let destination = { @Sendable (job: JobHeader) in
            parent(job).flatMap { self.destination(of: job, in: $0) }
        }
        let (due, before) = tracker.withLock { tracker in
            let before = tracker.copied
            return (tracker.due(jobs, now: clock.now, destination), before)
        }
        for job in due where !isClosing.isSet {
            guard let parent = parent(job), let address = destination(job)?.address else { continue }
            let statuses = await replicaStatuses(of: job, at: address, cluster)
            let ownPartitions = partitions[job.id] ?? []
            var turn = CopyTracker.turn(of: localID, among: job.outputReplicas, statuses: statuses)
            if turn == .copy, await mustWaitForPartitions(ownPartitions, of: job, at: address, cluster) {
                turn = .wait
            }
            if tracker.withLock({ [turn] in $0.take(turn, job.id, now: clock.now) }) {
                threads.add { self.copy(job, of: parent, partitions: ownPartitions, cluster) }
            }
        }
        if tracker.withLock({ $0.copied != before }) { saveState() }
        let changes = links.dueWork(
            for: await cluster.names(), isCopied: { status(of: $0)?.state == .copied },
            deleted: cluster.deleted)
        for change in changes {
            threads.add { [mountedStore] in
                // The empty mount point of a share gets no links.
                guard mountedStore.map({ (try? $0.open()) != nil }) ?? true else { return }
                change()
                mountedStore?.publish(["names"])
            }
        }
        return jobs.count
    }

    /// Asks the other replica nodes for the status of their copies.
    private func replicaStatuses(of job: JobHeader, at address: String, _ cluster: ClusterAccess) async
        -> [NodeID:
        StorageCopyStatus]
    {
        var statuses: [NodeID: StorageCopyStatus] = [:]
        for replica in job.outputReplicas where replica != localID {
            // Ignore a node that uploads to a different store.
            if let status = await cluster.status(job.id, replica), status.address == address {
                statuses[replica] = status
            }
        }
        return statuses
    }

    /// Returns whether the replica nodes of a partition may still upload it, so that `mosaic.json` has to
    /// wait.
    private func mustWaitForPartitions(
        _ partitions: [JobHeader], of job: JobHeader, at address: String, _ cluster: ClusterAccess
    )
        async -> Bool
    {
        for partition in partitions where status(of: partition.id)?.state != .copied {
            var statuses = await replicaStatuses(of: partition, at: address, cluster)
            if partition.outputReplicas.contains(localID) { statuses[localID] = status(of: partition.id) }
            if statuses.values.contains(where: { $0.state == .copied }) { continue }
            if statuses.values.contains(where: { $0.reason == nil })
                || !tracker.withLock({ $0.hasWaited(job.id) })
            {
                return true
            }
        }
        return false
    }

    private func destination(of job: JobHeader, in parent: JobHeader) -> (name: String, address: String)? {
        parent.state.outcome.outputs.map { outputs in
            let folder = OutputCopy.folder(of: outputs, parent.id)
            let name = folder + (job.id == parent.id ? [] : ["\(job.id)"])
            return (name.joined(separator: "/"), settings.address.address(of: folder))
        }
    }

    private func saveState() {
        do {
            let saved = SavedState(
                store: "\(settings.address)", copied: tracker.withLock { $0.copied },
                isMarked: mountedStore?.isMarked)
            try journal.setValue(Self.key, Array(try JSONEncoder().encode(saved)))
        } catch {
            logger.warning("the mosaics in object storage will be checked again at the next start: \(error)")
        }
    }

    // MARK: Copying

    /// - Parameter parent: the job itself, or the job whose partition it is.
    private func copy(
        _ job: JobHeader, of parent: JobHeader, partitions: [JobHeader], _ cluster: ClusterAccess
    ) {
        guard !isClosing.isSet, let outputs = job.state.outcome.outputs,
            let parentOutputs = parent.state.outcome.outputs
        else { return }
        let copy = OutputCopy(
            store: store, folder: OutputCopy.folder(of: parentOutputs, parent.id), mark: "\(localID)",
            readsBack: settings.readsBack
        ) { [self] in try download($0, from: partitions) }
        do {
            guard let manifest = disk.manifest(outputs.hash) else {
                throw RuntimeError("the outputs of job \(job.id) are no longer on the disk of node \(name)")
            }
            if let file = try disk.damagedFiles(of: manifest).first {
                cluster.suspect(job.id)
                throw RuntimeError("\(file.name) of job \(job.id) is damaged on the disk of node \(name)")
            }
            try mountedStore?.open()
            if job.id == parent.id {
                try copy.run(manifest, in: disk) { [isClosing] in !isClosing.isSet }
            } else {
                let list =
                    try disk.uncheckedManifest(parentOutputs.hash)
                    ?? peerOutputs.manifest(
                        parentOutputs, from: parent.outputReplicas.filter { $0 != localID })
                // Skip a partition that was replaced, whose files have the same names but other contents.
                if list?.partitions?.values.contains("\(outputs.hash)") == true {
                    try copy.run(partition: manifest, in: disk) { [isClosing] in !isClosing.isSet }
                }
            }
            mountedStore?.publish(copy.folder)
            tracker.withLock { $0.succeeded(job.id) }
            saveState()
            logger.info(
                "copied the outputs of a job",
                metadata: ["job": "\(job.id)", "to": "\(settings.address.address(of: copy.folder))"])
        } catch let failure as StoreFailure {
            guard !isClosing.isSet else { return }
            let reason = "node \(name) cannot copy to \(settings.address): \(failure)"
            if let backOff = tracker.withLock({ $0.storeFailed(job.id, reason, now: clock.now) }) {
                logger.warning("\(reason); next attempt in \(backOff.components.seconds) s")
            }
        } catch {
            tracker.withLock { $0.jobFailed(job.id, "\(error)", now: clock.now) }
            logger.warning("\(error)")
        }
    }

    /// Copies a partition's file to a temporary one, and returns its path.
    private func download(_ file: WrittenFile, from partitions: [JobHeader]) throws
        -> String
    {
        let path = disk.workFolder()
        if let hash = ContentHash(hexadecimal: file.digest),
            try OutputStore.describe(disk.path(of: hash), as: file.name) == file,
            link(disk.path(of: hash), path) == 0
        {
            return path
        }
        defer { disk.discardChecksums(of: file) }
        for node in Set(partitions.flatMap(\.outputReplicas)).sorted() where node != localID {
            // Most of these nodes hold other partitions.
            if (try? peerOutputs.copy(file, from: node, to: path)) != nil { return path }
            unlink(path)
        }
        throw RuntimeError(
            "no reachable node has \(file.name); start a node that stores a replica, or resume the job")
    }

    // MARK: Answers

    func status(of job: JobID) -> StorageCopyStatus? { tracker.withLock { $0.status(of: job) } }
}
