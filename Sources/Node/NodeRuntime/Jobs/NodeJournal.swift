import Cluster
import Foundation
import Journals
import Logging
import Wire

/// What the protocol keeps on disk, as the journal's bytes.
struct NodeJournal: Sendable {
    let journal: Journal
    let logger: Logger

    /// The plan of a job that ended so many seconds ago is read only when somebody resumes it.
    private static let resting = 90 * 86_400.0

    /// What a start reads. Bytes that cannot be read are said and left out: the other nodes know the rest.
    ///
    /// - Parameter firstKey: the key of a node that has none yet.
    func persisted(firstKey: KeyTable) throws -> Persisted {
        let epoch = try journal.value("epoch").map { $0.reduce(0) { $0 << 8 | UInt32($1) } } ?? 0
        let keys = try journal.value("keys").flatMap { bytes in
            read("the cluster keys") { try WireKeys.decode(bytes) }
        }
        let peers = try journal.peers().compactMap { bytes in
            read("a peer") { try WireRecord.decode(bytes) }
        }
        var table = keys ?? firstKey
        table.hosts.unite(try InheritedHosts(journal: journal).load(hasRunBefore: epoch > 0))
        return Persisted(epoch: epoch, peers: peers, keys: table)
    }

    /// Writes a fact; when this returns, it is on the disk.
    func write(_ fact: DurableFact) throws {
        switch fact {
        case .epoch(let epoch):
            try journal.setValue(
                "epoch", (0..<4).map { UInt8(truncatingIfNeeded: epoch >> (24 - 8 * $0)) }, isEssential: true)
        case .keys(let keys): try journal.setValue("keys", WireKeys.encode(keys), isEssential: true)
        case .peer(let record):
            try journal.setPeer(
                record.id.bytes, WireRecord.encode(record), now: Date().timeIntervalSince1970)
        case .gone(let id): try journal.removePeer(id.bytes)
        }
    }

    /// Every job that was kept, as events for the protocol.
    ///
    /// - Parameters:
    ///   - known: a plan by its digest, and the blobs of it that are in the store.
    ///   - hasOutputs: whether outputs are on this node's disk.
    func restored(
        _ known: (Digest, JobHeader) -> (plan: JobPlan, blobs: [TaskResult])?,
        hasOutputs: (Digest, JobID) -> Bool
    ) throws -> [JobEvent] {
        let jobs = try journal.jobs().compactMap { job in
            read("a job") { try WireHeader.decode(job.header) }.map { (job: job, header: $0) }
        }
        // A sheet stays as long as its whole, which the protocol has to know by then.
        let ordered = jobs.filter { $0.header.sheet == nil } + jobs.filter { $0.header.sheet != nil }
        let dates = try JobBeginnings.stored(in: journal)
        return try ordered.map { job, stored in
            var header = stored
            if !header.isDeleted { header.dates = .merged(header.dates, dates[header.id]) }
            let age = job.finished.map { max(0, Date().timeIntervalSince1970 - $0) } ?? 0
            // The protocol needs the header alone of a complete job, and a plan takes long to read.
            let found =
                header.isComplete || age > Self.resting
                ? nil : header.reign.plan.flatMap { known($0, header) }
            let done = try found.map { found in
                try journal.results(plan: found.plan.digest.bytes).compactMap { result -> TaskResult? in
                    guard result.digest.count == 32, (0..<found.plan.count).contains(result.task) else {
                        return nil
                    }
                    return TaskResult(task: TaskID(result.task), digest: Digest(bytes: result.digest))
                }
            }
            return .restore(
                header, plan: found?.plan, done: done ?? [], blobs: found?.blobs ?? [],
                hasOutputs: header.state.manifest.outputs.map { hasOutputs($0, header.id) } ?? false,
                finishedFor: .seconds(min(age, 1e9)))
        }
    }

    private func read<T>(_ what: String, _ body: () throws -> T) -> T? {
        do { return try body() } catch {
            logger.warning("ignoring \(what) in the journal that cannot be read: \(error)")
            return nil
        }
    }
}

extension NodeID {
    /// The eight bytes.
    var bytes: [UInt8] { (0..<8).map { UInt8(truncatingIfNeeded: short >> (56 - 8 * UInt64($0))) } }
}

extension Digest {
    /// - Parameter bytes: exactly 32.
    init(bytes: [UInt8]) {
        func word(_ number: Int) -> UInt64 {
            bytes[number * 8..<number * 8 + 8].reduce(0) { $0 << 8 | UInt64($1) }
        }
        self.init(word(0), word(1), word(2), word(3))
    }
}
