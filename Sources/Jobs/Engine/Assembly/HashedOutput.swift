import Blobs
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
    private let name: String
    private let hasher: RunningHash
    private let folder: String

    /// - Parameter file: an empty file in `folder`, whose descriptor this object closes.
    init(_ file: OutputFile, name: String, in folder: String, bypassingCache: Bool, withChecksums: Bool) {
        self.name = name
        self.folder = folder
        let hasher = RunningHash(withChecksums: withChecksums)
        self.hasher = hasher
        writer = OutputWriter(file, bypassingCache: bypassingCache) { hasher.update($0) }
    }

    /// Flushes the file to disk and returns its size and digest.
    ///
    /// - Throws: `RasterError` when the disk is full or fails.
    func seal() throws -> WrittenFile {
        try writer.finish()
        return WrittenFile(name: name, bytes: writer.byteCount, digest: hasher.finish(in: folder))
    }
}

/// A hash that the writer's thread and the one that ends the file share.
private final class RunningHash: Sendable {
    /// `@unchecked` is safe, because a lock guards the hasher and the hasher retains none of the buffers
    /// passed to it, which the compiler cannot verify.
    private struct Guarded: @unchecked Sendable { let hasher: ContentHasher }

    private let state: Mutex<Guarded>

    init(withChecksums: Bool) { state = Mutex(Guarded(hasher: ContentHasher(withChecksums: withChecksums))) }

    func update(_ bytes: UnsafeRawBufferPointer) { state.withLock { $0.hasher.update(bytes) } }

    func finish(in folder: String) -> ContentHash {
        state.withLock { $0.hasher.finish(leavingChecksumsIn: folder) }
    }
}
