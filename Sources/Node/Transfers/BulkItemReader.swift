import Foundation
import Synchronization

/// Reads an item piece by piece, and closes its file in the end.
final class BulkItemReader: Sendable {
    private let source: LocalItems.Source
    /// Where the first piece begins.
    let start: Int
    private let end: Int
    private let place: Mutex<Int>

    /// - Parameters:
    ///   - offset: where to begin; at the start if the item is shorter.
    ///   - count: bytes at most.
    init(_ source: LocalItems.Source, from offset: Int = 0, count: Int = .max) {
        self.source = source
        start = offset <= source.length ? offset : 0
        end = start + min(count, source.length - start)
        place = Mutex(start)
    }

    deinit { if case .file(let descriptor, _, _, _) = source { close(descriptor) } }

    /// Bytes that it gives.
    var length: Int { end - start }

    /// Everything was read.
    var isAtEnd: Bool { place.withLock { $0 } == end }

    /// The next piece; nil when the file ended, failed or changed before its length. One call at a time.
    ///
    /// - Parameters:
    ///   - most: its bytes at most.
    ///   - frames: may have the memory for it.
    func next(_ most: Int, from frames: SpareFrames = SpareFrames()) -> [UInt8]? {
        let place = place.withLock { $0 }
        let wanted = min(most, end - place)
        var piece: [UInt8]
        switch source {
        case .bytes(let bytes): piece = Array(bytes[place..<place + wanted])
        case .file(let descriptor, let offset, _, let isUnchanged):
            piece = frames.take(count: wanted)
            var found = 0
            repeat {
                found = pread(descriptor, &piece, wanted, off_t(offset + place))
            } while found < 0 && errno == EINTR
            piece.removeLast(wanted - max(0, found))
            guard isUnchanged?() != false else { return nil }
        }
        self.place.withLock { $0 = place + piece.count }
        return piece.isEmpty ? nil : piece
    }
}
