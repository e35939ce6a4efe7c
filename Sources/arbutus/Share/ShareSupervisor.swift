import API
import Cluster
import DataShare
import Foundation
import Logging
import Mosaic
import NodeRuntime
import ObjectStorage
import Raster
import Services

/// Serves the team's database from this node when it is its turn: small servers allow few connections, so the
/// first two nodes that can reach the database serve it for the whole cluster.
struct ShareDuty: Sendable {
    let node: ClusterNode
    let settings: NodeSettings
    let share: ShareSettings
    let logger: Logger

    /// Nodes that serve at the same time.
    static let seats = 2
    private static let interval = Duration.seconds(5)
    /// A node that has not reached the database for so long leaves its seat to others.
    private static let timeout = Duration.seconds(60)

    /// Serves, or waits for its turn, until the task is cancelled.
    func run() async {
        var turn = ShareTurn(own: node.id)
        var service: (value: ShareService, task: Task<Void, Never>)?
        while !Task.isCancelled {
            let isOurs = await turn.isOurs(among: livingNodes()) { id in
                do { return try await node.questions.facts(of: id)?.facts.share } catch {
                    // Who does not answer serves nobody.
                    return false
                }
            }
            if isOurs, service == nil {
                let value = ShareService(
                    options, desk: node, entries: NodeEntryDesk(node: node), logger: logger)
                service = (value, Task { await value.run() })
            } else if !isOurs, let former = service {
                logger.info("another node serves the data share; this one is on standby")
                former.task.cancel()
                await former.task.value
                service = nil
            }
            let away = service?.value.awaySince.map { .now - $0 }
            node.serveShare(
                service != nil && away ?? .zero < Self.timeout,
                away.map { Self.state(away: $0, because: service?.value.awayBecause) })
            do { try await Task.sleep(for: Self.interval) } catch { break }
        }
        service?.task.cancel()
        await service?.task.value
    }

    private static func state(away: Duration, because reason: String?) -> ShareState {
        let since = Date().timeIntervalSince1970 - away / .seconds(1)
        return ShareState(.away, since: Timestamp.text(since), message: reason)
    }

    private func livingNodes() async -> [NodeID] {
        await node.cluster.all().filter { $0.standing == .alive }.map(\.id)
    }

    private var options: ShareService.Options {
        let rules = RequestRules(
            catalogues: settings.services.services.map(\.name), largestArea: share.largestArea)
        var options = ShareService.Options(
            address: share.address, node: "\(node.id)", name: settings.name, url: share.url,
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

/// Whether it is a node's turn to serve the data share: when fewer than `ShareDuty.seats` nodes before it do.
struct ShareTurn {
    let own: NodeID
    /// Nodes without a data share, and when they said so: these are not asked each time.
    private var others: [NodeID: ContinuousClock.Instant] = [:]

    private static let memory = Duration.seconds(300)

    init(own: NodeID) { self.own = own }

    /// - Parameters:
    ///   - nodes: all that are alive.
    ///   - serves: what a node says; nil: it has no data share.
    mutating func isOurs(among nodes: [NodeID], serves: (NodeID) async -> Bool?) async -> Bool {
        var taken = 0
        for node in nodes.sorted() where node < own {
            if let told = others[node], .now - told < Self.memory { continue }
            let answer = await serves(node)
            others[node] = answer == nil ? .now : nil
            if answer == true { taken += 1 }
            if taken == ShareDuty.seats { return false }
        }
        return true
    }
}
