import Cluster
import Testing
import Wire

@testable import Transfers

/// Tests which byte range an interrupted transfer between nodes requests next.
struct ResumableDownloadTests {
    private let a = NodeID(short: 1)
    private let b = NodeID(short: 2)
    private let blob = BulkRequest.blob(key: Digest(1, 2, 3, 4))

    private func deliver(_ bytes: [UInt8], by node: NodeID, to copy: inout ResumableDownload) throws
        -> [UInt8]
    {
        try bytes.withUnsafeBytes { Array(try copy.received($0, from: node)) }
    }

    @Test func aTransferResumesFromAnyNode() throws {
        var copy = ResumableDownload(blob, limit: 100)
        #expect(copy.next == blob)
        try copy.answered(5, from: 0, by: a)
        #expect(try deliver([1, 2, 3], by: a, to: &copy) == [1, 2, 3])
        #expect(copy.next == .rest(of: blob, from: 3))
        try copy.answered(2, from: 3, by: b)
        #expect(try deliver([4, 5], by: b, to: &copy) == [4, 5])
        #expect(copy.isComplete)
        #expect(copy.senders == [a, b])
    }

    @Test func bytesThatAnOldNodeRepeatsAreSkipped() throws {
        var copy = ResumableDownload(.rest(of: blob, from: 3), limit: 100)
        try copy.answered(6, from: 0, by: a)
        #expect(try deliver([1, 2], by: a, to: &copy) == [])
        #expect(copy.senders == [], "it sent nothing new")
        #expect(try deliver([3, 4, 5], by: a, to: &copy) == [4, 5])
        #expect(copy.next == .rest(of: blob, from: 5))
        try copy.answered(6, from: 0, by: a)
        #expect(try deliver([1, 2, 3, 4, 5, 6], by: a, to: &copy) == [6])
        #expect(copy.isComplete)
    }

    @Test func aPartEndsWhereItWasAskedToEnd() throws {
        var copy = ResumableDownload(.part(of: blob, from: 2, count: 3), limit: 5)
        #expect(copy.next == .part(of: blob, from: 2, count: 3))
        try copy.answered(3, from: 2, by: a)
        #expect(try deliver([3], by: a, to: &copy) == [3])
        #expect(copy.next == .part(of: blob, from: 3, count: 2))
        // An older version sends all that it has.
        try copy.answered(100, from: 0, by: b)
        #expect(try deliver([1, 2, 3, 4, 5, 6, 7], by: b, to: &copy) == [4, 5])
        #expect(copy.isComplete)
    }

    @Test func aRangeOfASceneShrinks() throws {
        let range = BulkRequest.sceneRange(path: "/a", version: 7, offset: 100, count: 50)
        var copy = ResumableDownload(range, limit: 50)
        // The file ends there.
        try copy.answered(4, from: 0, by: a)
        #expect(try deliver([1, 2, 3], by: a, to: &copy) == [1, 2, 3])
        #expect(copy.next == .sceneRange(path: "/a", version: 7, offset: 103, count: 1))
        try copy.answered(1, from: 0, by: a)
        #expect(try deliver([4], by: a, to: &copy) == [4])
        #expect(copy.isComplete)
    }

    @Test func anotherLengthOrTooManyBytesAreRefused() throws {
        var copy = ResumableDownload(blob, limit: 10)
        #expect(throws: BulkFailure.tooLarge(a)) { try copy.answered(11, from: 0, by: a) }
        try copy.answered(5, from: 0, by: a)
        _ = try deliver([1, 2, 3], by: a, to: &copy)
        #expect(throws: BulkFailure.self) { try copy.answered(3, from: 3, by: b) }
        #expect(throws: BulkFailure.tooLarge(b)) { try copy.answered(1, from: 4, by: b) }
        #expect(throws: BulkFailure.tooLarge(a)) { try deliver([4, 5, 6], by: a, to: &copy) }
    }

    @Test func anInstructionIsNotRetried() {
        #expect(!ResumableDownload(.instruction(.drain(.begin(forced: false))), limit: 10).canResume)
        #expect(ResumableDownload(.question(.node), limit: 10).canResume)
    }
}
