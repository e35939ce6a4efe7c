import Threads
import Writers

/// A read of a byte range from a task result on another node. The network fills it while one thread waits.
public final class ResultRead: Sendable {
    /// A position in a buffer, and a monitor that is signalled when the read ends.
    typealias Target = (buffer: DiskBuffer, offset: Int, arrivals: Monitor<Void>)

    public let task: Int
    /// The range in the result's file, whose offsets include the header.
    public let range: Range<Int>
    private let state: Monitor<(bytes: [UInt8], count: Int, end: Result<Void, any Error>?)>
    private let target: Target?

    /// - Parameter buffer: is empty, and may have capacity.
    public init(_ range: Range<Int>, ofTask task: Int, buffer: consuming [UInt8] = []) {
        self.task = task
        self.range = range
        state = Monitor((buffer, 0, nil))
        target = nil
    }

    /// Creates a read that puts the bytes into a part of a buffer, instead of returning them from `wait`.
    init(_ range: Range<Int>, ofTask task: Int, into target: Target) {
        self.task = task
        self.range = range
        state = Monitor(([], 0, nil))
        self.target = target
    }

    /// The bytes that have not arrived.
    public var rest: Range<Int> { range.lowerBound + state.withLock { $0.count }..<range.upperBound }

    var hasEnded: Bool { state.withLock { $0.end != nil } }

    /// Adds the next bytes.
    public func append(_ bytes: UnsafeRawBufferPointer) {
        state.withLock { state in
            defer { state.count += bytes.count }
            if let (buffer, offset, _) = target {
                precondition(state.count + bytes.count <= range.count, "\(range) gets too many bytes")
                return UnsafeMutableRawBufferPointer(rebasing: buffer.bytes[(offset + state.count)...])
                    .copyMemory(from: bytes)
            }
            // The next read that uses this buffer may be a little larger.
            if state.bytes.capacity < range.count { state.bytes.reserveCapacity(range.count * 5 / 4) }
            state.bytes.append(contentsOf: bytes)
        }
    }

    /// Ends the read. Without an error, it has fewer bytes than its range only if the file ends earlier.
    public func end(with error: (any Error)? = nil) {
        state.change { $0.end = error.map(Result.failure) ?? .success(()) }
        target?.arrivals.change { _ in }
    }

    /// Ends the read with the bytes that a blocking call returns, or with its error.
    public func complete(by body: () throws -> [UInt8]) {
        do {
            try body().withUnsafeBytes(append)
            end()
        } catch { end(with: error) }
    }

    /// Waits for the end, and takes the bytes.
    public func wait() throws -> [UInt8] {
        try state.wait { $0.end }.get()
        return state.withLock { exchange(&$0.bytes, with: []) }
    }
}
