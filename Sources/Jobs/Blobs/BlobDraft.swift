import CKernels
import Foundation

/// A blob in a temporary file that has not yet been hashed and renamed. If the process is killed,
/// `BlobStore.collect` later removes the file.
public struct BlobDraft: Sendable {
    let key: ContentHash
    /// The final path of the blob.
    let path: String
    /// The path of the temporary file.
    let temporaryPath: String
    /// The temporary file, open for reading and writing.
    let descriptor: Int32
    private(set) var length = 0
    var counters = TaskCounters()

    /// Appends bytes. Returns 0 on success, or else `errno`.
    mutating func take(_ bytes: UnsafeRawBufferPointer) -> Int32 {
        var done = 0
        while done < bytes.count {
            let offset = off_t(BlobStore.Entry.headBytes + length + done)
            let piece = min(bytes.count - done, Int(ARB_CACHED_WRITE))
            let count = pwrite(descriptor, bytes.baseAddress! + done, piece, offset)
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { return errno }
            done += count
        }
        length += bytes.count
        return 0
    }
}

extension BlobStore {
    /// Stores and pins a blob, replacing any older one with the same key.
    ///
    /// - Throws: `StoreError` when the disk is full or fails; then nothing is kept or pinned.
    public func put(
        _ key: ContentHash, _ blob: UnsafeRawBufferPointer, counters: TaskCounters = TaskCounters()
    ) throws -> Entry {
        let digest = ContentHash(of: blob)
        return try commit(draft(key, blob, counters: counters), digest)
    }

    /// Stores and pins a blob that arrives in pieces, if it matches `digest`.
    ///
    /// - Parameter giveAll: passes the blob's file, including its header, to a callback in pieces.
    /// - Returns: nil if the pieces do not match the digest; then nothing is stored or pinned.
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
                let headerBytes = bytes.prefix(Entry.headBytes - head.count)
                head += headerBytes
                let piece = UnsafeRawBufferPointer(rebasing: bytes[headerBytes.count...])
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
        return try commit(draft, digest)
    }

    /// Writes a blob to a temporary file and pins its key. The caller must `keep` or `drop` the draft soon.
    ///
    /// - Throws: `StoreError` if the disk is full or fails.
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

    /// Stores up to four drafts as blobs. Hashing them together takes less than half the time of hashing them
    /// one by one. No other process writes to a draft, because its name is unique.
    ///
    /// - Throws: `StoreError` if the disk is full or fails; then none is pinned, but some may be stored.
    public func keep(_ drafts: [BlobDraft]) throws -> [Entry] {
        let digests = FileHashes.hashes(
            of: drafts.map {
                FileHashes.Part(file: $0.descriptor, start: Entry.headBytes, length: $0.length)
            })
        guard let digests else {
            let error = failure(drafts[0].path, errno)
            for draft in drafts { drop(draft) }
            throw error
        }
        var entries: [Entry] = []
        for (draft, digest) in zip(drafts, digests) {
            do { entries.append(try commit(draft, digest)) } catch {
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
        unlink(draft.temporaryPath)
        unpin(draft.key)
    }

    private func begin(_ key: ContentHash) throws -> BlobDraft {
        pin(key)
        let path = path(of: key)
        let folder = String(path[..<path.lastIndex(of: "/")!])
        let temporaryPath = "\(folder)/.\(key).\(getpid()).\(UInt32.random(in: 0 ... .max)).part"
        let hasFolder = mkdir(folder, 0o755) == 0 || errno == EEXIST
        let file =
            hasFolder ? Foundation.open(temporaryPath, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o644) : -1
        guard file >= 0 else {
            let error = failure(path, errno)
            unpin(key)
            throw error
        }
        return BlobDraft(key: key, path: path, temporaryPath: temporaryPath, descriptor: file)
    }

    private func take(_ bytes: UnsafeRawBufferPointer, into draft: inout BlobDraft) throws {
        let code = draft.take(bytes)
        if code != 0 { throw failure(draft.path, code) }
    }

    /// Writes a draft's header and renames its file to the final path.
    private func commit(_ draft: BlobDraft, _ digest: ContentHash) throws -> Entry {
        let head = BlobHead(digest: digest, length: draft.length, counters: draft.counters).bytes
        guard pwrite(draft.descriptor, head, head.count, 0) == head.count,
            rename(draft.temporaryPath, draft.path) == 0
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
