public import Cluster

/// A member as the asked node sees it.
public struct MemberView: Sendable {
    public let id: NodeID
    /// What people call it; empty from a node of an older version.
    public let name: String
    public let standing: Standing
    public let version: Version
    public let address: Address
    public let engine: EngineState?
    /// How long it has been in its state, in seconds.
    public let seconds: Double
    /// For how long nobody has heard of it, in seconds; 0 for one that is alive.
    public var silence = 0.0
    /// It is dead, and said itself that it shuts down.
    public var hasShutDown = false
    /// Its machine answers, and no process listens at its address.
    public var isRefused = false
    /// It was shut out of the cluster.
    public var isDenied = false
    /// It is the node that was asked.
    public let isSelf: Bool

    /// The node that was asked.
    init(own record: AliveRecord) {
        (id, name, standing, version) = (record.id, record.claim.name, .alive, record.version)
        (address, engine, seconds, isSelf) = (record.address, record.claim.engine, 0, true)
    }

    init(_ member: Member, isDenied: Bool, at now: Instant) {
        let record = member.record
        (id, name, standing, version) = (member.id, record.claim.name, member.standing, member.version)
        (address, engine, isSelf) = (record.address, record.claim.engine, false)
        seconds = max(0, (now - member.since).seconds)
        silence = member.standing == .alive ? 0 : max(0, (now - member.silentSince).seconds)
        (hasShutDown, isRefused) = (member.hasShutDown, member.dialFailure == .refused)
        self.isDenied = isDenied
    }
}

/// The cluster as the asked node sees it.
public struct ClusterView: Sendable {
    /// The asked node among them; without dead ones that came back as new nodes.
    public let members: [MemberView]
    /// What is wrong with it as a whole.
    public let warnings: [ClusterWarning]
}
