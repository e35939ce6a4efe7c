import Blobs
import Foundation
import Synchronization
import Threads

/// A downloaded byte range of a remote file. It is cached on disk or, if that is not possible, for a while in
/// memory.
final class DownloadedPiece: Sendable {
    /// The maximum total size of the pieces in memory.
    static let maxMemory = 60 << 20
    /// The limit for this process, which is lower than `maxMemory` if it has little memory.
    static let limit = MemoryBudget.shared.part(oneIn: 12, upTo: maxMemory)
    /// The pieces in memory, oldest first.
    private static let inMemory = Mutex<(pieces: ArraySlice<DownloadedPiece>, bytes: Int)>(([], 0))

    let bytes: Range<Int>
    let version: String
    let stored: DownloadFolder.Piece?
    private let data: Mutex<Data?>

    init(_ stored: DownloadFolder.Piece) {
        bytes = stored.bytes
        version = stored.version
        self.stored = stored
        data = Mutex(nil)
    }

    init(_ data: Data, at offset: Int, version: String) {
        bytes = offset..<offset + data.count
        self.version = version
        stored = nil
        self.data = Mutex(data)
        Self.inMemory.withLock { all in
            all.pieces.append(self)
            all.bytes += bytes.count
            while all.bytes > Self.limit, let oldest = all.pieces.popFirst() {
                all.bytes -= oldest.bytes.count
                oldest.remove()
            }
        }
    }

    var isGone: Bool { stored == nil && data.withLock { $0 == nil } }

    /// Fills `target`; false when the piece is gone or damaged.
    func read(into target: UnsafeMutableRawBufferPointer, at offset: Int) -> Bool {
        if let stored { return stored.read(into: target, at: offset) }
        return data.withLock { $0 }?.dropFirst(offset - bytes.lowerBound).copy(to: target) == target.count
    }

    func remove() {
        stored?.remove()
        data.withLock { $0 = nil }
    }
}

extension Data {
    /// Copies as many bytes as fit in `target`, and returns their number.
    func copy(to target: UnsafeMutableRawBufferPointer) -> Int {
        prefix(target.count).withUnsafeBytes {
            target.copyMemory(from: $0)
            return $0.count
        }
    }
}

/// Maps the byte ranges of a file to the pieces that hold them.
struct PieceMap {
    /// The ranges are sorted and do not overlap.
    private(set) var parts: [(bytes: Range<Int>, piece: DownloadedPiece)] = []

    /// Returns the index of the first range in `parts` that ends after `offset`.
    private func index(_ offset: Int) -> Int {
        var (low, high) = (0, parts.count)
        while low < high {
            let middle = (low + high) / 2
            if parts[middle].bytes.upperBound <= offset { low = middle + 1 } else { high = middle }
        }
        return low
    }

    func piece(at offset: Int) -> DownloadedPiece? {
        parts[index(offset)...].first.flatMap { $0.bytes.contains(offset) ? $0.piece : nil }
    }

    mutating func missing(_ bytes: Range<Int>) -> RangeSet<Int> {
        var missing = RangeSet(bytes)
        var partIndex = index(bytes.lowerBound)
        while partIndex < parts.count, parts[partIndex].bytes.lowerBound < bytes.upperBound {
            if parts[partIndex].piece.isGone {
                parts.remove(at: partIndex)
            } else {
                missing.remove(contentsOf: parts[partIndex].bytes)
                partIndex += 1
            }
        }
        return missing
    }

    mutating func add(_ piece: DownloadedPiece) {
        for gap in missing(piece.bytes).ranges { parts.insert((gap, piece), at: index(gap.lowerBound)) }
    }

    mutating func remove(_ piece: DownloadedPiece) { parts.removeAll { $0.piece === piece } }
}
