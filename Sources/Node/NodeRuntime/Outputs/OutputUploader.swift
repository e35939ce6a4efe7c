import Blobs
import Cluster
import Engine
import Foundation
import Journals
import Logging
public import ObjectStorage
import Raster
import Synchronization
import Threads

/// Where nodes copy finished outputs.
public struct StoreSettings: Equatable, Sendable {
    public var address: StoreAddress
    /// Where browsers read the same folder without a signature; nil: nowhere.
    public var url: String?
    /// Reads each file back, and compares its bytes and not its size alone.
    public var readsBack: Bool

    public init(_ address: StoreAddress, url: String? = nil, readsBack: Bool = false) {
        (self.address, self.url, self.readsBack) = (address, url, readsBack)
    }
}

/// Copies finished outputs from this node's disk into object storage (Jobs.md, Outputs). Jobs never wait for
/// it: what is not copied yet is tried again, by this node, its next start or another holder.
final class StoreCopies: Sendable {
    let settings: StoreSettings
    let store: StoreFolder
    private let own: NodeID
    /// For people.
    private let name: String
    private let journal: Journal
    private let disk: OutputStore
    private let logger: Logger
    private let book: Mutex<CopyTracker>
    /// The store, when it is a folder.
    private let share: MountedStore?
    private let threads = TransferQueue(atOnce: CopyTracker.atOnce)
    private let isClosing = StopSignal()
    private let looking = Mutex<Task<Void, Never>?>(nil)

    private static let interval = Duration.seconds(1)
    private static let key = "copies"

    /// What a start finds in the journal.
    private struct Kept: Codable {
        var store: String
        var copied: Set<String>
        /// A mark lies in the store, which is a folder.
        var isMarked: Bool?
    }

    init(_ settings: StoreSettings, _ parts: JobShell.Parts, name: String) {
        self.settings = settings
        store = StoreFolder(settings.address)
        (own, journal, disk, logger) = (parts.own, parts.journal, parts.outputs, parts.logger)
        self.name = name.isEmpty ? "\(parts.own)" : name
        var copied: Set<String> = []
        var isMarked = false
        do {
            let kept = try parts.journal.value(Self.key).map {
                try JSONDecoder().decode(Kept.self, from: Data($0))
            }
            if let kept, kept.store == "\(settings.address)" {
                (copied, isMarked) = (kept.copied, kept.isMarked == true)
            }
        } catch {
            parts.logger.warning("checking the store again for all copies: \(error)")
        }
        book = Mutex(CopyTracker(copied: copied))
        share = settings.address.folder.map { MountedStore(NamedFolder($0), isMarked: isMarked) }
        if let notice = share?.notice { parts.logger.notice("\(notice)") }
    }

    // MARK: Looking

    /// What a node tells its copies of the cluster.
    struct Snapshot: Sendable {
        /// Every job with outputs that it knows.
        var jobs: @Sendable () async -> [JobHeader]
        /// What another node says of its copy; nil when it copies none, or cannot be asked.
        var standing: @Sendable (_ job: JobID, _ node: NodeID) async -> CopyStanding?
        /// Has this node's copy of a job's outputs checked and repaired.
        var suspect: @Sendable (JobID) -> Void = { _ in }
        /// Gets manifests and files from other nodes.
        var shell: JobShell
    }

    /// Looks for outputs to copy until `shutDown`.
    func start(_ sight: Snapshot) {
        let task = Task {
            while !Task.isCancelled {
                let count = await look(sight)
                // A look takes time for each job.
                do { try await Task.sleep(for: Self.interval * (1 + count / 2000)) } catch { return }
            }
        }
        looking.withLock { $0 = task }
    }

    /// Ends copies; the next start goes on with them.
    func shutDown() async {
        isClosing.set()
        let task = looking.withLock { $0 }
        task?.cancel()
        await task?.value
        threads.shutDown()
    }

    /// - Returns: how many jobs there are.
    private func look(_ sight: Snapshot) async -> Int {
        let jobs = await sight.jobs()
        let byID = Dictionary(uniqueKeysWithValues: jobs.map { ($0.id, $0) })
        let partitions = Dictionary(grouping: jobs.filter { $0.sheet?.isPartition == true }) {
            $0.sheet?.whole
        }
        // The files of a partition go to the folder of its job, when that has ended.
        let whole = { @Sendable (job: JobHeader) in
            job.sheet?.isPartition == true ? job.sheet.flatMap { byID[$0.whole] } : job
        }
        let place = { @Sendable (job: JobHeader) in whole(job).flatMap { self.place(of: job, in: $0) } }
        let (due, before) = book.withLock { book in
            let before = book.copied
            return (book.due(jobs, now: .now, place), before)
        }
        for job in due where !isClosing.isSet {
            guard let whole = whole(job), let address = place(job)?.address else { continue }
            let (told, parts) = (await standings(of: job, at: address, sight), partitions[job.id] ?? [])
            var turn = CopyTracker.turn(of: own, among: job.outputHolders, told: told)
            if turn == .copy, await awaits(parts, of: job, at: address, sight) { turn = .wait }
            if book.withLock({ [turn] in $0.take(turn, job.id, now: .now) }) {
                threads.add { self.copy(job, of: whole, partitions: parts, sight) }
            }
        }
        if book.withLock({ $0.copied != before }) { keep() }
        return jobs.count
    }

