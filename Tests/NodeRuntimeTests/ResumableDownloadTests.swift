import Cluster
import TestSupport
import Testing
import Wire

@testable import Transfers

/// Tests which byte range an interrupted transfer between nodes requests next.
struct ResumableDownloadTests {
    private let a = NodeID(short: 1)
    private let b = NodeID(short: 2)
    private let blob = BulkRequest.result(key: Digest(1, 2, 3, 4))

    @Test func aTransferResumesFromAnyNode() throws {
        var copy = ResumableDownload(blob, limit: 100)
        expectEqual(copy.next, blob)
        try copy.answered(5, from: 0, by: a)
        try copy.received(3, from: a)
        expectEqual(copy.next, .rest(of: blob, from: 3))
        try copy.answered(2, from: 3, by: b)
        try copy.received(2, from: b)
        #expect(copy.isComplete)
        expectEqual(copy.senders, [a, b])
    }

    @Test func aCopyThatEndsBeforeTheOffsetIsRefused() {
        var copy = ResumableDownload(.rest(of: blob, from: 3), limit: 100)
        #expect(throws: BulkFailure.refused(a, "its copy has fewer than 3 bytes")) {
            try copy.answered(2, from: 0, by: a)
        }
    }

    @Test func aPartEndsWhereItWasAskedToEnd() throws {
        var copy = ResumableDownload(.part(of: blob, from: 2, count: 3), limit: 5)
        expectEqual(copy.next, .part(of: blob, from: 2, count: 3))
        try copy.answered(3, from: 2, by: a)
        try copy.received(1, from: a)
        expectEqual(copy.next, .part(of: blob, from: 3, count: 2))
        #expect(throws: BulkFailure.tooLarge(b)) { try copy.answered(3, from: 3, by: b) }
        try copy.answered(2, from: 3, by: b)
        try copy.received(2, from: b)
        #expect(copy.isComplete)
    }

    @Test func aRangeOfASceneShrinks() throws {
        let range = BulkRequest.sceneRange(path: "/a", version: 7, offset: 100, count: 50)
        var copy = ResumableDownload(range, limit: 50)
        // The file ends there.
        try copy.answered(4, from: 0, by: a)
        try copy.received(3, from: a)
        expectEqual(copy.next, .sceneRange(path: "/a", version: 7, offset: 103, count: 1))
        try copy.answered(1, from: 0, by: a)
        try copy.received(1, from: a)
        #expect(copy.isComplete)
    }

    @Test func anotherLengthOrTooManyBytesAreRefused() throws {
        var copy = ResumableDownload(blob, limit: 10)
        #expect(throws: BulkFailure.tooLarge(a)) { try copy.answered(11, from: 0, by: a) }
        try copy.answered(5, from: 0, by: a)
        try copy.received(3, from: a)
        #expect(throws: BulkFailure.self) { try copy.answered(3, from: 3, by: b) }
        #expect(throws: BulkFailure.tooLarge(b)) { try copy.answered(1, from: 4, by: b) }
        #expect(throws: BulkFailure.tooLarge(a)) { try copy.received(3, from: a) }
    }
}
