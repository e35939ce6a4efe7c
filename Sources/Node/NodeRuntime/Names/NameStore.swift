import Basics
import Cluster
import Foundation
import Journals
import Logging
import NodeDisk
import NodeState
import NodeWork
import Requests
import Synchronization
import Threads
import Transfers
import Wire

/// Keeps the records of names and the requests of their schedules in the journal.
final class NameStore: Sendable {
    /// Every node stores the request of each schedule.
    static let maxRequestBytes = 16 << 20
    private static let prefix = "name-"

    /// The id of the first job makes the bytes unique, so that no two schedules share them.
    private struct StoredRequest: Codable {
        let job: String
        let inputs: MosaicRequest
    }

    private let resources: NodeResources
    private let loop: NodeLoop
    private let writing = WorkQueue("name writes")
    /// Downloads have a queue of their own, so that a silent peer delays no write.
    private let fetching = WorkQueue("schedule request downloads")
    /// The records that wait on each queue. A hung disk therefore collects only one for each name.
    private let unwritten = Mutex<[String: NameRecord]>([:])
    private let unfetched = Mutex<[String: NameRecord]>([:])
    /// The request of each schedule whose inputs the protocol knows.
    private let described = Mutex<[String: Digest]>([:])

    init(_ resources: NodeResources, loop: NodeLoop) {
        self.resources = resources
        self.loop = loop
    }

    /// Reads all records. Unreadable ones are logged and skipped, since peers can supply them.
    func records() throws -> [NameRecord] {
        try resources.journal.values(beginning: Self.prefix).sorted { $0.key < $1.key }.compactMap {
            key, bytes in
            if let record = try? WireNames.decode(bytes), record.isPlausible { return record }
            resources.logger.warning("ignoring unreadable data in the journal (\(key))")
            return nil
        }
    }

    /// Starts to store a record. The protocol repeats the call until it is confirmed.
    func persist(_ record: NameRecord) {
        guard unwritten.withLock({ $0.updateValue(record, forKey: record.name) }) == nil else { return }
        writing.async { [self] in
            guard let newest = unwritten.withLock({ $0.removeValue(forKey: record.name) }) else { return }
            do { try write(newest) } catch {
                if !resources.disks.noteJournalFailure(error) {
                    resources.logger.warning("cannot store the name \(record.name): \(error)")
                }
            }
        }
    }

    /// Returns when the records so far are written.
    func flush() { writing.sync {} }

    private func write(_ record: NameRecord) throws {
        let (journal, key, bytes) = (resources.journal, Self.prefix + record.name, WireNames.encode(record))
        let former = try journal.value(key)
        if former != bytes { try journal.setValue(key, bytes, isEssential: true) }
        // An unreadable record names no request.
        if let replaced = former.flatMap({ try? WireNames.decode($0) })?.schedule?.request,
            replaced != record.schedule?.request
        {
            try forget(replaced)
        }
        guard let digest = record.schedule?.request,
            try !journal.hasValue(Journal.nameOfScheduledRequest(digest.bytes))
        else {
            return try confirm(record)
        }
        guard unfetched.withLock({ $0.updateValue(record, forKey: record.name) }) == nil else { return }
        fetching.async { [self] in
            // A failure is retried, and the schedule shows it if an update needs the request.
            guard let newest = unfetched.withLock({ $0.removeValue(forKey: record.name) }),
                let schedule = newest.schedule, (try? keep(requestBytes(schedule.request))) != nil
            else { return }
            try? confirm(newest)
        }
    }

    /// Reports that a record is on disk with its request, and which results that request reads.
    private func confirm(_ record: NameRecord) throws {
        if let schedule = record.schedule, described.withLock({ $0[record.name] }) != schedule.request {
            let reads = Set(try request(of: schedule).resultInputs.map(\.job)).sorted()
            let inputs = NameInputs(
                request: schedule.request, names: reads.filter(ResultName.isValid),
                jobs: reads.filter { !ResultName.isValid($0) })
            loop.post(.name(.reads(name: record.name, inputs)))
        }
        described.withLock { $0[record.name] = record.schedule?.request }
        loop.post(.name(.persisted(name: record.name, digest: record.digest)))
    }

    // MARK: Requests

    /// Encodes the request of a schedule whose first job has this id.
    static func bytes(of request: MosaicRequest, firstJob: JobID) throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        return Array(try encoder.encode(StoredRequest(job: "\(firstJob)", inputs: request)))
    }

    func keep(_ bytes: [UInt8]) throws {
        try resources.journal.setValue(Journal.nameOfScheduledRequest(Digest(of: bytes).bytes), bytes)
    }

    func forget(_ digest: Digest) throws {
        try resources.journal.removeValue(Journal.nameOfScheduledRequest(digest.bytes))
    }

    /// Returns the request of a schedule, from this node or from another. Blocks.
    func request(of schedule: Schedule) throws -> MosaicRequest {
        try JSONDecoder().decode(StoredRequest.self, from: Data(requestBytes(schedule.request))).inputs
    }

    private func requestBytes(_ digest: Digest) throws -> [UInt8] {
        // Another node helps out if the journal or a peer fails.
        if let bytes = try? resources.journal.value(Journal.nameOfScheduledRequest(digest.bytes)) {
            return bytes
        }
        for node in loop.liveMembers().shuffled() {
            let bytes = try? resources.peers.bytes(.content(digest), from: node, limit: Self.maxRequestBytes)
            if let bytes, Digest(of: bytes) == digest { return bytes }
        }
        throw RuntimeError(
            "no reachable node has the request of the schedule; start the other nodes, or submit it again")
    }
}
