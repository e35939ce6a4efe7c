package import Blobs
public import Cluster
import Foundation
import Sodium

/// These extensions convert digests and ids between the types of the cluster protocol and those of the blob
/// store. `Digest` and `ContentHash` hold the same 32 bytes.
extension Digest {
    /// Parses a hexadecimal digest, or returns nil if it is invalid.
    package init?(hexadecimal text: String) {
        guard let hash = ContentHash(hexadecimal: text) else { return nil }
        self.init(hash)
    }

    package init(_ hash: ContentHash) { self.init(bytes: hash.bytes) }

    /// Creates a digest from exactly 32 bytes.
    package init(bytes: [UInt8]) {
        func word(_ number: Int) -> UInt64 {
            bytes[number * 8..<number * 8 + 8].reduce(0) { $0 << 8 | UInt64($1) }
        }
        self.init(word(0), word(1), word(2), word(3))
    }

    package init(of bytes: [UInt8]) { self.init(ContentHash(of: bytes)) }

    package var bytes: [UInt8] {
        [words.0, words.1, words.2, words.3].flatMap { word in
            (0..<8).map { UInt8(truncatingIfNeeded: word >> (56 - 8 * UInt64($0))) }
        }
    }

    /// The digest as the blob store's type.
    package var hash: ContentHash { ContentHash(bytes: bytes) }
}

extension NodeID {
    /// Parses sixteen hexadecimal digits, or returns nil.
    public init?(hexadecimal text: String) {
        guard text.utf8.count == 16, text.allSatisfy({ $0.isASCII && $0.isHexDigit }),
            let short = UInt64(text, radix: 16)
        else { return nil }
        self.init(short: short)
    }
}

extension JobID {
    package var bytes: [UInt8] {
        [high, low].flatMap { word in (0..<8).map { UInt8(truncatingIfNeeded: word >> (56 - 8 * UInt64($0))) }
        }
    }

    /// Returns the number that marks the results of a run (`TaskCounters.runTag`).
    package func tag(of run: RunID) -> UInt32 {
        (UInt32(truncatingIfNeeded: Digest(of: bytes).words.0) &+ run.number) % TaskCounters.maxRunTag + 1
    }

    /// Returns a random job id.
    package static func new() -> JobID {
        JobID(high: RandomBytes.number(), low: RandomBytes.number())
    }

    /// Reads 32 hexadecimal digits; nil for anything else.
    public init?(_ text: String) {
        guard text.utf8.count == 32, text.utf8.allSatisfy({ isxdigit(Int32($0)) != 0 }),
            let high = UInt64(text.prefix(16), radix: 16), let low = UInt64(text.suffix(16), radix: 16)
        else { return nil }
        self.init(high: high, low: low)
    }

    /// Creates an id from exactly sixteen bytes, or returns nil.
    package init?(bytes: [UInt8]) {
        guard bytes.count == 16 else { return nil }
        func word(_ part: ArraySlice<UInt8>) -> UInt64 { part.reduce(0) { $0 << 8 | UInt64($1) } }
        self.init(high: word(bytes[..<8]), low: word(bytes[8...]))
    }
}
