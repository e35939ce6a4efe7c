import Basics
import Plans
import Platform
import Requests
import Threads
import Writers

/// Compresses the horizontal strips of a PNG on several threads and writes them in order. At most a few
/// strips wait in memory.
final class StripWriter: Sendable {
    private let blobs: TaskBlobs
    private let index: Int
    private let pixelBytes: Int
    private let rowBytes: Int
    private let rows: Int
    private let count: Int
    private let file: OutputWriter
    private let state: Monitor<State>

    private struct State {
        var writer: PngWriter
        /// The strip that is compressed next.
        var next = 0
        var failed = false
    }

    /// - Parameter palette: nil for an image in true colour.
    init(blobs: TaskBlobs, index: Int, file: OutputWriter, palette: Palette?) throws {
        self.blobs = blobs
        self.index = index
        self.file = file
        let columns = blobs.plan.grid.columns
        pixelBytes = palette == nil ? 3 : 1
        rowBytes = columns * pixelBytes
        rows = blobs.plan.grid.rows
        let writer = try PngWriter(to: file, columns: columns, rows: rows, palette: palette)
        count = writer.stripCount
        state = Monitor(State(writer: writer))
    }

    /// Compresses strips until none is left; called by each thread. The one that writes the last strip ends
    /// the file.
    ///
    /// - Parameter progress: takes the bytes of each strip that was written; may throw to end the work.
    func work(progress: (Int) throws -> Void) throws {
        let encoder = PngStripEncoder()
        let plane = UnsafeMutablePointer<UInt8>.allocate(capacity: rowBytes * PngStrip.rows)
        defer { plane.deallocate() }
        let scratch = ByteSink()
        let sink = ByteSink()
        while let number = take() {
            do {
                try blobs.palette(
                    index: index, row: number, pixelBytes: pixelBytes, into: plane, scratch: scratch)
                sink.truncate()
                let height = min(PngStrip.rows, rows - number * PngStrip.rows)
                let strip = try encoder.encode(
                    plane, stride: rowBytes, columns: rowBytes, rows: height, pixelBytes: pixelBytes,
                    into: sink)
                try write(number, strip, sink)
                // This frees the buffers of the file while the other images of a series are written.
                if number == count - 1 { try file.finish() }
                try progress(sink.count)
            } catch {
                fail()
                throw error
            }
        }
    }

    private func take() -> Int? {
        state.withLock { state in
            guard !state.failed, state.next < count else { return nil }
            defer { state.next += 1 }
            return state.next
        }
    }

    /// Waits until all earlier strips are written, and then writes this one.
    private func write(_ number: Int, _ strip: PngStrip, _ sink: ByteSink) throws {
        state.wait { $0.writer.nextStrip == number || $0.failed ? () : nil }
        try state.change { state in
            guard !state.failed else { return }
            try state.writer.append(strip, chunk: sink.bytes)
            if number == count - 1 { try state.writer.finish() }
        }
    }

    private func fail() { state.change { $0.failed = true } }
}
