// This file defines the inputs and outputs of the `Node` state machine. The runtime, which does all I/O,
// passes events in as `Input` values and carries out the `Effect` values that come back.

/// The kind of shutdown that a node announces to its peers.
public enum Farewell: Equatable, Sendable {
    /// The node got SIGTERM. Its work and jobs are taken over at once, but peers keep redialling it, and it
    /// still counts in key rotation.
    case restarting
    /// The node is decommissioned, and peers never redial it.
    case left
}

/// How a link (an encrypted TCP connection to a peer) ended.
public enum LinkEnd: Equatable, Sendable {
    /// The peer closed the link in an orderly way.
    case closed
    /// The connection was reset, or data was unacknowledged for too long.
    case broken
}

/// The reason why a connection attempt failed.
public enum DialFailure: Equatable, Sendable {
    /// The host answers and nobody listens.
    case refused
    /// The host is unreachable, or did not answer within the connect timeout (3 s).
    case timedOut
    /// The host answered, but the attempt failed for another reason.
    case noLink
    /// The node answered, but packets of full size did not get through.
    case stalled
    /// The address leads to this very process.
    case ourselves
    /// The address leads to another process with this node's key.
    case otherStart
}

/// A fact that must survive a restart.
public enum DurableFact: Equatable, Sendable {
    /// This node's restart counter, which must be on disk before any packet carries it.
    case epoch(UInt32)
    /// A peer to dial after a restart; kept 30 days.
    case peer(AliveRecord)
    case keys(KeyTable)
    /// A peer left, or was dead for longer than it is kept: not to be dialled after a restart.
    case gone(NodeID)
}

/// What a node reads from its disk when it starts.
public struct Persisted: Equatable, Sendable {
    /// The last epoch on disk; this start uses the next.
    public var epoch: UInt32
    public var peers: [AliveRecord]
    public var keys: KeyTable

    public init(epoch: UInt32, peers: [AliveRecord], keys: KeyTable) {
        self.epoch = epoch
        self.peers = peers
        self.keys = keys
    }
}

/// Why a node stops by its own decision.
public enum ExitReason: Equatable, Sendable {
    /// The node has announced its shutdown to its peers.
    case farewellSaid
    /// Another machine runs with this node's key.
    case anotherMachineHasOurKey
    /// An operator has banned this node.
    case denied
}

/// A message that was not used, and why; for the log and for counters.
public enum DropReason: Equatable, Sendable {
    case wrongTarget
    case implausible
    case loopbackAddress
    case tableFull
    case deniedNode
}

/// An event that the runtime passes to a node.
public enum Input: Equatable, Sendable {
    /// The process starts. This is always the first input.
    case start
    /// A datagram arrived. The runtime has decrypted it and verified the signatures of its records.
    case datagram(Datagram, from: Address)
    case frame(Frame, from: NodeID, start: StartID)
    /// A link is established. `target` is what we dialled, or nil if the peer dialled us.
    case linkUp(NodeID, StartID, seenAt: Address, target: DialTarget?)
    case linkLost(NodeID, LinkEnd)
    case dialFailed(DialTarget, DialFailure)
    /// The dial of a bulk link to this member has failed.
    case bulkDialFailed(NodeID, DialFailure)
    /// This peer has opened a bulk link to this node.
    case bulkLinkAccepted(NodeID)
    /// The answer to `.testAddress`. There is no failure if the member has answered.
    case addressTested(Address, of: NodeID, DialFailure?)
    /// The answer to `.sign`.
    case signed(AliveRecord)
    /// The answer to `.persist` with this ticket.
    case persisted(UInt64)
    case persistFailed(UInt64)
    case keys(KeyRequest)
    case job(JobEvent)
    case permit(PermitEvent)
    case name(NameEvent)
    /// An operator says that this dead member will not come back.
    case remove(NodeID)
    /// Replaces the discovered seeds, which supplement the configured ones. They are the addresses of a DNS
    /// name that has several, or of the processes that share a folder.
    case seedsFound([Address])
    /// Replaces `EngineState.crashes`.
    case crashesNoted([CrashMark])
    case shutDown(Farewell)
    /// `nextDeadline` was reached. All queued inputs must be passed in before this one.
    case timer
}

/// An action that a node asks the runtime to carry out, in order.
public enum Effect: Equatable, Sendable {
    case sendDatagram(Datagram, to: Address)
    /// The expected node was not at this address. If it is a host name, resolve it again before the next use.
    case lookUp(Address)
    /// Send a frame on the established link to this peer.
    case sendFrame(Frame, to: NodeID)
    case dial(DialTarget)
    /// Connect to a member, close the connection at once, and answer with `.addressTested`.
    case testAddress(Address, of: NodeID)
    /// Open a bulk link on which this node serves the member.
    case dialBack(NodeID, at: Address)
    /// Measure the rate of downloads from this member, and answer with `JobEvent.linkRated`.
    case rateLink(NodeID)
    /// Ends the link with a goodbye.
    case closeLink(NodeID)
    /// Sign this with the node's key, and answer with `.signed`.
    case sign(AliveClaim)
    /// Write this to disk, and answer with `.persisted` and the same ticket.
    case persist(DurableFact, ticket: UInt64)
    /// A member's row changed.
    case publish(MemberChange)
    /// The cluster keys changed: encrypt with the key in use, and also decrypt with the others.
    case useKeys(KeyTable)
    case keysRefused(KeyRefusal)
    /// Perform an action for a job. Each `JobAction` names the event that answers it.
    indirect case job(JobAction)
    /// Perform an action for the requests to hosts that have a limit for the whole cluster.
    case permit(PermitAction)
    /// Perform an action for the name of a result.
    case name(NameAction)
    /// Every seed was tried once.
    case ready
    /// This node may not join, because its release is older than `Release.oldestAllowed`. It is reported once
    /// for as long as it keeps trying.
    case refusedOutdated(AliveRecord)
    /// A peer's message was not used.
    case dropped(NodeID, DropReason)
    case exit(ExitReason)
}
