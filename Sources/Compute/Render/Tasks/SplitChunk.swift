import Basics
import Functions
import Plans
import Platform

/// Passes a task to a function in several smaller chunks. The planes wait in the spill file, so that each
/// source is read once and only one small chunk is in memory.
final class SplitChunk {
    private struct Piece {
        let inner, window: PixelWindow
        /// The offsets of its input and its result in the file.
        let input, output: Int
    }

    private let task: FunctionInput.Chunk
    private let function: PlannedFunction
    private let outputCount: Int
    private let file: SpillFile
    private var pieces: [Piece] = []
    private var planesAdded = 0
    private var planesRead = 0
    /// The last chunk that the function has received, in the pixels of the task.
    private(set) var current: PixelWindow?

    /// Returns nil if the task is one chunk.
    init?(_ task: FunctionInput.Chunk, of function: PlannedFunction, outputCount: Int, file: SpillFile) throws
    {
        let chunks = function.chunks(of: task.inner)
        guard chunks.count > 1 else { return nil }
        let pixels = chunks.reduce(0) { $0 + function.widened($1).intersection(task.window).count }
        guard 4 * (pixels * function.inputPlanes + task.inner.count * outputCount) <= file.capacity else {
            throw FunctionFailure(
                "the chunks and their margins need over half of the free disk space; use a larger `chunk`"
            )
        }
        self.task = task
        self.function = function
        self.outputCount = outputCount
        self.file = file
        for inner in chunks {
            let window = function.widened(inner).intersection(task.window)
            pieces.append(
                Piece(
                    inner: inner, window: window,
                    input: try file.allocate(4 * window.count * function.inputPlanes),
                    output: try file.allocate(4 * inner.count * outputCount)))
        }
    }

    deinit {
        for piece in pieces {
            file.release(4 * piece.window.count * function.inputPlanes, at: piece.input)
            file.release(4 * piece.inner.count * outputCount, at: piece.output)
        }
    }

    /// Takes the next planes of the task's input.
    func add(_ planes: UnsafeRawBufferPointer) throws {
        let whole = task.window
        let count = planes.count / (4 * whole.count)
        var bytes: [UInt8] = []
        for piece in pieces {
            let part = piece.window.offset(x: -whole.x, y: -whole.y)
            bytes.removeAll(keepingCapacity: true)
            for plane in 0..<count {
                for row in part.y..<part.endY {
                    let start = 4 * (plane * whole.count + row * whole.width + part.x)
                    bytes += UnsafeRawBufferPointer(rebasing: planes[start..<start + 4 * part.width])
                }
            }
            try file.write(bytes, count: bytes.count, at: piece.input + 4 * part.count * planesAdded)
        }
        planesAdded += count
    }

    /// Calls the function for each chunk.
    func compute(in process: FunctionProcess, properties: [[String: JSONValue]], progress: (Double) -> Void)
        throws
    {
        let capacity = 1 << 20
        let buffer = UnsafeMutableRawPointer.allocate(byteCount: capacity, alignment: 16)
        defer { buffer.deallocate() }
        func parts(of bytes: Int) -> [(start: Int, count: Int)] {
            stride(from: 0, to: bytes, by: capacity).map { ($0, min(capacity, bytes - $0)) }
        }
        for (number, piece) in pieces.enumerated() {
            current = piece.inner.offset(x: -task.inner.x, y: -task.inner.y)
            try ChunkMessage(piece.inner, of: task, properties: properties, for: function).bytes
                .withUnsafeBytes(process.send)
            for (start, count) in parts(of: 4 * piece.window.count * function.inputPlanes) {
                try file.read(into: buffer, count: count, at: piece.input + start)
                try process.send(UnsafeRawBufferPointer(start: buffer, count: count))
            }
            try process.awaitResult(planes: outputCount)
            for (start, count) in parts(of: 4 * piece.inner.count * outputCount) {
                try process.read(into: UnsafeMutableRawBufferPointer(start: buffer, count: count))
                try file.write(buffer, count: count, at: piece.output + start)
            }
            progress(0.5 + 0.5 * Double(number + 1) / Double(pieces.count))
        }
    }

    /// Fills a buffer with the next plane of the task's result.
    func read(into plane: UnsafeMutableRawBufferPointer) throws {
        let whole = task.inner
        let buffer = UnsafeMutableRawPointer.allocate(byteCount: 4 * pieces[0].inner.count, alignment: 16)
        defer { buffer.deallocate() }
        for piece in pieces {
            let part = piece.inner.offset(x: -whole.x, y: -whole.y)
            try file.read(into: buffer, count: 4 * part.count, at: piece.output + 4 * part.count * planesRead)
            for row in 0..<part.height {
                plane.baseAddress?.advanced(by: 4 * ((part.y + row) * whole.width + part.x))
                    .copyMemory(from: buffer + 4 * row * part.width, byteCount: 4 * part.width)
            }
        }
        planesRead += 1
    }
}
