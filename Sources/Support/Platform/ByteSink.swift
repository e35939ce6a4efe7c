import Foundation

/// A growable byte buffer that keeps its memory when it is emptied, so that a worker does not allocate for
/// every block. It is not thread-safe.
public final class ByteSink {
    /// The number of bytes in the buffer.
    public private(set) var count = 0
    private var base: UnsafeMutableRawPointer
    private var capacity: Int

    /// An empty sink with room for `capacity` bytes. Growing is cheap, because large buffers are not copied.
    public init(capacity: Int = 1 << 16) {
        self.capacity = max(capacity, 16)
        base = Self.resized(nil, to: self.capacity)
    }

    deinit { free(base) }

    /// The bytes so far; valid until the next change.
    public var bytes: UnsafeRawBufferPointer { UnsafeRawBufferPointer(start: base, count: count) }

    /// A copy of the bytes.
    public var array: [UInt8] { [UInt8](bytes) }

    /// Forgets the bytes from `length` on (all of them by default) and keeps the memory.
    public func truncate(to length: Int = 0) {
        precondition(length >= 0 && length <= count, "truncate to \(length) of \(count) bytes")
        count = length
    }

    /// Appends a copy of `bytes`.
    public func append(_ bytes: UnsafeRawBufferPointer) {
        guard let start = bytes.baseAddress, bytes.count > 0 else { return }
        reserve(bytes.count).copyMemory(from: start, byteCount: bytes.count)
        advance(by: bytes.count)
    }

    /// Appends a copy of `bytes`.
    public func append(_ bytes: [UInt8]) { bytes.withUnsafeBytes { append($0) } }

    /// Replaces the contents by `length` bytes that `body` writes.
    public func fill(_ length: Int, _ body: (UnsafeMutableRawBufferPointer) throws -> Void) rethrows {
        truncate()
        try body(UnsafeMutableRawBufferPointer(start: reserve(length), count: length))
        advance(by: length)
    }

    /// Makes room for `room` more bytes and returns where they begin; `advance(by:)` then says how many were
    /// written there. The pointer is valid until the next change.
    package func reserve(_ room: Int) -> UnsafeMutableRawPointer {
        if count + room > capacity {
            capacity = max(capacity * 2, count + room)
            base = Self.resized(base, to: capacity)
        }
        return base + count
    }

    private static func resized(_ memory: UnsafeMutableRawPointer?, to size: Int) -> UnsafeMutableRawPointer {
        guard let resized = realloc(memory, size) else { preconditionFailure("no memory for \(size) bytes") }
        return resized
    }

    /// Counts `written` bytes that the caller put where `reserve(_:)` said.
    package func advance(by written: Int) {
        precondition(written >= 0 && count + written <= capacity, "advance by \(written) past \(capacity)")
        count += written
    }

    /// Overwrites bytes already held.
    package func patch(_ bytes: [UInt8], at offset: Int) {
        precondition(offset >= 0 && offset + bytes.count <= count, "patch at \(offset) of \(count) bytes")
        bytes.withUnsafeBytes { (base + offset).copyMemory(from: $0.baseAddress!, byteCount: $0.count) }
    }

    /// Overwrites bytes already held with `value`, least significant byte first.
    package func patch(littleEndian value: UInt32, at offset: Int) { patch(value.littleEndian, at: offset) }

    /// Overwrites bytes already held with `value`, most significant byte first.
    package func patch(bigEndian value: UInt32, at offset: Int) { patch(value.bigEndian, at: offset) }

    private func patch(_ value: UInt32, at offset: Int) {
        precondition(offset >= 0 && offset + 4 <= count, "patch at \(offset) of \(count) bytes")
        base.storeBytes(of: value, toByteOffset: offset, as: UInt32.self)
    }
}
