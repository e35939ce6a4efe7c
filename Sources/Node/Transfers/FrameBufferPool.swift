import Synchronization

/// The memory of data frames that were taken, for the next ones. Frames come in bursts, after which the
/// allocator would hand it back, and the system would clear it again for the next burst.
final class SpareFrames: Sendable {
    /// This many hold the blocks that an assembly has requested ahead.
    private static let most = 64
    private let spare = Mutex<[[UInt8]]>([])

    /// A copy of `payload`.
    func copy(_ payload: UnsafeRawBufferPointer) -> [UInt8] {
        guard payload.count >= BulkServer.pieceBytes / 4 else { return [UInt8](payload) }
        var frame = spare.withLock { $0.popLast() } ?? []
        frame.removeAll(keepingCapacity: true)
        frame.reserveCapacity(BulkServer.pieceBytes)
        frame.append(contentsOf: payload)
        return frame
    }

    /// Returns a frame of this length, with any contents. The last two that were given are passed over,
    /// because their senders may still refer to them, which would cost a copy.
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

    /// Takes a frame that nobody needs any more.
    func give(_ frame: [UInt8]) {
        guard frame.capacity >= BulkServer.pieceBytes else { return }
        spare.withLock { if $0.count < Self.most { $0.append(frame) } }
    }
}
