/// The timings and limits of the membership protocol, which is SWIM with the Lifeguard extensions
/// (Numbers.md). All nodes of a cluster should use equal values; only tests and the simulator change them.
public struct Configuration: Equatable, Sendable {
    /// In each period, a node probes one random member and its successor by id (SWIM section 3.1).
    public var probePeriod = Span.seconds(1)
    /// The number of direct pings before other members are asked to relay one.
    public var directPings = 3
    /// How long the direct pings take together.
    public var directSpan = Span.milliseconds(400)
    /// The time after which an unanswered probe has failed.
    public var probeTimeout = Span.milliseconds(800)
    /// The number of members that are asked to relay a ping (SWIM's k).
    public var relays = 3

    /// A node gossips at most this often.
    public var gossipInterval = Span.milliseconds(200)
    /// The number of recipients of a gossip round.
    public var gossipFanout = 3
    /// Up to this many members, a round goes to all of them.
    public var gossipToAllUpTo = 16
    /// Each rumour is sent for this many times ⌈log₁₀(N + 1)⌉ rounds.
    public var gossipFactor = 4
    /// The maximum number of datagrams to one recipient in one round.
    public var datagramsPerTarget = 4
    /// The maximum size of an encrypted datagram, in bytes.
    public var datagramLimit = 1200

    /// The timeout of a suspicion that enough members confirm (Lifeguard section IV-B).
    public var suspicionFloor = Span.seconds(5)
    /// The timeout of a suspicion that no member confirms.
    public var suspicionCeiling = Span.seconds(20)
    /// At most this many confirmations are needed to lower the timeout from the ceiling to the floor.
    public var maxConfirmations = 3
    /// The suspicion timeout for a member whose host refused a connection.
    public var refusedSuspicion = Span.seconds(1)
    /// The average number of members that probe a suspect when they hear of the suspicion.
    public var probersPerSuspicion = 8.0
    /// The number of members (witnesses) that are asked to confirm a refused connection.
    public var refusalWitnesses = 3
    /// How long witnesses may take.
    public var witnessSpan = Span.milliseconds(700)

    /// The highest local health score (Lifeguard's S).
    public var worstHealth = 7
    /// A step that is this late means that this process was paused or overloaded.
    public var stallThreshold = Span.milliseconds(250)
    /// The fraction of its lag by which an overloaded node postpones its deadlines.
    public var lagExtension = 0.75
    /// One suspicion is extended by at most this much for our own stalls.
    public var maxExtension = Span.seconds(10)
    /// A step this late means that the machine slept, so the node rejoins with a new incarnation.
    public var suspendThreshold = Span.seconds(30)

    /// How often a digest of the table is compared with one member's.
    public var antiEntropyInterval = Span.seconds(10)
    /// A frame of table entries ends with the current bucket once it has this many bytes. That keeps it below
    /// the 1 MiB limit of control frames.
    public var chunkLimit = 512 << 10
    /// How many members may be probed because a table that we merged called them dead.
    public var probesPerMerge = 32

    /// A merge of more rows than this is not gossiped, because anti-entropy spreads it.
    public var gossipedMerge = 64

    /// The first and the longest interval between attempts to reconnect.
    public var reconnectFirst = Span.seconds(1)
    public var reconnectLast = Span.seconds(8)
    /// The maximum number of concurrent connection attempts.
    public var reconnectAtOnce = 8
    /// An unused link that we dialled is closed after this time, unless it goes to the ring successor.
    public var idleLink = Span.seconds(10)

    /// How long another process with this node's key may take to answer an echo.
    public var echoSpan = Span.seconds(5)
    /// How long a node repeats the announcement of its shutdown before the process ends.
    public var farewellSpan = Span.milliseconds(600)

    /// A member that left is forgotten after this time.
    public var forgetLeft = Span.seconds(3600)
    /// A dead member is forgotten after this time of our own uptime.
    public var forgetDead = Span.seconds(24 * 3600)
    /// A dead member is forgotten after this time if another member now has its address.
    public var forgetReplaced = Span.seconds(60)
    /// A guest that died or left is forgotten after this time.
    public var forgetGuest = Span.seconds(60)
    /// A node that was refused for its release is no longer reported after this much silence.
    public var forgetOutdated = Span.seconds(300)
    /// The number of most recent tombstones that are kept.
    public var maxTombstones = 1024
    /// The maximum number of members; further ones are refused.
    public var maxMembers = 16_384
    /// The maximum number of probes that this node relays for others at one time.
    public var maxRelayed = 256

    /// A node confirms no replica for this long after its folder of mosaics has recovered from a fault.
    public var diskProbation = Span.seconds(600)

    /// The assumed latency and bandwidth of a link until it is measured.
    public var link = LinkMeasure(roundTrip: .milliseconds(2), bytesPerSecond: 100e6)

    /// The injected protocol bug, for tests only, `nil` in every real node.
    public var fault: DeliberateFault?

    public init() {}
}
