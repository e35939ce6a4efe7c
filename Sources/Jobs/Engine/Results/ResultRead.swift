import Threads

/// A read of a byte range from a task result on another node. The network fills it while one thread waits.
public final class ResultRead: Sendable {
    public let task: Int
    /// The range in the result's file, whose offsets include the header.
    public let range: Range<Int>
    private let state: Monitor<(bytes: [UInt8], end: Result<Void, any Error>?)>

    /// - Parameter buffer: is empty, and may have capacity.
    public init(_ range: Range<Int>, ofTask task: Int, buffer: consuming [UInt8] = []) {
        self.task = task
        self.range = range
        state = Monitor((buffer, nil))
    }

    /// The bytes that have not arrived.
    public var rest: Range<Int> { range.lowerBound + state.withLock { $0.bytes.count }..<range.upperBound }

    /// Adds the next bytes.
    public func append(_ bytes: UnsafeRawBufferPointer) {
        state.withLock { state in
            // The next read that uses this buffer may be a little larger.
            if state.bytes.capacity < range.count { state.bytes.reserveCapacity(range.count * 5 / 4) }
            state.bytes.append(contentsOf: bytes)
        }
    }

    /// Ends the read. Without an error, it has fewer bytes than its range only if the file ends earlier.
    public func end(with error: (any Error)? = nil) {
        state.change { $0.end = error.map(Result.failure) ?? .success(()) }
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
