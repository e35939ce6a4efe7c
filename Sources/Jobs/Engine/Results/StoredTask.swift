import Blobs
import Foundation
import Plans
import Writers

/// A task's stored result (blob) with its parsed directory, from which the output files are assembled.
struct StoredTask: Sendable {
    /// The entry in the local store, or nil if the blob is on another node.
    let entry: BlobStore.Entry?
    let blob: Blob
    var facts: TaskFacts
}

/// What the summary and `provenance.json` report about a task.
struct TaskFacts: Codable, Sendable {
    /// The blob's digest in hexadecimal.
    let digest: String
    let counters: TaskCounters
    var failures: [String] = []
    /// The wall time on its worker, if this process rendered it.
    var seconds: Double?
}

extension StoredTask {
    /// Looks up a task's blob in the store. Returns nil if it is missing, or does not fit the task and was
    /// removed.
    ///
    /// - Throws: `StoreError` when the blob vanishes meanwhile.
    init?(stored number: Int, of job: RenderPlan, in store: BlobStore) throws {
        guard let entry = store.find(job.keys[number]) else { return nil }
        try self.init(entry, ofTask: number, of: job, in: store)
    }

    /// Reads the directory of a stored blob. Returns nil, and removes the blob, if it does not fit the task.
    init?(_ entry: BlobStore.Entry, ofTask number: Int, of job: RenderPlan, in store: BlobStore) throws {
        guard let blob = try Self.directory(of: entry, in: store),
            blob.fits(job.plan.tasks[number], of: job.plan)
        else {
            store.remove(entry.key)
            return nil
        }
        self.init(
            entry: entry, blob: blob, facts: TaskFacts(digest: "\(entry.digest)", counters: entry.counters))
    }

    /// Reads the directory of a stored blob. Returns nil if it cannot be parsed.
    private static func directory(of entry: BlobStore.Entry, in store: BlobStore) throws -> Blob? {
        let file = try store.open(entry)
        defer { close(file) }
        // The directory of a usual task has about a kilobyte for each index.
        return directory(of: entry, file, within: 1 << 14) ?? directory(of: entry, file, within: 1 << 20)
    }

    private static func directory(of entry: BlobStore.Entry, _ file: Int32, within bytes: Int) -> Blob? {
        let wanted = min(entry.length, bytes)
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: wanted, alignment: 16)
        defer { buffer.deallocate() }
        guard pread(file, buffer.baseAddress!, wanted, off_t(BlobStore.Entry.headBytes)) == wanted else {
            return nil
        }
        return try? Blob(parsing: UnsafeRawBufferPointer(buffer), byteCount: entry.length)
    }
}

/// Blobs that the assembly needs are not in the store.
public struct MissingBlobs: Error, Hashable, Sendable, CustomStringConvertible {
    /// Numbers of their tasks, ascending.
    public let tasks: [Int]

    public init(tasks: [Int]) { self.tasks = tasks }

    public var description: String {
        "the results of \(tasks.count) tasks, starting with #\(tasks.first ?? 0), are not in "
            + "the cache; they must be copied or computed again"
    }
}
