import CKernels
import Foundation
import Sodium
import TestSupport
import Testing

@testable import Blobs

/// Tests the incremental and the SIMD implementations of BLAKE2b against libsodium.
struct FileHashesTests {
    /// Returns pseudo-random bytes.
    private func message(_ count: Int, _ seed: UInt64) -> [UInt8] {
        var state = seed
        return (0..<count).map { _ in
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return UInt8(truncatingIfNeeded: state >> 56)
        }
    }

    private func reference(_ message: [UInt8]) -> ContentHash {
        ContentHash(bytes: Blake2b.digest(message, size: 32))
    }

    /// The digest matches libsodium's, however the message is split.
    @Test(arguments: [0, 1, 127, 128, 129, 255, 256, 257, 1024, 70_001])
    func aMessageInPiecesHasItsHash(count: Int) {
        let whole = message(count, 9)
        for size in [1, 100, 128, 129, 256, 1 << 20] {
            let hasher = ContentHasher()
            for start in stride(from: 0, to: count, by: size) {
                whole[start..<min(count, start + size)].withUnsafeBytes { hasher.update($0) }
                hasher.update(UnsafeRawBufferPointer(start: nil, count: 0))
            }
            expectEqual(hasher.finish(), reference(whole), "pieces of \(size)")
        }
    }

    /// The lengths are near the boundaries of hash blocks and read buffers, and differ within each group.
    @Test(arguments: [[0], [1, 128, 129, 0], [65_536, 65_537, 300_000], [127, 256, 200_000, 65_535]])
    func filesHashedInParallelMatchTheReference(_ lengths: [Int]) throws {
        let messages = lengths.enumerated().map { message($1, UInt64($0)) }
        let path = NSTemporaryDirectory() + "arbutus-hashes-\(UInt64.random(in: 0 ... .max))"
        #expect(FileManager.default.createFile(atPath: path, contents: Data([7] + messages.joined())))
        let file = open(path, O_RDONLY)
        unlink(path)
        defer { close(file) }
        var start = 1
        let parts = messages.map { message in
            defer { start += message.count }
            return FileHashes.Part(file: file, start: start, length: message.count)
        }
        expectEqual(FileHashes.hashes(of: parts), messages.map(reference))
        let tooLong = FileHashes.Part(file: file, start: 1, length: start)
        expectEqual(FileHashes.hashes(of: parts.dropLast() + [tooLong]), nil)
    }

    @Test func allKernelsGiveTheSameWords() {
        guard arb_has_avx2() != 0 else { return }
        let messages = (0..<4).map { message(1024, $0) }
        let buffer = UnsafeMutablePointer<UInt8>.allocate(capacity: 4096)
        defer { buffer.deallocate() }
        for (place, byte) in messages.joined().enumerated() { buffer[place] = byte }
        let data = (0..<4).map { UnsafePointer<UInt8>?(buffer + $0 * 1024) }
        var base = [arb_hash](repeating: arb_hash_begin(32), count: 4)
        var fast = base
        arb_hash_four_base(&base, data, 8)
        arb_hash_four_avx2(&fast, data, 8)
        (arb_has_avx512() != 0 ? arb_hash_four_avx512 : arb_hash_four_avx2)(&fast, data, 5)
        arb_hash_four_base(&base, data, 5)
        arb_hash_one_base(&base, buffer, 32)
        arb_hash_one_avx2(&fast, buffer, 32)
        let size = 4 * MemoryLayout<arb_hash>.size
        expectEqual(memcmp(base, fast, size), 0)
    }
}
