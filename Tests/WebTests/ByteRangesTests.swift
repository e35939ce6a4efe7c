import TestSupport
import Testing

@testable import Web

/// Tests parsing the `Range` header for a file of 100 bytes (RFC 9110, section 14).
struct ByteRangesTests {
    @Test func partsThatExistAreGiven() {
        for (text, parts) in [
            ("bytes=0-9", [0...9]), ("bytes=90-", [90...99]), ("bytes=-10", [90...99]),
            ("bytes=-200", [0...99]),
            ("bytes=50-500", [50...99]), ("bytes=50-99999999999999999999999", [50...99]),
            ("Bytes=0-9", [0...9]),
            ("bytes=0-1,4-5", [0...1, 4...5]), ("bytes=4-5 , 0-1", [4...5, 0...1]),
            ("bytes=0-1,200-", [0...1]),
        ] {
            expectEqual(ByteRanges(text, of: 100), .parts(parts), "\(text)")
        }
    }

    @Test func malformedRangesAreIgnored() {
        for text in [
            "bytes=5-4", "bytes=a-b", "lines=1-2", "bytes", "bytes=", "bytes=,", "", "bytes=-", "bytes=1",
            "bytes=0-1,x",
            "bytes=+1-2", "bytes=1-2-3",
        ] {
            expectEqual(ByteRanges(text, of: 100), .whole, "\(text)")
        }
        expectEqual(ByteRanges(nil, of: 100), .whole)
    }

    @Test func rangesPastTheEndAreUnsatisfiable() {
        for text in [
            "bytes=100-", "bytes=100-200", "bytes=-0", "bytes=100-,200-", "bytes=99999999999999999999999-",
        ] {
            expectEqual(ByteRanges(text, of: 100), .unsatisfiable, "\(text)")
        }
        expectEqual(ByteRanges("bytes=0-", of: 0), .unsatisfiable)
    }

    /// A short request must not cause a response larger than the file.
    @Test func manyOrOverlappingPartsGiveTheWholeFile() {
        expectEqual(ByteRanges("bytes=0-,0-,0-", of: 100), .whole)
        let many = (0...ByteRanges.maxParts).map { "\($0 * 2)-\($0 * 2)" }.joined(separator: ",")
        expectEqual(ByteRanges("bytes=\(many)", of: 100), .whole)
    }
}
