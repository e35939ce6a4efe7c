import CKernels
import Plans
import Platform
import Synchronization

/// Stores the pixel planes of a time series without their nodata gaps, in memory or, when that is full, on
/// disk. It is thread-safe.
final class SeriesStore: Sendable {
    /// The location of stored bytes. `@unchecked` is safe because they are written once, before any read.
    enum Storage: @unchecked Sendable {
        case memory(UnsafeMutableRawPointer)
        case disk(Int)

        fileprivate func advanced(by bytes: Int) -> Storage {
            switch self {
            case .memory(let start): .memory(start + bytes)
            case .disk(let offset): .disk(offset + bytes)
            }
        }
    }

    /// One plane without its empty groups of pixels (`arb_pack_groups`). It is valid as long as its store.
    final class Plane: @unchecked Sendable {
        /// A bit for each group of `ARB_GROUP` pixels, which is set if the group has a value.
        fileprivate let present: UnsafeMutablePointer<UInt64>
        /// The location is nil if all pixels are nodata.
        fileprivate var storage: Storage?

        fileprivate init(pixels: Int) {
            let words = pixels / (64 * Int(ARB_GROUP)) + 1
            present = .allocate(capacity: words)
            present.initialize(repeating: 0, count: words)
        }

        deinit { present.deallocate() }

        var isOnDisk: Bool { if case .disk = storage { true } else { false } }

        /// - Parameter buffer: receives the pixels if they are on disk, and is advanced past them.
        func row(
            _ pixels: Range<Int>, from spill: SpillFile, through buffer: inout UnsafeMutablePointer<Float>
        ) throws -> RowValues {
            let skipped = arb_groups_before(present, pixels.lowerBound)
            switch storage?.advanced(by: skipped * groupBytes) {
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
        let storage: Storage
        let isCounted: Bool
        var used = 0
    }

    private static let groupBytes = 4 * Int(ARB_GROUP)
    /// A chunk is at most one huge page, which holds the largest plane twice.
    private static let maxChunkBytes = 2 << 20
    /// The number of recent chunks that are searched for free space.
    private static let openChunks = 16

    private let memory: SeriesMemory
    private let spill: SpillFile
    private let limit: Int
    private let ownBytes: Int
    private let chunkBytes: Int
    /// Whether it is too large for the processor's caches.
    private let exceedsCPUCache: Bool
    private let chunks = Mutex<[Chunk]>([])

    /// - Parameters:
    ///   - bytes: the most bytes that will be stored, with planes rounded up to whole groups.
    ///   - ownBytes: the worker's allowance, which does not count against the limit.
    ///   - limit: the most bytes of all series in `memory` together.
    init(bytes: Int, ownBytes: Int, limit: Int, _ memory: SeriesMemory, _ spill: SpillFile) {
        self.memory = memory
        self.spill = spill
        self.ownBytes = ownBytes
        self.limit = limit
        chunkBytes = min(Self.maxChunkBytes, 1 << (Int.bitWidth - (max(4096, bytes) - 1).leadingZeroBitCount))
        exceedsCPUCache = bytes > SeriesMemory.sliceBytes
    }

    deinit {
        for chunk in chunks.withLock({ $0 }) {
            switch chunk.storage {
            case .memory(let start):
                memory.returnChunk(
                    .init(bytes: .init(start: start, count: chunkBytes)), wasCounted: chunk.isCounted)
            case .disk(let offset): spill.release(chunkBytes, at: offset)
            }
        }
    }

    /// Keeps some pixels of a block's plane.
    ///
    /// - Throws: `RasterError` when the disk is full.
    func add(_ values: UnsafePointer<Float>, _ pixels: Range<Int>, _ scratch: Scratch) throws -> Plane {
        let plane = Plane(pixels: pixels.upperBound)
        let bytes =
            arb_mark_groups(values, pixels.lowerBound, pixels.upperBound, plane.present) * Self.groupBytes
        guard bytes > 0 else { return plane }
        let storage = try reserve(bytes)
        plane.storage = storage
        switch storage {
        case .memory(let start):
            arb_pack_groups(
                values, plane.present, pixels.upperBound, start.assumingMemoryBound(to: Float.self),
                exceedsCPUCache ? 1 : 0)
        case .disk(let offset):
            let packed = scratch.floats(.spilled, atLeast: pixels.count + Int(ARB_GROUP))
            arb_pack_groups(values, plane.present, pixels.upperBound, packed, 0)
            try spill.write(packed, count: bytes, at: offset)
        }
        return plane
    }

    /// Stores bytes without packing them.
    func add(bytes: UnsafePointer<UInt8>, count: Int) throws -> Storage {
        let storage = try reserve(count)
        switch storage {
        case .memory(let start): start.copyMemory(from: bytes, byteCount: count)
        case .disk(let offset): try spill.write(bytes, count: count, at: offset)
        }
        return storage
    }

    /// Returns the bytes stored at a location. They are valid until `scratch` is used again.
    func bytes(at storage: Storage, count: Int, _ scratch: Scratch) throws -> UnsafeMutablePointer<UInt8> {
        switch storage {
        case .memory(let start): return start.assumingMemoryBound(to: UInt8.self)
        case .disk(let offset):
            let buffer = scratch.uint8s(.spilled, atLeast: count)
            try spill.read(into: buffer, count: count, at: offset)
            return buffer
        }
    }

    private func reserve(_ count: Int) throws -> Storage {
        let bytes = (count + 63) / 64 * 64
        precondition(bytes <= chunkBytes, "\(bytes) bytes for chunks of \(chunkBytes)")
        return try chunks.withLock { chunks in
            let fitting = chunks.indices.suffix(Self.openChunks).first {
                chunks[$0].used + bytes <= chunkBytes
            }
            if fitting == nil {
                let isCounted = chunks.count * chunkBytes >= ownBytes
                let start = memory.takeChunk(chunkBytes, within: isCounted ? limit : nil)?.bytes.baseAddress
                chunks.append(
                    Chunk(
                        storage: try start.map(Storage.memory) ?? .disk(spill.allocate(chunkBytes)),
                        isCounted: isCounted))
            }
            let number = fitting ?? chunks.count - 1
            defer { chunks[number].used += bytes }
            return chunks[number].storage.advanced(by: chunks[number].used)
        }
    }
}
