import Blobs
import Foundation
import TestSupport
import Testing
import Writers

@testable import Engine

/// Tests that the order in which a file is written changes neither its bytes nor its digest and checksums.
struct SegmentWriterTests {
    private static let segment = SegmentWriter.segmentBytes

    /// Writes `head` bytes in order and the rest as ranges of 1.3 MB, whose positions are their task numbers.
    /// `start` gets each read with its bytes.
    private func write(
        _ bytes: Data, head: Int, bypassingCache: Bool = true, start: (ResultRead, [UInt8]) -> Void
    ) throws {
        let trial = try TrialJob()
        let path = "\(trial.folder)/written"
        // No file has the output's name, so the digest cannot come from reading the file again.
        let file = HashedOutput(
            OutputFile(descriptor: open(path, O_RDWR | O_CREAT, 0o644), path: path), name: "absent",
            in: trial.folder, bypassingCache: bypassingCache, withChecksums: true)
        try bytes.prefix(head).withUnsafeBytes(file.writer.append)
        let whole = ContentHasher(withChecksums: true)
        bytes.withUnsafeBytes(whole.update)
        file.leaveHash { [end = whole.state] _, _ in end }
        let ranges = stride(from: head, to: bytes.count, by: 1_300_001).map {
            (task: $0, range: 0..<min(1_300_001, bytes.count - $0))
        }
        var written = head
        try SegmentWriter.write(ranges, to: file, memory: 3 * Self.segment) { span, target in
            let read = ResultRead(span.range, ofTask: span.task, into: target)
            start(read, Array(bytes.dropFirst(span.task + span.range.lowerBound).prefix(span.range.count)))
            return read
        } progress: {
            written += $0
        }
        let digest = whole.finish()
        try expectEqual(file.seal(), WrittenFile(name: "absent", bytes: bytes.count, digest: digest))
        try expectTrue(Data(contentsOf: URL(filePath: path)) == bytes && written == bytes.count)
        let values = try unwrap(whole.checksums).values
        expectEqual(
            ChunkChecksums.read(values.indices, from: ChunkChecksums.path(of: digest, in: trial.folder)),
            values)
    }

    /// The period of the bytes is a prime number, so that no two segments or ranges are equal.
    private func bytes(_ count: Int) -> Data {
        let period = Data((0..<10_007).map { UInt8(truncatingIfNeeded: $0 * $0 / 7) })
        return (0...count / period.count).reduce(into: Data()) { bytes, _ in bytes += period }.prefix(count)
    }

    @Test(arguments: [
        (100, 200_000, true), (200_000, 200_000, true), (100, 2 * segment, false),
        (segment, 2 * segment + 1, true), (2 * segment + 5, 8 * segment - 4096, true),
    ])
    func anyLengthIsWritten(head: Int, count: Int, bypassingCache: Bool) throws {
        try write(bytes(count), head: head, bypassingCache: bypassingCache) { read, bytes in
            bytes.prefix(7).withUnsafeBytes(read.append)
            read.complete { Array(bytes.dropFirst(7)) }
        }
    }

    /// One read ends only when the last one has begun, which needs the buffers of later segments.
    @Test(.timeLimit(.minutes(1))) func aSlowReadDoesNotHoldUpOtherSegments() throws {
        let count = 7 * Self.segment + 9
        var slow: (read: ResultRead, bytes: [UInt8])?
        try write(bytes(count), head: 100) { read, bytes in
            if slow == nil, read.task > Self.segment {
                slow = (read, bytes)
                return
            }
            read.complete { bytes }
            if read.task + read.range.upperBound == count, let slow { slow.read.complete { slow.bytes } }
        }
    }

    @Test(arguments: [false, true]) func aFailedOrShortReadIsAnError(isShort: Bool) throws {
        let task = 100 + 4 * 1_300_001
        #expect(throws: MissingBlobs(tasks: [task])) {
            try write(bytes(3 * Self.segment), head: 100) { read, bytes in
                read.complete {
                    guard read.task != task || isShort else { throw MissingBlobs(tasks: [task]) }
                    return read.task == task ? bytes.dropLast() : bytes
                }
            }
        }
    }
}
