public import Cluster
import Sodium

// Encrypts and authenticates (seals) UDP datagrams. They have no session, so each uses the cluster key and a
// random nonce, and names its sender and target. Replays are not tracked, because the messages are harmless
// when repeated (LinksAndKeys.md, Frames and datagrams). The layout, with sizes in bytes, is:
//
//     version 1 | key id 4 | nonce 24 | sealed: sender 8, start 8, target 8, body | tag 16

/// Why a packet was dropped.
public enum DatagramError: Error, Equatable, Sendable {
    /// The packet is too short or too long.
    case size(Int)
    /// The packet has another version of the format.
    case version(UInt8)
    /// This node accepts no datagrams under that key.
    case unknownKey(KeyID)
    /// Authentication failed.
    case notAuthentic
}

/// The plaintext of a datagram, with its sender and target.
public struct SealedDatagram: Equatable, Sendable {
    /// The claimed sender. Any node with the cluster key could forge it, so membership records are signed.
    public let sender: NodeID
    /// Identifies the sender's process, and changes when it restarts.
    public let start: StartID
    /// The intended recipient.
    public let target: NodeID
    /// The encoded message.
    public let body: [UInt8]

    /// The maximum size of a packet in bytes, without IP and UDP headers.
    public static let sizeLimit = 1200
    /// The bytes that a packet adds to its body: version and key ID, nonce, three 8-byte IDs, and tag.
    public static let overhead = 5 + XChaChaPoly.nonceByteCount + 24 + XChaChaPoly.tagByteCount
    /// The maximum size of a body in bytes.
    public static let bodyLimit = sizeLimit - overhead
    static let version: UInt8 = 1

    /// A datagram with these contents; `body` has at most `bodyLimit` bytes.
    public init(sender: NodeID, start: StartID, target: NodeID, body: [UInt8]) {
        self.sender = sender
        self.start = start
        self.target = target
        self.body = body
    }

    /// Returns the packet, encrypted with the key in use. It is nil if this node lacks that key's secret, or
    /// the body is too long.
    public func sealed(with keys: SealingKeys) -> [UInt8]? {
        guard body.count <= Self.bodyLimit, let key = keys.datagramKey(keys.inUse) else { return nil }
        var header = ByteWriter()
        header.write(Self.version)
        header.write(keys.inUse.bits)
        let nonce = RandomBytes.make(XChaChaPoly.nonceByteCount)
        var plaintext = ByteWriter()
        plaintext.write(sender.short)
        plaintext.write(start.bits)
        plaintext.write(target.short)
        plaintext.write(body)
        return header.bytes + nonce
            + XChaChaPoly.seal(plaintext.bytes, header: header.bytes, key: key, nonce: nonce)
    }

    /// Opens a packet from the network.
    public static func open(_ packet: [UInt8], with keys: SealingKeys) throws(DatagramError) -> SealedDatagram
    {
        guard (overhead...sizeLimit).contains(packet.count) else { throw .size(packet.count) }
        guard packet[0] == version else { throw .version(packet[0]) }
        let header = Array(packet.prefix(5))
        let id = KeyID(bits: header.dropFirst().reduce(0) { $0 << 8 | UInt32($1) })
        guard let key = keys.datagramKey(id) else { throw .unknownKey(id) }
        let nonce = Array(packet[5..<29])
        guard let plaintext = XChaChaPoly.open(packet[29...], header: header, key: key, nonce: nonce) else {
            throw .notAuthentic
        }
        var reader = ByteReader(plaintext)
        guard let sender = reader.uint64(), let start = reader.uint64(), let target = reader.uint64() else {
            throw .size(packet.count)
        }
        return SealedDatagram(
            sender: NodeID(short: sender), start: StartID(bits: start), target: NodeID(short: target),
            body: Array(reader.rest))
    }
}
