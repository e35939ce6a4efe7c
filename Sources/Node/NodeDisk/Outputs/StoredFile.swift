package import Blobs
import Foundation
import Platform
import Synchronization
import Threads

/// An open output file that gives out only verified bytes (Replicas.md, Damaged copies).
package final class StoredFile: Sendable {
    private static let chunk = ChunkChecksums.chunkBytes

    /// The size on this disk, which is wrong if the file was truncated.
    package let size: Int
    private let store: OutputStore
    private let digest: ContentHash
    private let descriptor: Int32
    private let isQuarantined: Bool

    /// Returns nil if the file is not here, or cannot be opened.
    package init?(_ digest: ContentHash, in store: OutputStore) {
        var (file, info) = (open(store.path(of: digest), O_RDONLY | O_CLOEXEC), stat())
        let isQuarantined = file < 0
        if isQuarantined { file = open(store.quarantinePath(of: digest), O_RDONLY | O_CLOEXEC) }
        guard file >= 0 else { return nil }
        guard fstat(file, &info) == 0 else {
            close(file)
            return nil
        }
        self.store = store
        self.digest = digest
        self.isQuarantined = isQuarantined
        descriptor = file
        size = Int(info.st_size)
    }

    deinit { close(descriptor) }

    /// Fills `target` with the bytes from `offset`, up to the first chunk that is damaged or unreadable.
    ///
    /// - Returns: the number of bytes. If it is too small, the damage has been reported.
    package func read(into target: UnsafeMutableRawBufferPointer, at offset: Int) -> Int {
        guard !target.isEmpty else { return 0 }
        let count = Waits.reading(store.path(of: digest)) {
            store.verifiesReads ? readVerified(into: target, at: offset) : fill(target, at: offset)
        }
        if count < target.count, !isQuarantined { store.verifier.onDamage.withLock { $0 }?(digest) }
        return count
    }

    private func readVerified(into target: UnsafeMutableRawBufferPointer, at offset: Int) -> Int {
        let wanted = (offset..<offset + target.count).clamped(to: 0..<size)
        guard !wanted.isEmpty else { return 0 }
        let chunks = wanted.lowerBound / Self.chunk..<(wanted.upperBound - 1) / Self.chunk + 1
        let sums = size > Self.chunk ? store.checksums(of: chunks, in: digest, mayScan: !isQuarantined) : []
        guard let sums else { return 0 }
        let scratch = UnsafeMutableRawBufferPointer.allocate(byteCount: Self.chunk, alignment: 64)
        defer { scratch.deallocate() }
        for (index, number) in chunks.enumerated() {
            let whole = number * Self.chunk..<min(size, (number + 1) * Self.chunk)
            let part = whole.clamped(to: wanted)
            let place = UnsafeMutableRawBufferPointer(
                rebasing: target[part.lowerBound - offset..<part.upperBound - offset])
            let bytes =
                part == whole ? place : UnsafeMutableRawBufferPointer(rebasing: scratch[..<whole.count])
            guard fill(bytes, at: whole.lowerBound) == whole.count,
                matches(UnsafeRawBufferPointer(bytes), sums.isEmpty ? nil : sums[index])
            else { return part.lowerBound - offset }
            if part != whole {
                let start = part.lowerBound - whole.lowerBound
                place.copyMemory(from: UnsafeRawBufferPointer(rebasing: bytes[start..<start + part.count]))
            }
        }
        return wanted.count
    }

    /// Compares a chunk with its checksum or, in a file of one chunk, with the digest.
    private func matches(_ chunk: UnsafeRawBufferPointer, _ checksum: UInt32?) -> Bool {
        guard let checksum else { return ContentHash(of: chunk) == digest }
        var sum = CRC32()
        sum.add(chunk)
        return sum.value == checksum
    }

    private func fill(_ target: UnsafeMutableRawBufferPointer, at offset: Int) -> Int {
        var done = 0
        while done < target.count {
            let count = pread(
                descriptor, target.baseAddress! + done, target.count - done, off_t(offset + done))
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { break }
            done += count
        }
        return done
    }
}

extension OutputStore {
    /// Sets the function that learns of each read that meets damage. It must not block.
    package func onDamage(_ report: @escaping @Sendable (ContentHash) -> Void) {
        verifier.onDamage.withLock { $0 = report }
    }
}
