import CKernels
import Mosaic
import Synchronization

/// Keeps planes without their gaps: in memory while there is some, then on the disk. Any thread may add one.
final class SeriesStore: Sendable {
    /// Where some bytes lie. `@unchecked` stands for the rule that they are written once, before anybody
    /// reads.
    enum Place: @unchecked Sendable {
        case memory(UnsafeMutableRawPointer)
        case disk(Int)

        fileprivate func advanced(by bytes: Int) -> Place {
            switch self {
            case .memory(let start): .memory(start + bytes)
            case .disk(let offset): .disk(offset + bytes)
            }
        }
    }

    /// A plane of a block, as `arb_pack_groups` leaves it. Its values last as long as its store.
    final class Plane: @unchecked Sendable {
        fileprivate let present: UnsafeMutablePointer<UInt64>
        /// nil without any value.
        fileprivate var place: Place?

        fileprivate init(pixels: Int) {
            let words = pixels / (64 * Int(ARB_GROUP)) + 1
            present = .allocate(capacity: words)
            present.initialize(repeating: 0, count: words)
        }

        deinit { present.deallocate() }

        var isOnDisk: Bool { if case .disk = place { true } else { false } }

        /// - Parameter buffer: has room for the pixels, if they are on the disk, and moves behind them.
        func row(
            _ pixels: Range<Int>, from spill: SpillFile, through buffer: inout UnsafeMutablePointer<Float>
        ) throws -> RowValues {
            let skipped = arb_groups_before(present, pixels.lowerBound)
            switch place?.advanced(by: skipped * groupBytes) {
            case nil: return RowValues(packed: buffer, present: present)
            case .memory(let start):
                return RowValues(packed: start.assumingMemoryBound(to: Float.self), present: present)
            case .disk(let offset):
                let bytes = (arb_groups_before(present, pixels.upperBound) - skipped) * groupBytes
                try spill.read(into: buffer, count: bytes, at: offset)
                defer { buffer += bytes / 4 }
                return RowValues(packed: buffer, present: present)
            }
        }
    }

    private struct Chunk {
        let place: Place
        let isCounted: Bool
        var used = 0
    }

    private static let groupBytes = 4 * Int(ARB_GROUP)
    /// Of a chunk: a large page, which holds the largest plane twice.
    private static let maxChunkBytes = 2 << 20
    /// A plane may fill the rest of one of so many chunks.
    private static let openChunks = 16

    private let memory: SeriesMemory
    private let spill: SpillFile
    private let limit: Int
    private let ownBytes: Int
    private let chunkBytes: Int
    /// Whether it is too large for the processor's caches.
    private let isCold: Bool
    private let chunks = Mutex<[Chunk]>([])

    /// - Parameters:
    ///   - bytes: that it gets at most, with planes in whole groups.
    ///   - ownBytes: of memory that it may have beyond the limit.
    ///   - limit: of all series in `memory` together.
    init(bytes: Int, ownBytes: Int, limit: Int, _ memory: SeriesMemory, _ spill: SpillFile) {
        (self.memory, self.spill) = (memory, spill)
        (self.ownBytes, self.limit) = (ownBytes, limit)
        chunkBytes = min(Self.maxChunkBytes, 1 << (Int.bitWidth - (max(4096, bytes) - 1).leadingZeroBitCount))
        isCold = bytes > SeriesMemory.sliceBytes
    }

    deinit {
        for chunk in chunks.withLock({ $0 }) {
            switch chunk.place {
            case .memory(let start):
                memory.give(.init(bytes: .init(start: start, count: chunkBytes)), wasCounted: chunk.isCounted)
            case .disk(let offset): spill.give(chunkBytes, at: offset)
            }
        }
    }

    /// Keeps some pixels of a block's plane.
    ///
    /// - Throws: `RasterError` when the disk takes no more.
    func add(_ values: UnsafePointer<Float>, _ pixels: Range<Int>, _ scratch: Scratch) throws -> Plane {
        let plane = Plane(pixels: pixels.upperBound)
        let bytes =
            arb_mark_groups(values, pixels.lowerBound, pixels.upperBound, plane.present) * Self.groupBytes
        guard bytes > 0 else { return plane }
        let place = try reserve(bytes)
        plane.place = place
        switch place {
        case .memory(let start):
            arb_pack_groups(
                values, plane.present, pixels.upperBound, start.assumingMemoryBound(to: Float.self),
                isCold ? 1 : 0)
        case .disk(let offset):
            let packed = scratch.floats(.spilled, atLeast: pixels.count + Int(ARB_GROUP))
            arb_pack_groups(values, plane.present, pixels.upperBound, packed, 0)
            try spill.write(packed, count: bytes, at: offset)
        }
        return plane
    }

    /// Keeps bytes as they are.
    func add(bytes: UnsafePointer<UInt8>, count: Int) throws -> Place {
        let place = try reserve(count)
        switch place {
        case .memory(let start): start.copyMemory(from: bytes, byteCount: count)
        case .disk(let offset): try spill.write(bytes, count: count, at: offset)
        }
        return place
    }

    /// The bytes that were kept at a place; they last until `scratch` is used again.
    func bytes(at place: Place, count: Int, _ scratch: Scratch) throws -> UnsafeMutablePointer<UInt8> {
        switch place {
        case .memory(let start): return start.assumingMemoryBound(to: UInt8.self)
        case .disk(let offset):
            let buffer = scratch.octets(.spilled, atLeast: count)
            try spill.read(into: buffer, count: count, at: offset)
            return buffer
        }
    }

    private func reserve(_ count: Int) throws -> Place {
        let bytes = (count + 63) / 64 * 64
        precondition(bytes <= chunkBytes, "\(bytes) bytes for chunks of \(chunkBytes)")
        return try chunks.withLock { chunks in
            let fitting = chunks.indices.suffix(Self.openChunks).first {
                chunks[$0].used + bytes <= chunkBytes
            }
            if fitting == nil {
                let isCounted = chunks.count * chunkBytes >= ownBytes
                let start = memory.take(chunkBytes, within: isCounted ? limit : nil)?.bytes.baseAddress
                chunks.append(
                    Chunk(
                        place: try start.map(Place.memory) ?? .disk(spill.take(chunkBytes)),
                        isCounted: isCounted))
            }
            let number = fitting ?? chunks.count - 1
            defer { chunks[number].used += bytes }
            return chunks[number].place.advanced(by: chunks[number].used)
        }
    }
}
