import Foundation
import NodeDisk
import Synchronization

/// Reads a file or buffer in chunks for sending to another node. It closes the file when it is released.
final class BulkItemReader: Sendable {
    private let source: LocalItems.Source
    /// The offset of the first chunk.
    let start: Int
    private let end: Int
    private let position: Mutex<Int>

    /// Reads up to `count` bytes from `offset`, or from the start if the offset is beyond the end.
    init(_ source: LocalItems.Source, from offset: Int = 0, count: Int = .max) {
        self.source = source
        start = offset <= source.length ? offset : 0
        end = start + min(count, source.length - start)
        position = Mutex(start)
    }

    deinit { if case .file(let descriptor, _, _, _) = source { close(descriptor) } }

    /// The total number of bytes to read.
    var length: Int { end - start }

    var isOutput: Bool { if case .output = source { true } else { false } }

    var isAtEnd: Bool { position.withLock { $0 } == end }

    /// Returns a chunk of up to `maxBytes` bytes in a buffer from `frames`, or nil if the file is truncated,
    /// unreadable, damaged or modified. Calls must not overlap.
    func next(_ maxBytes: Int, from frames: FrameBufferPool = FrameBufferPool()) -> [UInt8]? {
        let position = position.withLock { $0 }
        let wanted = min(maxBytes, end - position)
        var piece: [UInt8]
        switch source {
        case .bytes(let bytes): piece = Array(bytes[position..<position + wanted])
        case .output(let file):
            piece = frames.take(count: wanted)
            let found = piece.withUnsafeMutableBytes { file.read(into: $0, at: position) }
            piece.removeLast(wanted - found)
        case .file(let descriptor, let offset, _, let isUnchanged):
            piece = frames.take(count: wanted)
            var found = 0
            repeat {
                found = pread(descriptor, &piece, wanted, off_t(offset + position))
            } while found < 0 && errno == EINTR
            piece.removeLast(wanted - max(0, found))
            guard isUnchanged?() != false else { return nil }
        }
        self.position.withLock { $0 = position + piece.count }
        return piece.isEmpty ? nil : piece
    }
}
