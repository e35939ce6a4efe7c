import Synchronization

/// The memory of data frames that were taken, for the next ones. Frames come in bursts, after which the
/// allocator would hand it back, and the system would clear it again for the next burst.
final class SpareFrames: Sendable {
    /// A little more than a task's result.
    private static let most = 24
    private let spare = Mutex<[[UInt8]]>([])

    /// A copy of `payload`.
    func copy(_ payload: UnsafeRawBufferPointer) -> [UInt8] {
        guard payload.count == BulkServer.pieceBytes, var frame = spare.withLock({ $0.popLast() }) else {
            return [UInt8](payload)
        }
        frame.withUnsafeMutableBytes { $0.copyMemory(from: payload) }
        return frame
    }

    /// Takes a frame that nobody needs any more.
    func give(_ frame: [UInt8]) {
        guard frame.count == BulkServer.pieceBytes else { return }
        spare.withLock { if $0.count < Self.most { $0.append(frame) } }
    }
}
