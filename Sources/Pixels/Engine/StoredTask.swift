import Blobs
import Foundation
import Mosaic
import Raster

/// One task's outcome, as the assembly needs it.
struct StoredTask: Sendable {
    let entry: BlobStore.Entry
    let blob: Blob
    let wasReused: Bool
    let failures: [String]
    let bytesRead: Int
    /// Wall time on its worker.
    let seconds: Double
}

extension StoredTask {
    /// A task's blob as the store has it; nil when it is not there, or is no blob of this task and was
    /// removed.
    ///
    /// - Throws: `StoreError` when the blob vanishes meanwhile.
    init?(stored number: Int, of job: RenderPlan, in store: BlobStore) throws {
        let started = ContinuousClock.now
        guard let entry = store.find(job.keys[number]) else { return nil }
        guard let blob = try Self.directory(of: entry, in: store),
            blob.fits(job.plan.tasks[number], of: job.plan)
        else {
            store.remove(entry.key)
            return nil
        }
        self.init(
            entry: entry, blob: blob, wasReused: true, failures: [], bytesRead: 0,
            seconds: (ContinuousClock.now - started).inSeconds)
    }

    /// The directory of a stored blob; nil when we did not write it.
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
        guard let blob = try? Blob(parsing: UnsafeRawBufferPointer(buffer), byteCount: entry.length) else {
            return nil
        }
        return blob
    }
}
