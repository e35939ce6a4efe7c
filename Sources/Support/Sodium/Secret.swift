import CSodium

/// Holds key material that is zeroed on deallocation and never appears in a description.
public final class Secret: Sendable, CustomStringConvertible {
    /// The length in bytes.
    public let count: Int
    private nonisolated(unsafe) let memory: UnsafeMutablePointer<UInt8>

    /// Copies `bytes`. The caller is responsible for wiping the original.
    public convenience init(copying bytes: some Collection<UInt8>) {
        self.init(count: bytes.count) { memory in
            for (offset, byte) in bytes.enumerated() { memory[offset] = byte }
        }
    }

    /// Allocates `count` bytes, which `fill` initialises.
    init(count: Int, _ fill: (UnsafeMutablePointer<UInt8>) -> Void) {
        self.count = count
        memory = .allocate(capacity: max(1, count))
        fill(memory)
    }

    /// Returns a secret from the system's secure random generator.
    public static func random(_ count: Int) -> Secret {
        Secret(count: count) { RandomBytes.fill(UnsafeMutableRawBufferPointer(start: $0, count: count)) }
    }

    deinit {
        sodium_memzero(memory, count)
        memory.deallocate()
    }

    /// Passes the bytes to `body`. They are valid only during the call.
    public func withBytes<Result, Failure: Error>(
        _ body: (UnsafeRawBufferPointer) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        try body(UnsafeRawBufferPointer(start: memory, count: count))
    }

    /// A pointer to the bytes, for calls to libsodium.
    var start: UnsafePointer<UInt8> { UnsafePointer(memory) }

    /// A description that reveals only the length.
    public var description: String { "secret of \(count) bytes" }
}
