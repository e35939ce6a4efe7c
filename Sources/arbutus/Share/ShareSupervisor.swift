import API
import Basics
import Cluster
import DataShare
import Foundation
import Logging
import NodeDisk
import NodeRuntime
import NodeState
import ObjectStorage
import Services
import Threads

/// Starts and stops this node's service for the team's PostgreSQL database. Small servers allow few
/// connections, so only the first two nodes that can reach the database serve it, and the others stand by.
struct ShareSupervisor: Sendable {
    let node: ClusterNode
    let nodeName: String
    let catalogues: [String]
    let share: ShareSettings
    let logger: Logger

    /// The number of nodes that serve the database at the same time.
    static let maxServingNodes = 2
    private static let interval = Duration.seconds(5)
    /// A node that cannot reach the database for this long lets another node take over.
    private static let timeout = Duration.seconds(60)

    /// Serves, or waits for its turn, until the task is cancelled.
    func run() async {
        var election = ShareElection(localID: node.id, clock: node.clock)
        var service: (value: ShareService, task: Task<Void, Never>)?
        while !Task.isCancelled {
            let shouldServe = await election.shouldServe(among: livingNodes()) { id in
                do { return try await node.peerQueries.facts(of: id)?.facts.share } catch {
                    // A node that does not answer counts as not serving.
                    return false
                }
            }
            if shouldServe, service == nil {
                let value = ShareService(
                    options, jobService: node, entries: NodeEntryAdapter(node: node), clock: node.clock,
                    logger: logger)
                service = (value, Task { await value.run() })
            } else if !shouldServe, let former = service {
                logger.info("another node serves the data share; this one is on standby")
                former.task.cancel()
                await former.task.value
                service = nil
            }
            let outage = service?.value.disconnectedSince.map { node.clock.now - $0 }
            node.serveShare(
                service != nil && outage ?? .zero < Self.timeout,
                outage.map { state(outage: $0, because: service?.value.disconnectionReason) })
            do { try await node.clock.sleep(for: Self.interval) } catch { break }
        }
        service?.task.cancel()
        await service?.task.value
    }

    private func state(outage: Duration, because reason: String?) -> ShareState {
        let since = node.clock.unixTime - outage / .seconds(1)
        return ShareState(.away, since: Timestamp.text(since), message: reason)
    }

    private func livingNodes() async -> [NodeID] {
        await node.cluster.all().filter { $0.status == .alive }.map(\.id)
    }

    private var options: ShareService.Options {
        let rules = RequestRules(
            catalogues: catalogues, largestArea: share.largestArea)
        var options = ShareService.Options(
            address: share.address, node: "\(node.id)", name: nodeName, url: share.url,
            rules: rules, overlayCatalogue: share.overlayCatalogue)
        options.copies = node.copies.store.map { store in
            StoredCopies(start: (store.url ?? "\(store.address)") + "/") { [node] job in
                node.copies.known(of: job).map { copy in
                    let folders = store.address.names(to: copy.address) ?? []
                    return StoredCopy(
                        address: copy.address,
                        url: store.url.map { ([$0] + folders).joined(separator: "/") })
                }
            }
        }
        return options
    }
}

/// Decides whether this node serves the database. It does if too few nodes with lower ids do.
struct ShareElection {
    let localID: NodeID
    private let clock: NodeClock
    /// Records when nodes reported having no data share, so that they are not asked every time.
    private var unconfigured: [NodeID: NodeClock.Instant] = [:]

    private static let recheckInterval = Duration.seconds(300)

    init(localID: NodeID, clock: NodeClock) {
        self.localID = localID
        self.clock = clock
    }

    /// - Parameters:
    ///   - nodes: all live nodes.
    ///   - serves: asks whether a node is serving, and returns nil if it has no data share.
    mutating func shouldServe(among nodes: [NodeID], serves: (NodeID) async -> Bool?) async -> Bool {
        var servingCount = 0
        for node in nodes.sorted() where node < localID {
            if let reportedAt = unconfigured[node], clock.now - reportedAt < Self.recheckInterval {
                continue
            }
            let answer = await serves(node)
            unconfigured[node] = answer == nil ? clock.now : nil
            if answer == true { servingCount += 1 }
            if servingCount == ShareSupervisor.maxServingNodes { return false }
        }
        return true
    }
}
