// Every number of the transport in one place. A number is a default, and configurable.

/// How long the transport waits and how much it holds. Times are in seconds.
public struct LinkLimits: Equatable, Sendable {
    /// A dial without a connection fails after this time (Numbers.md, Connections).
    public var connect = 3.0
    /// A connection without a complete handshake is cut after this time, however busily it sends.
    public var handshake = 5.0
    /// Unfinished handshakes from one address at a time; further ones are answered "busy".
    public var handshakesPerAddress = 16
    /// Unfinished handshakes from all addresses together.
    public var handshakes = 512
    /// Something is sent at least this often.
    public var keepAlive = 5.0
    /// A link on which nothing arrives for this long is broken.
    public var silence = 20.0
    /// The same for a bulk link whose peer goes on where a broken one left off, and for such a link in the
    /// middle of a frame: TCP waits twice as long after each packet that it loses again, and a new connection
    /// begins at once.
    public var bulkSilence = 10.0
    public var standstill = 4.0
    /// A frame that has begun must grow, and bytes that wait must move, within this time. However long all of
    /// it takes: a lossy way carries some kilobytes a second.
    public var stall = 15.0
    /// Bytes by which it must grow: a peer that sends fewer does not try.
    public var minGrowth = 1024
    /// A link that was told goodbye is cut after this time, whether the peer answers or not.
    public var goodbye = 2.0
    /// A call that crosses ours arrives within this time after ours was confirmed.
    public var crossing = 5.0
    /// Bytes that wait for the network: senders of bulk pause above the high mark, until the low one.
    public var highWatermark = 4 << 20
    public var lowWatermark = 1 << 20
    /// A control link with more bytes waiting is cut: its peer does not keep up.
    public var controlQueue = 16 << 20
    /// The largest piece that is read at once.
    public var largestRead = 1 << 20
    /// Bulk links that one peer may have here at a time.
    public var bulkLinksPerPeer = 8
    /// Names of which addresses are remembered, and for how long.
    public var resolvedNames = 4096
    public var resolvedFor = 60.0

    public init() {}
}
