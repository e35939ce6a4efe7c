import Threads
import Writers

/// Writes ranges of task results to a file that other nodes hash (ChildJobs.md, Hashing on other nodes).
///
/// The order of the writes is then free. Segments from all over the file are received at the same time, so
/// that all nodes send, and each segment goes to the disk from the buffer that received it.
enum SegmentWriter {
    /// Copies a range of a result into a buffer. Returns the read if it has not ended yet.
    typealias Copy = (RemoteResults.Span, ResultRead.Target) throws -> ResultRead?

    /// Segments begin at multiples of this size, except for the first.
    static let segmentBytes = 2 * DiskBuffer.largeBytes
    private static let maxBuffers = 8

    private struct Segment {
        let offset: Int
        var length = 0
        var ranges: [(span: RemoteResults.Span, offset: Int)] = []
    }

    /// Adds the ranges to the end of the file.
    ///
    /// - Parameters:
    ///   - memory: limits the bytes of all buffers.
    ///   - progress: takes the bytes of each segment that was written, and may throw to end the work.
    static func write(
        _ ranges: [RemoteResults.Span], to file: HashedOutput, memory: Int, copy: Copy,
        progress: (Int) throws -> Void
    ) throws {
        let segments = segments(of: ranges, from: file.writer.byteCount)
        let lanes = min(max(1, memory / segmentBytes), maxBuffers)
        let stride = segments.count / lanes + 1
        // The last segment stays last, because its odd length ends direct I/O.
        let order = segments.indices.dropLast().sorted { ($0 % stride, $0) < ($1 % stride, $1) }
        var pending: [(segment: Segment, buffer: DiskBuffer, reads: [ResultRead])] = []
        let arrivals = Monitor(())

        // A slow node does not hold up the segments of the others. Only the first one has to come first.
        func nextComplete() -> Int {
            guard pending[0].segment.offset != segments[0].offset else { return 0 }
            let reads = pending.map(\.reads)
            return arrivals.wait { _ in reads.firstIndex { $0.allSatisfy(\.hasEnded) } }
        }

        func finish(_ index: Int) throws -> DiskBuffer {
            let (segment, buffer, reads) = pending.remove(at: index)
            for read in reads {
                _ = try read.wait()
                guard read.rest.isEmpty else { throw MissingBlobs(tasks: [read.task]) }
            }
            let bytes = UnsafeRawBufferPointer(rebasing: buffer.bytes[..<segment.length])
            if segment.offset == segments[0].offset {
                try file.writer.append(bytes)
            } else {
                try file.write(bytes, at: segment.offset)
            }
            try progress(segment.length)
            return buffer
        }

        for segment in order.map({ segments[$0] }) + segments.suffix(1) {
            let buffer = try pending.count < lanes ? DiskBuffer(bytes: segmentBytes) : finish(nextComplete())
            let reads = try segment.ranges.compactMap { try copy($0, (buffer, $1, arrivals)) }
            pending.append((segment, buffer, reads))
        }
        while !pending.isEmpty { _ = try finish(0) }
    }

    private static func segments(of ranges: [RemoteResults.Span], from start: Int) -> [Segment] {
        var segments: [Segment] = []
        var position = start
        for (task, whole) in ranges {
            var rest = whole
            while !rest.isEmpty {
                if segments.isEmpty || position % segmentBytes == 0 {
                    segments.append(Segment(offset: position))
                }
                let (last, range) = (segments.count - 1, rest.prefix(segmentBytes - position % segmentBytes))
                segments[last].ranges.append(((task, range), segments[last].length))
                segments[last].length += range.count
                position += range.count
                rest.removeFirst(range.count)
            }
        }
        return segments
    }
}
