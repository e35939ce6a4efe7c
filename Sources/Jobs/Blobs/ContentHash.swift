import CKernels
import Glibc

/// A BLAKE2b-256 hash (RFC 7693), used as the key of a task and as the checksum of a blob.
public struct ContentHash: Hashable, Sendable, CustomStringConvertible {
    /// 32 bytes.
    public let bytes: [UInt8]

    public static let byteCount = 32

    /// - Parameter bytes: exactly 32.
    public init(bytes: [UInt8]) {
        precondition(bytes.count == Self.byteCount, "a hash of \(bytes.count) bytes")
        self.bytes = bytes
    }

    /// The hash of `data`.
    public init(of data: UnsafeRawBufferPointer) {
        let hasher = ContentHasher()
        hasher.update(data)
        self = hasher.finish()
    }

    public init(of data: [UInt8]) { self = data.withUnsafeBytes { ContentHash(of: $0) } }

    /// Extracts the hash from a finalised BLAKE2b state.
    init(ended message: arb_hash) {
        self.init(bytes: withUnsafeBytes(of: message.words) { Array($0.prefix(Self.byteCount)) })
    }

    /// Returns a random key, for temporary blobs that are never looked up by content.
    public static func random() -> ContentHash {
        ContentHash(
            bytes: (0..<byteCount / 8).flatMap { _ in
                withUnsafeBytes(of: UInt64.random(in: 0 ... .max), Array.init)
            })
    }

    /// 64 hexadecimal digits.
    public var description: String {
        String(unsafeUninitializedCapacity: 2 * Self.byteCount) { text in
            for index in text.indices.prefix(2 * Self.byteCount) {
                let digit = index.isMultiple(of: 2) ? bytes[index / 2] >> 4 : bytes[index / 2] & 15
                text[index] = digit + (digit < 10 ? 0x30 : 0x57)
            }
            return 2 * Self.byteCount
        }
    }

    /// Reads 64 hexadecimal digits; nil for anything else.
    public init?(hexadecimal text: some StringProtocol) {
        // Going through the bytes of a generic string is many times slower.
        let letters = Array(String(text).utf8)
        guard letters.count == 2 * Self.byteCount else { return nil }
        var bytes = [UInt8](repeating: 0, count: Self.byteCount)
        for index in 0..<letters.count {
            let letter = letters[index]
            let isDigit = (0x30...0x39).contains(letter)
            guard isDigit || (0x61...0x66).contains(letter | 0x20) else { return nil }
            bytes[index / 2] = bytes[index / 2] << 4 | (isDigit ? letter - 0x30 : (letter | 0x20) - 0x57)
        }
        self.bytes = bytes
    }
}

/// Computes a BLAKE2b-256 hash incrementally. It is not thread-safe.
public final class ContentHasher {
    /// An unfinished hash, which another node can continue (ChildJobs.md, Hashing on other nodes).
    public struct State: Codable, Hashable, Sendable {
        fileprivate let words: [UInt64]
        fileprivate let rest: [UInt8]
        /// They show which bytes have been hashed.
        fileprivate let checksums: ChunkChecksums
    }

    private static let block = Int(ARB_HASH_BLOCK)
    private var message = arb_hash_begin(UInt32(ContentHash.byteCount))
    /// Up to one block is held back, because the last block is hashed differently.
    private var rest: [UInt8] = []

    /// The checksums of the bytes so far, if they were asked for.
    public private(set) var checksums: ChunkChecksums?

    public init(withChecksums: Bool = false) { checksums = withChecksums ? ChunkChecksums() : nil }

    /// Continues the hash of another hasher. Returns nil if the state is invalid.
    public convenience init?(continuing state: State) {
        self.init()
        checksums = state.checksums
        guard resume(from: state) else { return nil }
    }

    /// The hash so far, or nil without checksums.
    public var state: State? {
        checksums.map {
            State(
                words: withUnsafeBytes(of: message.words) { Array($0.bindMemory(to: UInt64.self)) },
                rest: rest,
                checksums: $0.folded)
        }
    }

    /// Adds bytes to the checksums only, because another hasher adds them to the hash.
    public func skip(_ data: UnsafeRawBufferPointer) { checksums?.add(data) }

    /// Skips bytes whose checksums are known. They begin at the start of a chunk.
    public func skip(_ next: ChunkChecksums) { checksums?.add(next) }

    /// Takes the hash back from the hasher that has added the skipped bytes. Returns false if its checksums
    /// show that it got other bytes.
    public func resume(from state: State) -> Bool {
        let count = state.checksums.byteCount
        guard state.checksums.folded == checksums?.folded, state.words.count == 8,
            (0..<1 << 60).contains(count),
            state.rest.count == (count - 1) % Self.block + 1
        else { return false }
        withUnsafeMutableBytes(of: &message.words) { state.words.withUnsafeBytes($0.copyMemory) }
        message.count = UInt64(count - state.rest.count)
        rest = state.rest
        return true
    }

    /// Adds bytes to the hash.
    public func update(_ data: UnsafeRawBufferPointer) {
        // The hash comes first, because it is slow enough to hide the wait for memory.
        defer { checksums?.add(data) }
        let filling = data.prefix(Self.block - rest.count)
        rest.append(contentsOf: UnsafeRawBufferPointer(rebasing: filling))
        let more = UnsafeRawBufferPointer(rebasing: data[filling.count...])
        guard let start = more.baseAddress, !more.isEmpty else { return }
        arb_hash_one(&message, rest, 1)
        let blocks = (more.count - 1) / Self.block
        arb_hash_one(&message, start.assumingMemoryBound(to: UInt8.self), blocks)
        rest.removeAll(keepingCapacity: true)
        rest.append(contentsOf: UnsafeRawBufferPointer(rebasing: more[(blocks * Self.block)...]))
    }

    /// Adds up to `limit` bytes of an open file from `offset`, and calls `pace` with the size of each piece.
    ///
    /// - Returns: their number, or nil if a read fails. `errno` then says why.
    public func update(
        fromFile file: Int32, offset: Int = 0, limit: Int = .max, pace: (Int) throws -> Void
    ) rethrows -> Int? {
        // The heap has a buffer of this size at hand. A larger one would be mapped for each file.
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 1 << 17, alignment: 64)
        defer { buffer.deallocate() }
        var total = 0
        while case let count = pread(
            file, buffer.baseAddress!, min(buffer.count, limit - total), off_t(offset + total)), count != 0
        {
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { return nil }
            update(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
            total += count
            try pace(count)
        }
        return total
    }

    /// Returns the hash. The hasher cannot be used afterwards.
    public func finish() -> ContentHash {
        arb_hash_end(&message, rest, rest.count)
        return ContentHash(ended: message)
    }

    /// Returns the hash of a file, and leaves its checksums, if any, in the temporary folder that it is in.
    /// Checksums that cannot be written are computed again when they are needed.
    public func finish(leavingChecksumsIn folder: String) -> ContentHash {
        let hash = finish()
        checksums?.save(to: ChunkChecksums.path(of: hash, in: folder))
        return hash
    }
}
