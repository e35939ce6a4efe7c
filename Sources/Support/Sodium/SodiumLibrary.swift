import CSodium

// This module wraps libsodium in Swift types and is the only one that imports it. It contains no policy, and
// its names follow the cryptographic standards.

enum SodiumLibrary {
    /// Initialises libsodium once per process, which selects the fastest code for the processor.
    static let ready: Void = {
        precondition(sodium_init() >= 0, "libsodium cannot start")
    }()
}

/// Generates cryptographically secure random bytes.
public enum RandomBytes {
    /// Returns `count` random bytes.
    public static func make(_ count: Int) -> [UInt8] {
        SodiumLibrary.ready
        var bytes = [UInt8](repeating: 0, count: count)
        randombytes_buf(&bytes, count)
        return bytes
    }

    /// Fills memory with random bytes.
    public static func fill(_ memory: UnsafeMutableRawBufferPointer) {
        SodiumLibrary.ready
        guard let start = memory.baseAddress else { return }
        randombytes_buf(start, memory.count)
    }

    /// Returns a random number.
    public static func number() -> UInt64 {
        var value: UInt64 = 0
        withUnsafeMutableBytes(of: &value) { fill($0) }
        return value
    }
}
