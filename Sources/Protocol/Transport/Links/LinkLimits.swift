/// The configurable timeouts and size limits of connections between nodes. Times are in seconds.
public struct LinkLimits: Equatable, Sendable {
    /// A connection attempt fails after this time, within which TCP repeats a lost first packet.
    public var connect = 3.0
    /// A connection is closed if its handshake takes longer than this, even if bytes keep arriving.
    public var handshake = 5.0
    /// The maximum number of concurrent handshakes from one address. Further ones are answered "busy".
    public var handshakesPerAddress = 16
    /// The maximum number of concurrent handshakes from all addresses together.
    public var handshakes = 512
    /// An idle link sends a keep-alive at this interval.
    public var keepAlive = 5.0
    /// A link on which nothing arrives for this long is broken, so three keep-alives may be lost.
    public var silence = 20.0
    /// Shorter timeouts apply to a bulk link whose peer can resume transfers: `bulkSilence` in general and
    /// `standstill` within a frame. TCP doubles its wait after each repeated loss, so reconnecting is faster.
    public var bulkSilence = 10.0
    public var standstill = 4.0
    /// A partly received frame and unsent bytes must make progress within this time. The total time is not
    /// limited, because a lossy path carries only a few kilobytes per second.
    public var stall = 15.0
    /// The minimum number of bytes that counts as progress.
    public var minGrowth = 1024
    /// A link is closed this long after a goodbye was sent, whether or not the peer answers.
    public var goodbye = 2.0
    /// If two nodes dial each other at once, the second connection arrives within this time of the first.
    public var crossing = 5.0
    /// Bulk senders pause when the unsent bytes exceed the high watermark, and resume at the low one.
    public var highWatermark = 4 << 20
    public var lowWatermark = 1 << 20
    /// A control link with more bytes waiting is cut: its peer does not keep up.
    public var controlQueue = 16 << 20
    /// The maximum number of bytes in one socket read.
    public var largestRead = 1 << 20
    /// The maximum number of bulk links per peer.
    public var bulkLinksPerPeer = 8
    /// The capacity of the DNS cache, and the lifetime of its entries.
    public var resolvedNames = 4096
    public var resolvedFor = 60.0

    public init() {}
}
