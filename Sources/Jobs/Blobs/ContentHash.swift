import CKernels

/// BLAKE2b-256 (RFC 7693): what names tasks and proves blobs.
public struct ContentHash: Hashable, Sendable, CustomStringConvertible {
    /// 32 bytes.
    public let bytes: [UInt8]

    public static let byteCount = 32

    /// - Parameter bytes: exactly 32.
    public init(bytes: [UInt8]) {
        precondition(bytes.count == Self.byteCount, "a hash of \(bytes.count) bytes")
        self.bytes = bytes
    }

    /// The hash of `data`.
    public init(of data: UnsafeRawBufferPointer) {
        let hasher = ContentHasher()
        hasher.update(data)
        self = hasher.finish()
    }

    public init(of data: [UInt8]) { self = data.withUnsafeBytes { ContentHash(of: $0) } }

    /// The hash of a message whose last block is in.
    init(ended message: arb_hash) {
        self.init(bytes: withUnsafeBytes(of: message.words) { Array($0.prefix(Self.byteCount)) })
    }

    /// A name that nothing has: for blobs that are kept for a while and never found by content.
    public static func random() -> ContentHash {
        ContentHash(bytes: (0..<byteCount).map { _ in UInt8.random(in: 0 ... .max) })
    }

    /// 64 hexadecimal digits.
    public var description: String {
        String(unsafeUninitializedCapacity: 2 * Self.byteCount) { text in
            for place in text.indices.prefix(2 * Self.byteCount) {
                let digit = place.isMultiple(of: 2) ? bytes[place / 2] >> 4 : bytes[place / 2] & 15
                text[place] = digit + (digit < 10 ? 0x30 : 0x57)
            }
            return 2 * Self.byteCount
        }
    }

    /// Reads 64 hexadecimal digits; nil for anything else.
    public init?(hexadecimal text: some StringProtocol) {
        guard text.utf8.count == 2 * Self.byteCount else { return nil }
        var bytes = [UInt8](repeating: 0, count: Self.byteCount)
        for (place, letter) in text.utf8.enumerated() {
            let isDigit = (0x30...0x39).contains(letter)
            guard isDigit || (0x61...0x66).contains(letter | 0x20) else { return nil }
            bytes[place / 2] = bytes[place / 2] << 4 | (isDigit ? letter - 0x30 : (letter | 0x20) - 0x57)
        }
        self.bytes = bytes
    }
}

/// BLAKE2b-256 over pieces, as they pass by. One thread at a time.
public final class ContentHasher {
    private static let block = Int(ARB_HASH_BLOCK)
    private var message = arb_hash_begin(UInt32(ContentHash.byteCount))
    /// Up to a block that may be the last one, which is hashed in another way.
    private var rest: [UInt8] = []

    public init() {}

    /// Takes the next piece.
    public func update(_ data: UnsafeRawBufferPointer) {
        let filling = data.prefix(Self.block - rest.count)
        rest.append(contentsOf: UnsafeRawBufferPointer(rebasing: filling))
        let more = UnsafeRawBufferPointer(rebasing: data[filling.count...])
        guard let start = more.baseAddress, !more.isEmpty else { return }
        arb_hash_one(&message, rest, 1)
        let blocks = (more.count - 1) / Self.block
        arb_hash_one(&message, start.assumingMemoryBound(to: UInt8.self), blocks)
        rest.removeAll(keepingCapacity: true)
        rest.append(contentsOf: UnsafeRawBufferPointer(rebasing: more[(blocks * Self.block)...]))
    }

    /// The hash; the hasher is used up.
    public func finish() -> ContentHash {
        arb_hash_end(&message, rest, rest.count)
        return ContentHash(ended: message)
    }
}
