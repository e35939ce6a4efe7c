/// The timings and limits of the membership protocol, which is SWIM with the Lifeguard extensions
/// (Members.md). All nodes of a cluster should use equal values; only tests and the simulator change them.
public struct Configuration: Equatable, Sendable {
    /// In each period, a node probes one random member and its successor by id (SWIM section 3.1).
    public var probePeriod = Span.seconds(1)
    /// While a large cluster suspects no member, the random probe takes place once in this many periods.
    public var calmProbePeriods = 4
    /// The direct pings before others relay one. With 20 % loss, all three fail in only 5 % of the probes.
    public var directPings = 3
    /// How long the direct pings take together.
    public var directSpan = Span.milliseconds(400)
    /// An unanswered probe fails after this time, which gives the relays as long as the direct pings.
    public var probeTimeout = Span.milliseconds(800)
    /// The number of members that relay a ping (SWIM's k), so that one bad path decides nothing.
    public var relays = 3

    /// A node gossips at most this often.
    public var gossipInterval = Span.milliseconds(200)
    /// The number of recipients of a gossip round.
    public var gossipFanout = 3
    /// Up to this many members, a round goes to all of them, which is cheaper than random gossip.
    public var gossipToAllUpTo = 16
    /// Each rumour is sent for this many times ⌈log₁₀(N + 1)⌉ rounds.
    public var gossipFactor = 4
    /// The maximum number of datagrams to one recipient in one round.
    public var datagramsPerTarget = 4
    /// The maximum bytes of an encrypted datagram. With its headers, it fits IPv6's minimum MTU of 1280.
    public var datagramLimit = 1200

    /// The timeout of a suspicion that enough members confirm (Lifeguard section IV-B). The suspicion and its
    /// refutation each need a few rounds of gossip.
    public var suspicionFloor = Span.seconds(5)
    /// The timeout of a suspicion that no member confirms.
    public var suspicionCeiling = Span.seconds(20)
    /// At most this many confirmations are needed to lower the timeout from the ceiling to the floor.
    public var maxConfirmations = 3
    /// The suspicion timeout for a member whose host refused connections, which nearly proves its death.
    public var refusedSuspicion = Span.seconds(1)
    /// The average number of members that probe a suspect when they hear of the suspicion. More would cause a
    /// flood of probes in a large cluster.
    public var probersPerSuspicion = 8.0
    /// The number of members (witnesses) that are asked to confirm a refused connection.
    public var refusalWitnesses = 3
    /// How long witnesses may take.
    public var witnessSpan = Span.milliseconds(700)

    /// The highest local health score (Lifeguard's S).
    public var worstHealth = 7
    /// A step that is this late means that this process was paused or overloaded. It must be shorter than any
    /// timeout after which another node is judged.
    public var stallThreshold = Span.milliseconds(250)
    /// The fraction of its lag by which an overloaded node postpones its deadlines.
    public var lagExtension = 0.75
    /// Our own stalls extend a suspicion by at most this much, so that deaths are still detected.
    public var maxExtension = Span.seconds(10)
    /// A step this late means that the machine slept, so the node rejoins with a new incarnation. It must
    /// exceed the longest suspicion.
    public var suspendThreshold = Span.seconds(30)

    /// How often a digest of the table is compared with one member's.
    public var antiEntropyInterval = Span.seconds(10)
    /// A frame of table entries ends with the current bucket once it has this many bytes. That keeps it below
    /// the 1 MiB limit of control frames.
    public var chunkLimit = 512 << 10
    /// How many members may be probed because a table that we merged called them dead. After a partition, a
    /// table may call thousands dead.
    public var probesPerMerge = 32

    /// A merge of more rows than this is not gossiped, because anti-entropy spreads it.
    public var gossipedMerge = 64

    /// The first and the longest interval between attempts to reconnect.
    public var reconnectFirst = Span.seconds(1)
    public var reconnectLast = Span.seconds(8)
    /// The maximum number of concurrent dials. Those to dead hosts must not hold up the others for long.
    public var reconnectAtOnce = 8
    /// An unused link that we dialled is closed after this time, unless it goes to the ring successor.
    public var idleLink = Span.seconds(10)

    /// How long another process with this node's key may take to answer an echo. It covers ten echoes, in
    /// case some are lost.
    public var echoSpan = Span.seconds(5)
    /// How long a node repeats the announcement of its shutdown before the process ends.
    public var farewellSpan = Span.milliseconds(600)

    /// A member that left is forgotten after this time.
    public var forgetLeft = Span.seconds(3600)
    /// A dead member is forgotten after this time of our own uptime. A machine that is off overnight thus
    /// still counts in key rotation.
    public var forgetDead = Span.seconds(24 * 3600)
    /// A dead member is forgotten after this time if another member now has its address.
    public var forgetReplaced = Span.seconds(60)
    /// A guest that died or left is forgotten this soon, because guests come by the hundred.
    public var forgetGuest = Span.seconds(60)
    /// A node that was refused for its release is no longer reported after this much silence. The warning
    /// thus outlasts its restarts.
    public var forgetOutdated = Span.seconds(300)
    /// The number of most recent tombstones that are kept. An older node that returns simply joins.
    public var maxTombstones = 1024
    /// The maximum number of members, so that a hostile member cannot fill the memory with invented ones.
    public var maxMembers = 16_384
    /// The maximum number of probes that this node relays for others at one time.
    public var maxRelayed = 256

    /// A node confirms no replica for this long after its folder of mosaics has recovered from a fault. Such
    /// a disk may fail again.
    public var diskProbation = Span.seconds(600)

    /// The assumed latency and bandwidth of a link until it is measured.
    public var link = LinkMeasure(roundTrip: .milliseconds(2), bytesPerSecond: 100e6)

    /// The injected protocol bug, for tests only, `nil` in every real node.
    public var fault: DeliberateFault?

    public init() {}
}
