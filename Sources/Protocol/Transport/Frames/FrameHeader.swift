import Cipher

// The format of the frames on a link, which is an authenticated TCP connection between two nodes. Frames are
// encrypted (sealed) in sequence with the link's session keys. The layout, with sizes in bytes, is:
//
//     length 4 | kind 1 | stream 4 | sealed payload, `length` bytes with its tag
//
// The nine header bytes are authenticated but not encrypted. The length must be within the limit of the
// frame's kind, and memory is allocated only for bytes that have arrived.

/// What a frame is for.
public enum FrameKind: UInt8, Sendable, CaseIterable {
    /// A message of the protocol.
    case control = 1
    /// Raw bytes of a bulk transfer.
    case data = 2
    /// The link ends on purpose; one byte says why.
    case goodbye = 3
    /// A keep-alive without content.
    case alive = 4
    /// Fills a packet at the end of the handshake, to show that packets of full size get through.
    case padding = 5

    /// The maximum size of a payload in bytes.
    public var payloadLimit: Int {
        switch self {
        case .control: 1 << 20
        case .data: 256 << 10
        case .goodbye, .alive: 64
        case .padding: 16 << 10
        }
    }
}

/// The reason why a frame was rejected, which closes the link.
public enum FrameError: Error, Equatable, Sendable, CustomStringConvertible {
    /// A kind that this version does not know.
    case kind(UInt8)
    /// The length exceeds the kind's limit, or is too short for the authentication tag.
    case length(FrameKind, Int)
    /// Decryption failed.
    case seal(NoiseError)

    public var description: String {
        switch self {
        case .kind(let kind): "a frame of unknown kind \(kind)"
        case .length(let kind, let length): "a \(kind) frame that claims \(length) bytes"
        case .seal(let error): "a frame: \(error)"
        }
    }
}

/// The unencrypted part of a frame.
struct FrameHeader: Equatable, Sendable {
    static let byteCount = 9

    let kind: FrameKind
    let stream: UInt32
    /// Bytes of the sealed payload, its tag included.
    let sealedCount: Int

    init(kind: FrameKind, stream: UInt32, payloadCount: Int) {
        precondition(
            payloadCount <= kind.payloadLimit, "a \(kind) frame of \(payloadCount) bytes is too long")
        self.kind = kind
        self.stream = stream
        sealedCount = payloadCount + AEAD.tagByteCount
    }

    /// Reads nine bytes from the network.
    init(_ bytes: UnsafeRawBufferPointer) throws(FrameError) {
        let length = Int(UInt32(bigEndian: bytes.loadUnaligned(as: UInt32.self)))
        guard let kind = FrameKind(rawValue: bytes[4]) else { throw .kind(bytes[4]) }
        let allowed = AEAD.tagByteCount...(kind.payloadLimit + AEAD.tagByteCount)
        guard allowed.contains(length) else { throw .length(kind, length) }
        self.kind = kind
        stream = UInt32(bigEndian: bytes.loadUnaligned(fromByteOffset: 5, as: UInt32.self))
        sealedCount = length
    }

    func write(to memory: UnsafeMutableRawBufferPointer) {
        memory.storeBytes(of: UInt32(sealedCount).bigEndian, as: UInt32.self)
        memory[4] = kind.rawValue
        memory.storeBytes(of: stream.bigEndian, toByteOffset: 5, as: UInt32.self)
    }
}
