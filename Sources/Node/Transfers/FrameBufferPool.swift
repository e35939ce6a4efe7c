import Synchronization

/// A pool of reusable buffers for data frames. Frames arrive in bursts, and without the pool the allocator
/// would release the memory after each burst, only for the kernel to zero it again.
final class FrameBufferPool: Sendable {
    /// This many buffers hold what a link receives before it is paused.
    private static let maxBuffers = 64
    private let spare = Mutex<[[UInt8]]>([])

    /// Copies `payload` into a buffer, which comes from the pool unless the payload is small.
    func copy(_ payload: UnsafeRawBufferPointer) -> [UInt8] {
        guard payload.count >= BulkServer.pieceBytes / 4 else { return [UInt8](payload) }
        var frame = spare.withLock { $0.popLast() } ?? []
        frame.removeAll(keepingCapacity: true)
        frame.reserveCapacity(BulkServer.pieceBytes)
        frame.append(contentsOf: payload)
        return frame
    }

    /// Returns a frame of this length, with any contents. The last two in the pool are skipped, because their
    /// senders may still refer to them, which would cost a copy.
    func take(count: Int) -> [UInt8] {
        guard count >= BulkServer.pieceBytes / 4 else { return [UInt8](repeating: 0, count: count) }
        var frame = spare.withLock { $0.count > 2 ? $0.remove(at: $0.count - 3) : [] }
        frame.reserveCapacity(BulkServer.pieceBytes)
        if frame.count > count {
            frame.removeLast(frame.count - count)
        } else {
            frame += [UInt8](repeating: 0, count: count - frame.count)
        }
        return frame
    }

    /// Returns a buffer to the pool.
    func recycle(_ frame: [UInt8]) {
        guard frame.capacity >= BulkServer.pieceBytes else { return }
        spare.withLock { if $0.count < Self.maxBuffers { $0.append(frame) } }
    }
}