    /// Asks the other holders how their copy stands.
    private func standings(of job: JobHeader, at address: String, _ sight: Snapshot) async -> [NodeID:
        CopyStanding]
    {
        var told: [NodeID: CopyStanding] = [:]
        for holder in job.outputHolders where holder != own {
            // A node may have another store: its copies are not ours.
            if let standing = await sight.standing(job.id, holder), standing.address == address {
                told[holder] = standing
            }
        }
        return told
    }

    /// Returns whether the holders of a partition may still upload it, so that `mosaic.json` has to wait.
    private func awaits(_ partitions: [JobHeader], of job: JobHeader, at address: String, _ sight: Snapshot)
        async -> Bool
    {
        for partition in partitions where standing(of: partition.id)?.state != .copied {
            var told = await standings(of: partition, at: address, sight)
            if partition.outputHolders.contains(own) { told[own] = standing(of: partition.id) }
            if told.values.contains(where: { $0.state == .copied }) { continue }
            if told.values.contains(where: { $0.reason == nil }) || !book.withLock({ $0.hasWaited(job.id) }) {
                return true
            }
        }
        return false
    }

    private func place(of job: JobHeader, in whole: JobHeader) -> (name: String, address: String)? {
        whole.state.manifest.outputs.map { outputs in
            let folder = OutputCopy.folder(of: outputs, whole.id)
            let name = folder + (job.id == whole.id ? [] : ["\(job.id)"])
            return (name.joined(separator: "/"), settings.address.address(of: folder))
        }
    }

    private func keep() {
        do {
            let kept = Kept(
                store: "\(settings.address)", copied: book.withLock { $0.copied }, isMarked: share?.isMarked)
            try journal.setValue(Self.key, Array(try JSONEncoder().encode(kept)))
        } catch { logger.warning("all copies will be checked again at the next start: \(error)") }
    }

    // MARK: Copying

    /// - Parameter whole: the job itself, or the job whose partition it is.
    private func copy(_ job: JobHeader, of whole: JobHeader, partitions: [JobHeader], _ sight: Snapshot) {
        guard !isClosing.isSet, let outputs = job.state.manifest.outputs,
            let all = whole.state.manifest.outputs
        else { return }
        let copy = OutputCopy(
            store: store, folder: OutputCopy.folder(of: all, whole.id), mark: "\(own)",
            readsBack: settings.readsBack
        ) { [self] in try download($0, from: partitions, sight.shell) }
        do {
            guard let manifest = disk.manifest(outputs.hash) else {
                throw RuntimeError("the outputs of job \(job.id) are no longer on the disk of node \(name)")
            }
            if let file = try disk.damagedFiles(of: manifest).first {
                sight.suspect(job.id)
                throw RuntimeError("\(file.name) of job \(job.id) is damaged on the disk of node \(name)")
            }
            try share?.open()
            if job.id == whole.id {
                try copy.run(manifest, in: disk) { [isClosing] in !isClosing.isSet }
            } else {
                let list =
                    try disk.listed(all.hash)
                    ?? sight.shell.manifest(all, from: whole.outputHolders.filter { $0 != own })
                // A partition that was replaced has other files of the same names.
                if list?.partitions?.values.contains("\(outputs.hash)") == true {
                    try copy.run(partition: manifest, in: disk) { [isClosing] in !isClosing.isSet }
                }
            }
            share?.publish(copy.folder)
            book.withLock { $0.succeeded(job.id) }
            keep()
            logger.info(
                "copied the outputs of a job",
                metadata: ["job": "\(job.id)", "to": "\(settings.address.address(of: copy.folder))"])
        } catch let failure as StoreFailure {
            guard !isClosing.isSet else { return }
            let reason = "node \(name) cannot copy to \(settings.address): \(failure)"
            if let rest = book.withLock({ $0.storeFailed(job.id, reason, now: .now) }) {
                logger.warning("\(reason); next attempt in \(rest.components.seconds) s")
            }
        } catch {
            book.withLock { $0.jobFailed(job.id, "\(error)", now: .now) }
            logger.warning("\(error)")
        }
    }

    /// Copies a partition's file to a temporary one, and returns its path.
    private func download(_ file: WrittenFile, from partitions: [JobHeader], _ shell: JobShell) throws
        -> String
    {
        let path = disk.workFolder()
        if let hash = ContentHash(hexadecimal: file.digest),
            try OutputStore.describe(disk.path(of: hash), as: file.name) == file,
            link(disk.path(of: hash), path) == 0
        {
            return path
        }
        for node in Set(partitions.flatMap(\.outputHolders)).sorted() where node != own {
            // Most of these nodes hold other partitions.
            if (try? shell.copy(file, from: node, to: path)) != nil { return path }
            unlink(path)
        }
        throw RuntimeError("no node that answers has \(file.name); start its holders, or resume the job")
    }

    // MARK: Answers

    /// How a job's copy stands, as far as this node knows.
    func standing(of job: JobID) -> CopyStanding? { book.withLock { $0.standing(of: job) } }
}
