import Blobs
import Foundation
import Testing

@testable import NodeRuntime

@Suite struct PartialFileTests {
    /// Pieces of any size, past the system's cache or through it, with a break in no block's place.
    @Test(arguments: [false, true], [0, 1_300_001]) func allThatCameIsKept(bypasses: Bool, first: Int) throws
    {
        let path = NSTemporaryDirectory() + "arbutus-partial-\(UUID().uuidString)"
        defer { unlink(path) }
        let whole = (0..<2_500_003).map { UInt8(truncatingIfNeeded: $0 ^ $0 >> 11) }
        func opened(upTo end: Int, expecting there: Int) throws -> PartialFile {
            let file = try PartialFile(path, bypassingCache: bypasses)
            #expect(file.length == there)
            for start in stride(from: there, to: end, by: 300_007) {
                try whole[start..<min(end, start + 300_007)].withUnsafeBytes(file.take)
            }
            return file
        }
        _ = try opened(upTo: first, expecting: 0)
        #expect(try opened(upTo: whole.count, expecting: first).finish() == ContentHash(of: whole))
        #expect(FileManager.default.contents(atPath: path) == Data(whole))
    }
}
