import Basics
import Blobs
import Foundation
import TestSupport
import Testing

@testable import NodeDisk

/// Tests that a partly downloaded file can be reopened and completed.
struct PartialFileTests {
    private static let whole = [UInt8](unsafeUninitializedCapacity: 2_500_003) { bytes, count in
        count = 2_500_003
        countUp(to: count) { bytes[$0] = UInt8(truncatingIfNeeded: $0 ^ $0 >> 11) }
    }

    /// Writes chunks of odd sizes, with and without the page cache, and resumes at an unaligned offset.
    @Test(arguments: [false, true], [0, 1_300_001]) func aReopenedFileKeepsItsBytes(
        bypassesCache: Bool, first: Int
    ) throws {
        // The folder for the tests' files may be in memory, which has no rules for direct I/O.
        let path = "/tmp/arbutus-partial-\(UUID().uuidString)"
        defer { unlink(path) }
        let whole = Self.whole
        func opened(upTo end: Int, expecting length: Int) throws -> PartialFile {
            let file = try PartialFile(path, bypassingCache: bypassesCache)
            expectEqual(file.length, length)
            for start in stride(from: length, to: end, by: 300_007) {
                try whole[start..<min(end, start + 300_007)].withUnsafeBytes(file.take)
            }
            return file
        }
        _ = try opened(upTo: first, expecting: 0)
        try expectEqual(opened(upTo: whole.count, expecting: first).finish(), ContentHash(of: whole))
        expectEqual(FileManager.default.contents(atPath: path), Data(whole))
    }
}
