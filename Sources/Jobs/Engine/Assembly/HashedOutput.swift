import Blobs
import Foundation
import Synchronization
import Writers

/// The name, size and digest of a finished file.
public struct WrittenFile: Codable, Hashable, Sendable {
    public let name: String
    public let bytes: Int
    /// BLAKE2b-256 in hexadecimal.
    public let digest: String

    public init(name: String, bytes: Int, digest: String) {
        self.name = name
        self.bytes = bytes
        self.digest = digest
    }

    init(name: String, bytes: Int, digest: ContentHash) {
        self.init(name: name, bytes: bytes, digest: "\(digest)")
    }
}

/// An output file that is hashed while it is written, so that each byte is touched once (Outputs.md).
final class HashedOutput: Sendable {
    let writer: OutputWriter
    let hasChecksums: Bool
    private let name: String
    private let hash: RunningHash
    private let folder: String
    private let restIsHashed = DispatchGroup()
    private let opened = ContinuousClock.now

    /// - Parameter file: an empty file in `folder`, whose descriptor this object closes.
    init(_ file: OutputFile, name: String, in folder: String, bypassingCache: Bool, withChecksums: Bool) {
        self.name = name
        self.folder = folder
        hasChecksums = withChecksums
        let hash = RunningHash(withChecksums: withChecksums)
        self.hash = hash
        writer = OutputWriter(file, bypassingCache: bypassingCache) { bytes in
            hash.state.withLock { $0.isElsewhere ? $0.hasher.skip(bytes) : $0.hasher.update(bytes) }
        }
    }

    deinit { hash.isAbandoned.store(true, ordering: .relaxed) }

    /// Lets `rest` hash the bytes that are still to be written, while they are written. The file must have
    /// checksums.
    func leaveHash(to rest: @escaping RemoteResults.Hash) {
        guard let start = hash.state.withLock({ $0.hasher.state }) else {
            preconditionFailure("\(name) has no checksums")
        }
        hash.state.withLock { $0.isElsewhere = true }
        Workers.start("hasher", in: restIsHashed) { [hash] in
            let end = rest(start) { hash.isAbandoned.load(ordering: .relaxed) }
            hash.state.withLock { $0.end = end }
        }
    }

    /// Writes a segment out of order, after `leaveHash`. It begins at the start of a checksum's chunk.
    func write(_ segment: UnsafeRawBufferPointer, at offset: Int) throws {
        var checksums = ChunkChecksums()
        checksums.add(segment)
        hash.state.withLock { [checksums] in $0.segments[offset] = checksums }
        try writer.write(segment, at: offset)
    }

    /// Flushes the file to disk and returns its size and digest.
    ///
    /// - Throws: `RasterError` when the disk is full or fails; what `checkCancellation` throws.
    func seal(checkCancellation: () throws -> Void = {}) throws -> WrittenFile {
        try writer.finish()
        // The other nodes may hang. Hashing the file here takes at most about as long as writing it did.
        let deadline = ContinuousClock.now + opened.duration(to: .now) + .seconds(5)
        while restIsHashed.wait(timeout: .now() + 1) == .timedOut, .now < deadline { try checkCancellation() }
        hash.isAbandoned.store(true, ordering: .relaxed)
        let digest = hash.state.withLock { state -> ContentHash? in
            for (_, checksums) in state.segments.sorted(by: { $0.key < $1.key }) {
                state.hasher.skip(checksums)
            }
            guard !state.isElsewhere || state.end.map(state.hasher.resume) == true else { return nil }
            return state.hasher.finish(leavingChecksumsIn: folder)
        }
        if let digest { return WrittenFile(name: name, bytes: writer.byteCount, digest: digest) }
        return try OutputFolder.seal(name, in: folder, withChecksums: true) { _ in try checkCancellation() }
    }
}

/// A hash that the writer's thread and the one that ends the file share.
private final class RunningHash: Sendable {
    /// `@unchecked` is safe, because a lock guards the hasher and the hasher retains none of the buffers
    /// passed to it, which the compiler cannot verify.
    struct Guarded: @unchecked Sendable {
        let hasher: ContentHasher
        /// Whether other nodes hash the rest of the file.
        var isElsewhere = false
        /// The checksums of the segments that were written out of order, by their offsets.
        var segments: [Int: ChunkChecksums] = [:]
        /// What the other nodes have returned.
        var end: ContentHasher.State?
    }

    let state: Mutex<Guarded>
    let isAbandoned = Atomic(false)

    init(withChecksums: Bool) { state = Mutex(Guarded(hasher: ContentHasher(withChecksums: withChecksums))) }
}
