import Glibc
import NIOCore

/// The kernel's statistics about sending on one TCP connection, which reveal a saturated or lossy network.
struct TCPStatistics: Sendable {
    /// Linux's `struct tcp_info` (uapi/linux/tcp.h) up to these times, which the C library's own declaration
    /// lacks, in words of eight bytes: the upper half of 12 is `tcpi_total_retrans`, 15 `tcpi_bytes_acked`,
    /// the lower half of 18 `tcpi_notsent_bytes`, the upper of 19 `tcpi_data_segs_out`, and 21 to 23 are
    /// `tcpi_busy_time`, `tcpi_rwnd_limited` and `tcpi_sndbuf_limited`, in microseconds. Kernels before 4.10
    /// leave them 0.
    private typealias Words = InlineArray<24, UInt64>

    /// The seconds for which the network, rather than the peer or this process, limited sending.
    let networkLimitedSeconds: Double
    /// Whether the kernel has unsent bytes, which latency alone does not explain.
    let hasUnsent: Bool
    /// The number of bytes that the peer has acknowledged.
    let confirmed: UInt64
    /// Whether more than 3 % of the packets were retransmitted.
    let isLossy: Bool

    private init(_ words: Words) {
        networkLimitedSeconds = Double(words[21] &- min(words[21], words[22] &+ words[23])) / 1e6
        confirmed = words[15]
        let (retransmitted, packets) = (words[12] >> 32, words[19] >> 32)
        isLossy = retransmitted >= 10 && retransmitted * 100 > packets * 3
        hasUnsent = UInt32(truncatingIfNeeded: words[18]) > 0
    }

    /// Switches to BBR congestion control, if the kernel offers and allows it. Loss-based control treats each
    /// lost packet as congestion, which costs three quarters of the speed at 5 % loss.
    static func enableBBR(on channel: any Channel) {
        // "bbr" and a zero byte.
        let name = UInt32(littleEndian: 0x0072_6262)
        _ = (channel as? any SocketOptionProvider)?.unsafeSetSocketOption(
            level: .tcp, name: NIOBSDSocket.Option(rawValue: TCP_CONGESTION), value: name)
    }

    /// Returns the size of a full segment, or that of Ethernet if the kernel does not tell it. It must be
    /// called on the channel's event loop.
    static func segmentSize(of channel: any Channel) -> Int {
        var size: CInt = 1460
        let answer: EventLoopFuture<CInt>? = (channel as? any SocketOptionProvider)?.unsafeGetSocketOption(
            level: .tcp, name: NIOBSDSocket.Option(rawValue: TCP_MAXSEG))
        // The future has completed already.
        answer?.assumeIsolated().whenSuccess { size = $0 }
        return Int(size)
    }

    /// Asks the kernel; the result fails when the connection is gone.
    static func read(of channel: any Channel) -> EventLoopFuture<TCPStatistics> {
        guard let provider = channel as? any SocketOptionProvider else {
            return channel.eventLoop.makeFailedFuture(LinkEnded())
        }
        let words: EventLoopFuture<Words> = provider.unsafeGetSocketOption(
            level: .tcp, name: .tcp_info)
        return words.map { TCPStatistics($0) }
    }
}
