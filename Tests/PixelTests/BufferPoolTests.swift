import TestSupport
import Testing

@testable import Platform

/// Tests that `BufferPool` reuses memory buffers and stays within its limit.
struct BufferPoolTests {
    @Test func aBufferIsUsedAgainForItsSize() {
        let pool = BufferPool(limit: 1 << 20)
        let first = pool.take(1000)
        first.storeBytes(of: 77, as: UInt8.self)
        pool.recycle(first)
        let other = pool.take(2000)
        expectEqual(other.count, 2000)
        let again = pool.take(1000)
        expectTrue(again.baseAddress == first.baseAddress && again.count == 1000)
        expectEqual(again.load(as: UInt8.self), 77)
        expectEqual(pool.held, 3000)
        pool.recycle(other)
        pool.recycle(again)
        expectEqual(pool.held, 3000)
    }

    @Test func nothingIsKeptAboveTheLimit() {
        let pool = BufferPool(limit: 2500)
        let all = (0..<4).map { _ in pool.take(1000) }
        expectEqual(pool.held, 4000)
        for buffer in all { pool.recycle(buffer) }
        expectEqual(pool.held, 2000)
    }

    /// Idle buffers of other sizes are freed to make space.
    @Test func otherSizesAreEvictedFirst() {
        let pool = BufferPool(limit: 3000)
        for buffer in (0..<3).map({ _ in pool.take(1000) }) { pool.recycle(buffer) }
        expectEqual(pool.held, 3000)
        let wanted = pool.take(1500)
        expectEqual(pool.held, 1500)
        pool.recycle(wanted)
    }

    @Test func planesArePooledByElementCount() {
        let pool = BufferPool(limit: 1 << 20)
        let plane = pool.plane(Float.self, count: 100)
        plane.initialize(repeating: 1.5, count: 100)
        pool.recycle(plane, count: 100)
        expectEqual(
            pool.plane(UInt16.self, count: 200),
            UnsafeMutableRawPointer(plane).assumingMemoryBound(to: UInt16.self))
        let none = pool.plane(UInt8.self, count: 0)
        pool.recycle(none, count: 0)
        expectEqual(pool.held, 448 + 64, "400 bytes are rounded up to their size class")
    }

    @Test func planesOfSimilarSizesShareABuffer() {
        let pool = BufferPool(limit: 4 << 20)
        for side in 490...512 { pool.recycle(pool.plane(Float.self, count: side * side), count: side * side) }
        expectEqual(pool.held, 512 * 512 * 4)
    }
}
