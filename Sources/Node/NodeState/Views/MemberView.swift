public import Cluster

/// A read-only view of a cluster member, as known to the queried node.
public struct MemberView: Sendable {
    public let id: NodeID
    /// The display name, which may be empty.
    public let name: String
    public let status: MemberStatus
    public let version: Version
    public let address: Address
    public let engine: EngineState?
    /// The seconds since the member entered its current state.
    public let seconds: Double
    /// The seconds since any node heard from the member, or 0 if it is alive.
    public var silence = 0.0
    /// Whether the member is dead and announced its shutdown.
    public var hasShutDown = false
    /// Whether the member's machine responds, but no process listens at its address.
    public var isRefused = false
    /// Whether the member was banned from the cluster.
    public var isDenied = false
    /// Whether the member is the queried node.
    public let isSelf: Bool
    /// Whether the queried node can exchange tasks and data with the member.
    public private(set) var isConnected = true
    /// Whether the queried node can open a connection to the member.
    public private(set) var canBeDialled = true
    /// Why the queried node cannot dial the member, if it has found that out itself.
    public private(set) var obstacle: DialObstacle?

    /// Whether the member is present, and no node can dial it.
    public var isDialOnly: Bool { status.isPresent && engine?.reachability?.isDialOnly == true }

    /// Creates the view of the queried node itself.
    package init(local record: AliveRecord) {
        id = record.id
        name = record.claim.name
        status = .alive
        version = record.version
        address = record.address
        engine = record.claim.engine
        seconds = 0
        isSelf = true
    }

    /// Creates the view that the node `local` has of another member.
    package init(_ member: Member, seenBy local: NetworkNode, isDenied: Bool, at now: Instant) {
        let record = member.record
        id = member.id
        name = record.claim.name
        status = member.status
        version = member.version
        address = record.address
        engine = record.claim.engine
        isSelf = false
        seconds = max(0, (now - member.since).seconds)
        silence = member.status == .alive ? 0 : max(0, (now - member.silentSince).seconds)
        hasShutDown = member.hasShutDown
        isRefused = member.dialFailure == .refused
        self.isDenied = isDenied
        isConnected = local.isConnected(to: member.networkNode)
        canBeDialled = local.canDial(member.networkNode)
        obstacle = local.reachability?.undialable[member.id]
    }
}

/// The cluster as the asked node sees it.
public struct ClusterView: Sendable {
    /// The members, including the queried node, but not dead ones that rejoined as new nodes.
    public let members: [MemberView]
    /// The cluster-wide warnings.
    public let warnings: [ClusterWarning]
    package let network: NetworkHealth

    package init(members: [MemberView], warnings: [ClusterWarning], network: NetworkHealth) {
        self.members = members
        self.warnings = warnings
        self.network = network
    }
}
