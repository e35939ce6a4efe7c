import API
import Threads

/// Follows the drain of a node until it has left. A missing answer never counts as success, because the
/// operator may wipe the machine afterwards.
public struct DrainWatch {
    private let client: ClusterClient
    private let node: String
    /// How long to keep trying while no node answers, as during a restart.
    private let timeout = Duration.seconds(30)
    /// Other nodes that can be asked when the given ones are gone.
    private var witnesses: [String: ClusterClient] = [:]
    /// Whether the node's own last report said that other nodes have confirmed all its data.
    private var isHandedOver = false
    private var lastSeenDraining: NodeClock.Instant?
    private var lastTold: (message: String?, at: NodeClock.Instant)

    /// - Parameter node: the full id of the node.
    public init(_ client: ClusterClient, node: String) {
        self.client = client
        self.node = node
        lastTold = (nil, client.clock.now)
    }

    /// Returns once the node has left, with the number of results that no other node can serve.
    ///
    /// - Parameter tell: receives what the node waits for when that changes, at most every five seconds.
    /// - Throws: `ClientError` if the node stays or dies, or if nobody confirms that it has left.
    public mutating func run(tell: (String) -> Void = { _ in }) async throws -> Int {
        var lastAnswer = client.clock.now
        while true {
            let (report, failure) = try await poll()
            if let report, let member = report.members.first(where: { $0.node == node }) {
                lastAnswer = client.clock.now
                if try hasLeft(member, tell: tell) { return member.responsibilities?.resultsOffline ?? 0 }
            } else if report == nil, isHandedOver {
                return 0
            } else if client.clock.now - lastAnswer > timeout {
                let reason = failure ?? "the node that answers does not know it"
                throw ClientError.refused(
                    status: 409,
                    detail:
                        "no node confirms that node \(node) has left: \(reason). "
                        + "Keep its disk until arbutus members, asked at another node, shows it as left")
            }
            try await client.clock.sleep(for: .milliseconds(300))
        }
    }

    private mutating func poll() async throws -> (report: MembersReport?, failure: String?) {
        var failure: String?
        for asked in [client] + witnesses.sorted(by: { $0.key < $1.key }).prefix(3).map(\.value) {
            do {
                let report = try await asked.members().members
                // A leaving node cannot report its own departure, so another one is asked next.
                if report.node == node { asked.skip(asked.node) }
                for member in report.members where member.node != node {
                    witnesses[member.node] =
                        member.state == "alive" ? client.client(of: member) ?? witnesses[member.node] : nil
                }
                return (report, nil)
            } catch let error as ClientError {
                failure = failure ?? "\(error)"
            }
        }
        return (nil, failure)
    }

    private mutating func hasLeft(_ member: MemberReport, tell: (String) -> Void) throws -> Bool {
        if member.isSelf == true { isHandedOver = member.isHandedOver == true }
        if member.isDraining == true { lastSeenDraining = client.clock.now }
        // Another node that is asked may not have heard of the drain yet.
        let waited = client.clock.now - (lastSeenDraining ?? lastTold.at)
        if member.state == "alive", waited > (lastSeenDraining == nil ? timeout : .seconds(3)) {
            throw ClientError.refused(
                status: 409, detail: "node \(node) stays: its drain was cancelled, or it was restarted")
        }
        if member.state == "dead" {
            throw ClientError.refused(
                status: 409,
                detail: "node \(node) died before it had moved all its work; other nodes take over the rest")
        }
        if let reason = member.facts?.drain, reason != lastTold.message,
            client.clock.now - lastTold.at > .seconds(5)
        {
            lastTold = (reason, client.clock.now)
            tell(reason)
        }
        return member.state == "left"
    }
}
