import Foundation
import Synchronization

/// Holds the body of a response whose length is known. Its memory is reused, because faulting in fresh pages
/// costs as much as decrypting the bytes. The lock of its `CurlTransfer` makes it safe to be `Sendable`.
final class BodyBuffer: @unchecked Sendable {
    /// The body sizes that use this buffer. The C library reuses smaller allocations by itself.
    static let sizes = 1 << 18...4 << 20
    private static let step = 128 << 10
    private static let maxSpareBytes = 12 << 20
    private static let spare = Mutex([BodyBuffer]())

    private let memory: UnsafeMutableRawBufferPointer
    private var count = 0

    private init(capacity: Int) { memory = .allocate(byteCount: capacity, alignment: 64) }

    deinit { memory.deallocate() }

    /// Returns an empty buffer that is not much larger than `length`.
    static func take(for length: Int) -> BodyBuffer {
        let capacity = (length + step - 1) / step * step
        let found = spare.withLock { spare in
            spare.lastIndex { (capacity...capacity * 5 / 4).contains($0.memory.count) }.map {
                spare.remove(at: $0)
            }
        }
        found?.count = 0
        return found ?? BodyBuffer(capacity: capacity)
    }

    static func releaseSpare() { spare.withLock { $0 = [] } }

    /// Returns false, and takes nothing, if the body would exceed `limit` or the buffer.
    func append(_ bytes: UnsafeRawBufferPointer, upTo limit: Int) -> Bool {
        guard count + bytes.count <= min(limit, memory.count) else { return false }
        UnsafeMutableRawBufferPointer(rebasing: memory[count...]).copyMemory(from: bytes)
        count += bytes.count
        return true
    }

    /// Hands the bytes over. The buffer is reused once they are released.
    func finish() -> Data {
        let recycle = Data.Deallocator.custom { [self] _, _ in
            Self.spare.withLock { spare in
                spare.append(self)
                while spare.reduce(0, { $0 + $1.memory.count }) > Self.maxSpareBytes { spare.removeFirst() }
            }
        }
        return Data(bytesNoCopy: memory.baseAddress!, count: count, deallocator: recycle)
    }
}
