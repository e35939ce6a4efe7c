import Cluster
import NIOCore

/// The node's UDP socket, which decrypts incoming datagrams and encrypts outgoing ones. It is confined to the
/// transport's main event loop.
final class DatagramPort: ChannelInboundHandler, @unchecked Sendable {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>

    /// Receives each decrypted datagram with its source address.
    private let received: (SealedDatagram, Address) -> Void
    let names: NameCache
    private var channel: (any Channel)?
    private var family = NIOBSDSocket.ProtocolFamily.inet
    var keys: SealingKeys
    /// Whether datagrams from other users of this machine, except root, are rejected.
    var isOwnUserOnly = false
    private(set) var counts = TransportCounts()

    init(keys: SealingKeys, names: NameCache, received: @escaping (SealedDatagram, Address) -> Void) {
        self.keys = keys
        self.names = names
        self.received = received
    }

    func handlerAdded(context: ChannelHandlerContext) { channel = context.channel }

    func channelActive(context: ChannelHandlerContext) {
        family = context.channel.localAddress?.protocol ?? .inet
    }

    func channelInactive(context: ChannelHandlerContext) { channel = nil }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let envelope = unwrapInboundIn(data)
        let packet = Array(envelope.data.readableBytesView)
        do throws(DatagramError) {
            let datagram = try SealedDatagram.open(packet, with: keys)
            guard !isOwnUserOnly || SocketOwner.isOwnOrRoot(SocketOwner.ofSender(envelope.remoteAddress))
            else {
                throw .notAuthentic
            }
            counts.datagramsReceived += 1
            counts.datagramBytesReceived += packet.count
            received(datagram, Address(envelope.remoteAddress))
        } catch {
            switch error {
            case .size: counts.datagramsOfWrongSize += 1
            case .version: counts.datagramsOfOtherVersion += 1
            case .unknownKey: counts.datagramsUnderUnknownKey += 1
            case .notAuthentic: counts.datagramsForged += 1
            }
        }
    }

    /// Counts the error of a single packet, such as an unreachable port, and keeps the socket open.
    func errorCaught(context: ChannelHandlerContext, error: any Error) { counts.datagramsUnsent += 1 }

    func send(_ datagram: SealedDatagram, to address: Address) {
        guard let packet = datagram.sealed(with: keys) else {
            counts.datagramsUnsent += 1
            return
        }
        names.resolve(address, for: family) { socket in
            guard let socket, let channel = self.channel, channel.isWritable else {
                self.counts.datagramsUnsent += 1
                return
            }
            let data = channel.allocator.buffer(bytes: packet)
            let sent = channel.writeAndFlush(AddressedEnvelope(remoteAddress: socket, data: data))
            self.counts.datagramsSent += 1
            self.counts.datagramBytesSent += packet.count
            sent.assumeIsolated().whenFailure { _ in
                self.counts.datagramsUnsent += 1
                self.names.forget(address)
            }
        }
    }
}
