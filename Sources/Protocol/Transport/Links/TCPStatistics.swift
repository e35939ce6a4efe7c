import Glibc
import NIOCore

// What the kernel keeps of each TCP connection: how long it had bytes to send, and whom they waited for.

/// The times of one connection's sending since it stands.
struct SendingTimes: Sendable {
    /// Linux's `struct tcp_info` (uapi/linux/tcp.h) up to these times, which the C library's own declaration
    /// lacks, in words of eight bytes: the upper half of 12 is `tcpi_total_retrans`, 15 `tcpi_bytes_acked`,
    /// the lower half of 18 `tcpi_notsent_bytes`, the upper of 19 `tcpi_data_segs_out`, and 21 to 23 are
    /// `tcpi_busy_time`, `tcpi_rwnd_limited` and `tcpi_sndbuf_limited`, in microseconds. Kernels before 4.10
    /// leave them 0.
    private typealias Words = InlineArray<24, UInt64>

    /// Seconds in which bytes were on their way or waited for the network: neither for the peer to read nor
    /// for this process.
    let heldByNetwork: Double
    /// The kernel has bytes that it has not sent yet: more than a long way alone explains.
    let hasUnsent: Bool
    /// Bytes that the peer's machine has.
    let confirmed: UInt64
    /// More than three packets in a hundred had to be sent again.
    let isLossy: Bool

    private init(_ words: Words) {
        heldByNetwork = Double(words[21] &- min(words[21], words[22] &+ words[23])) / 1e6
        confirmed = words[15]
        let (again, packets) = (words[12] >> 32, words[19] >> 32)
        isLossy = again >= 10 && again * 100 > packets * 3
        hasUnsent = UInt32(truncatingIfNeeded: words[18]) > 0
    }

    /// Has the kernel send by the speed at which bytes arrive (BBR) instead of taking each lost packet for a
    /// full network, which at a loss of 5 % costs three quarters of the speed. Where the system does not
    /// offer or allow that, the connection stays as it is.
    static func endureLoss(on channel: any Channel) {
        // "bbr" and a zero byte.
        let name = UInt32(littleEndian: 0x0072_6262)
        _ = (channel as? any SocketOptionProvider)?.unsafeSetSocketOption(
            level: .tcp, name: NIOBSDSocket.Option(rawValue: TCP_CONGESTION), value: name)
    }

    /// Asks the kernel; the result fails when the connection is gone.
    static func read(of channel: any Channel) -> EventLoopFuture<SendingTimes> {
        guard let provider = channel as? any SocketOptionProvider else {
            return channel.eventLoop.makeFailedFuture(LinkEnded())
        }
        let words: EventLoopFuture<Words> = provider.unsafeGetSocketOption(
            level: .tcp, name: .tcp_info)
        return words.map { SendingTimes($0) }
    }
}
