import Cluster
import Foundation
import Journals
import Logging
import NodeState
import NodeWork
import Threads
import Wire

/// Saves and loads the cluster protocol's durable state in the journal, the node's SQLite database.
struct NodeJournal: Sendable {
    let journal: Journal
    let clock: NodeClock
    let logger: Logger

    /// The plan of a job that ended over this many seconds ago is read only when the job is resumed.
    private static let lazyPlanAge = 90 * 86_400.0

    /// Loads the state at startup. Unreadable entries are logged and skipped, since peers can supply them.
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

    /// Stores a change of the protocol's durable state, and returns once it is on disk.
    func write(_ fact: DurableFact) throws {
        switch fact {
        case .epoch(let epoch):
            try journal.setValue(
                "epoch", (0..<4).map { UInt8(truncatingIfNeeded: epoch >> (24 - 8 * $0)) }, isEssential: true)
        case .keys(let keys): try journal.setValue("keys", WireKeys.encode(keys), isEssential: true)
        case .peer(let record):
            try journal.setPeer(
                record.id.bytes, WireRecord.encode(record), now: clock.unixTime)
        case .gone(let id): try journal.removePeer(id.bytes)
        }
    }

    /// Returns all stored jobs as events for the protocol.
    ///
    /// - Parameters:
    ///   - loadPlan: returns the plan with a digest, and its task results that are in the blob store.
    ///   - hasOutputs: whether outputs are on this node's disk.
    func restored(
        _ loadPlan: (Digest, JobHeader) -> (plan: JobPlan, blobs: [TaskResult])?,
        hasOutputs: (Digest, JobID) -> Bool
    ) throws -> [JobEvent] {
        let jobs = try journal.jobs().compactMap { job in
            read("a job") { try WireHeader.decode(job.header) }.map { (job: job, header: $0) }
        }
        // Parent jobs are restored first, because a sheet is retained only as long as its parent.
        let ordered = jobs.filter { $0.header.origin == nil } + jobs.filter { $0.header.origin != nil }
        let dates = try JobStartTimes.stored(in: journal)
        return try ordered.map { job, stored in
            var header = stored
            if !header.isDeleted { header.dates = .merged(header.dates, dates[header.id]) }
            let age = job.finished.map { max(0, clock.unixTime - $0) } ?? 0
            // A complete job needs only its header, so its plan, which is slow to read, is skipped.
            let found =
                header.isComplete || age > Self.lazyPlanAge
                ? nil : header.termState.plan.flatMap { loadPlan($0, header) }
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
                hasOutputs: header.state.outcome.outputs.map { hasOutputs($0, header.id) } ?? false,
                finishedFor: .seconds(min(age, 1e9)))
        }
    }

    private func read<T>(_ what: String, _ body: () throws -> T) -> T? {
        do { return try body() } catch {
            logger.warning("ignoring unreadable data in the journal (\(what)): \(error)")
            return nil
        }
    }
}

extension NodeID {
    var bytes: [UInt8] { (0..<8).map { UInt8(truncatingIfNeeded: short >> (56 - 8 * UInt64($0))) } }
}
