import CKernels
import Foundation

/// A blob's file that has neither digest nor name yet. A process killed now leaves no blob, but a temporary
/// file that `BlobStore.collect` removes.
public struct BlobDraft: Sendable {
    let key: ContentHash
    /// Where the blob will lie.
    let path: String
    /// Where it lies.
    let part: String
    /// Open for reading and writing.
    let descriptor: Int32
    private(set) var length = 0
    var counters = TaskCounters()

    /// - Returns: 0, or the system's reason.
    mutating func take(_ bytes: UnsafeRawBufferPointer) -> Int32 {
        var done = 0
        while done < bytes.count {
            let place = off_t(BlobStore.Entry.headBytes + length + done)
            let piece = min(bytes.count - done, Int(ARB_CACHED_WRITE))
            let count = pwrite(descriptor, bytes.baseAddress! + done, piece, place)
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { return errno }
            done += count
        }
        length += bytes.count
        return 0
    }
}

extension BlobStore {
    /// Keeps a blob, pinned once more; an older one under the same key is replaced.
    ///
    /// - Throws: `StoreError` when the disk is full or fails; then nothing is kept or pinned.
    public func put(
        _ key: ContentHash, _ blob: UnsafeRawBufferPointer, counters: TaskCounters = TaskCounters()
    ) throws -> Entry {
        let digest = ContentHash(of: blob)
        return try name(draft(key, blob, counters: counters), digest)
    }

    /// Keeps a blob that comes in pieces, if it is the one that `digest` names; as `put` otherwise.
    ///
    /// - Parameter giveAll: hands over the blob's file, including its head, in pieces.
    /// - Returns: nil when the pieces are not that blob; then nothing is kept or pinned.
    /// - Throws: `StoreError`, and what `giveAll` throws.
    public func put(
        _ key: ContentHash, digest: ContentHash,
        giveAll: (_ take: (UnsafeRawBufferPointer) throws -> Void) throws -> Void
    ) throws -> Entry? {
        var draft = try begin(key)
        let hasher = ContentHasher()
        var head: [UInt8] = []
        do {
            try giveAll { bytes in
                let ofHead = bytes.prefix(Entry.headBytes - head.count)
                head += ofHead
                let piece = UnsafeRawBufferPointer(rebasing: bytes[ofHead.count...])
                hasher.update(piece)
                try take(piece, into: &draft)
            }
        } catch {
            drop(draft)
            throw error
        }
        guard hasher.finish() == digest, let counters = BlobHead(head)?.counters else {
            drop(draft)
            return nil
        }
        draft.counters = counters
        return try name(draft, digest)
    }

    /// Writes a blob's file, pinned once more; `keep` or `drop` it soon.
    ///
    /// - Throws: `StoreError` as `put`.
    public func draft(
        _ key: ContentHash, _ blob: UnsafeRawBufferPointer, counters: TaskCounters = TaskCounters()
    ) throws -> BlobDraft {
        var draft = try begin(key)
        draft.counters = counters
        arb_set_aside(draft.descriptor, 0, Int64(Entry.headBytes + blob.count))
        do { try take(blob, into: &draft) } catch {
            drop(draft)
            throw error
        }
        return draft
    }

    /// Hashes up to four drafts side by side, in less than half the time that they take one after the other,
    /// and makes blobs of them. Nobody else writes to a draft: its name is this process's own.
    ///
    /// - Throws: `StoreError` as `put`; then none of them is pinned, and some may be kept.
    public func keep(_ drafts: [BlobDraft]) throws -> [Entry] {
        let digests = FileHashes.side(
            by: drafts.map {
                FileHashes.Part(file: $0.descriptor, start: Entry.headBytes, length: $0.length)
            })
        guard let digests else {
            let error = failure(drafts[0].path, errno)
            for draft in drafts { drop(draft) }
            throw error
        }
        var entries: [Entry] = []
        for (draft, digest) in zip(drafts, digests) {
            do { entries.append(try name(draft, digest)) } catch {
                for entry in entries { unpin(entry.key) }
                for rest in drafts[(entries.count + 1)...] { drop(rest) }
                throw error
            }
        }
        return entries
    }

    /// Removes a draft that is not wanted.
    public func drop(_ draft: BlobDraft) {
        close(draft.descriptor)
        unlink(draft.part)
        unpin(draft.key)
    }

    private func begin(_ key: ContentHash) throws -> BlobDraft {
        pin(key)
        let path = path(of: key)
        let folder = String(path[..<path.lastIndex(of: "/")!])
        let part = "\(folder)/.\(key).\(getpid()).\(UInt32.random(in: 0 ... .max)).part"
        let isThere = mkdir(folder, 0o755) == 0 || errno == EEXIST
        let file = isThere ? Foundation.open(part, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o644) : -1
        guard file >= 0 else {
            let error = failure(path, errno)
            unpin(key)
            throw error
        }
        return BlobDraft(key: key, path: path, part: part, descriptor: file)
    }

    private func take(_ bytes: UnsafeRawBufferPointer, into draft: inout BlobDraft) throws {
        let code = draft.take(bytes)
        if code != 0 { throw failure(draft.path, code) }
    }

    /// Makes a draft a blob.
    private func name(_ draft: BlobDraft, _ digest: ContentHash) throws -> Entry {
        let head = BlobHead(digest: digest, length: draft.length, counters: draft.counters).bytes
        guard pwrite(draft.descriptor, head, head.count, 0) == head.count,
            rename(draft.part, draft.path) == 0
        else {
            let error = failure(draft.path, errno)
            drop(draft)
            throw error
        }
        verified(draft.key, draft.descriptor)
        close(draft.descriptor)
        return Entry(
            key: draft.key, digest: digest, path: draft.path, length: draft.length, counters: draft.counters)
    }
}
