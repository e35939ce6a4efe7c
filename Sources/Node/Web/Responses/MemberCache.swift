import API
import Cluster
import Foundation
import HTTPTypes
import Hummingbird
import NodeRuntime
import NodeState
import Synchronization
import Threads

/// Caches the statistics of the cluster's members, and streams membership changes to clients. A member is
/// queried only on demand, at most every two seconds.
final class MemberCache: Sendable {
    private struct CachedFacts {
        var facts: NodeFacts?
        var roundTrip: Double?
        var clockOffset: Double?
        var requestedAt: NodeClock.Instant
        var isPending: Bool
    }

    private struct State {
        var cached: [NodeID: CachedFacts] = [:]
        var recentEvents: [LiveEvent] = []
        var nextEventNumber: UInt64 = 1
        var isBroadcasting = false
    }

    private let node: ClusterNode
    /// Whether the clients are local or remote, which decides the URLs that they get.
    private let location: ClientLocation
    private let state = Mutex(State())
    private let broadcaster: EventBroadcaster
    /// Distinguishes this process's event ids from those before a restart.
    private let term: UInt64

    private static let refreshInterval = Duration.seconds(2)
    private static let maxEvents = 256

    init(_ node: ClusterNode, for location: ClientLocation) {
        self.node = node
        self.location = location
        broadcaster = EventBroadcaster(clock: node.clock)
        term = UInt64(node.clock.unixTime)
    }

    /// Returns the members with statistics at most some seconds old, without waiting for unresponsive ones.
    /// Members that are not connected to this node are not asked, and have no statistics.
    func list() async -> MembersReport {
        let cluster = await node.cluster.view()
        let views = cluster.members
        let connected = views.filter { $0.status == .alive && $0.isConnected }.map(\.id)
        let outdated = state.withLock { state in
            connected.filter { id in
                guard let cached = state.cached[id] else { return true }
                return !cached.isPending && node.clock.now - cached.requestedAt > Self.refreshInterval
            }
        }
        let localAddress = views.first { $0.isSelf }?.address
        let hasStaleEntries = state.withLock { state in
            outdated.contains {
                state.cached[$0].map { node.clock.now - $0.requestedAt > Self.refreshInterval * 2 } ?? true
            }
        }
        let refreshing = Task { await self.refresh(outdated) }
        // The first request after a pause waits briefly, so that its result is neither empty nor stale.
        if hasStaleEntries { await node.clock.wait(for: refreshing, atMost: .milliseconds(400)) }
        var report = state.withLock { state in
            MembersReport(
                node: "\(node.id)",
                unordered: views.map { view in
                    let cached = view.isConnected || !view.status.isPresent ? state.cached[view.id] : nil
                    let facts = cached?.facts?.offered(to: location, at: view.address, beside: localAddress)
                    return MemberReport(
                        view, facts: facts, roundTrip: cached?.roundTrip, clockOffset: cached?.clockOffset)
                }, warnings: cluster.warnings, now: node.clock.unixTime)
        }
        report.add(cluster.network)
        report.add(await node.cluster.failureRisk(), members: views)
        if let local = report.members.firstIndex(where: { $0.isSelf == true && $0.isDraining == true }),
            await node.cluster.isHandedOver()
        {
            report.members[local].isHandedOver = true
        }
        report.lastEvent = node.cluster.timeline.events.last?.number
        return report
    }

    private func refresh(_ nodes: [NodeID]) async {
        state.withLock { state in
            for id in nodes {
                state.cached[id, default: CachedFacts(requestedAt: node.clock.now, isPending: true)]
                    .isPending = true
                state.cached[id]?.requestedAt = node.clock.now
            }
        }
        await withTaskGroup { group in
            for id in nodes {
                group.addTask {
                    // A node that does not answer keeps its former statistics.
                    let answer = try? await self.node.peerQueries.facts(of: id)
                    self.state.withLock { state in
                        state.cached[id]?.isPending = false
                        guard let answer else { return }
                        state.cached[id]?.roundTrip = answer.seconds
                        state.cached[id]?.facts = answer.facts
                        // The time itself would make each report differ from the last. A slow answer says
                        // little about the clock.
                        state.cached[id]?.facts?.time = nil
                        guard answer.seconds < 10 else { return }
                        state.cached[id]?.clockOffset = answer.facts.time.map {
                            ($0 - self.node.clock.unixTime + answer.seconds / 2).rounded() + 0
                        }
                    }
                }
            }
        }
    }

    // MARK: The stream

    /// Subscribes a client to the member list and its later changes.
    ///
    /// - Parameters:
    ///   - id: the last event that the client has.
    ///   - client: the subscriber; pass an existing one to combine several streams.
    func join(after id: LiveEventID?, as client: EventClient = EventClient()) async -> EventClient {
        var text = "retry: 1000\n\n"  // Browsers reconnect after this many milliseconds.
        if let id, id.term == term {
            text += state.withLock { $0.recentEvents.filter { $0.id > id } }.map { ServerSentEvent.text($0) }
                .joined()
        }
        text += snapshot(await list())
        // Join first, so that a polling task that is about to end either sees this client or is restarted.
        defer { startBroadcasting() }
        return broadcaster.join(ByteBuffer(string: text), as: client)
    }

    /// Ends the stream.
    func finish() { broadcaster.finish() }

    private func snapshot(_ list: MembersReport) -> String {
        let id = state.withLock { LiveEventID(term: term, number: $0.nextEventNumber - 1) }
        return ServerSentEvent.text(id: id, name: "members", data: list)
    }

    /// Starts the task that broadcasts membership changes, unless it is already running.
    private func startBroadcasting() {
        let isNew = state.withLock { state in
            defer { state.isBroadcasting = true }
            return !state.isBroadcasting
        }
        if isNew { broadcastChanges() }
    }

    private func broadcastChanges() {
        let changes = Task {
            for await change in node.cluster.changes() {
                let event = state.withLock { state in
                    let event = LiveEvent(
                        id: LiveEventID(term: term, number: state.nextEventNumber),
                        time: node.clock.timestamp, what: .member(change))
                    state.nextEventNumber += 1
                    state.recentEvents = state.recentEvents.suffix(Self.maxEvents - 1) + [event]
                    return event
                }
                broadcaster.publish(ByteBuffer(string: ServerSentEvent.text(event)))
            }
        }
        Task {
            var last: MembersReport?
            var idlePolls = 0
            while idlePolls < 30 {
                do { try await node.clock.sleep(for: .seconds(1)) } catch { break }
                idlePolls = broadcaster.count == 0 ? idlePolls + 1 : 0
                guard broadcaster.count > 0 else { continue }
                let current = await list()
                if current != last {
                    broadcaster.publish(ByteBuffer(string: snapshot(current)))
                    last = current
                } else {
                    broadcaster.publish(ServerSentEvent.heartbeat)
                }
            }
            // The next client starts a new task; with two, it would get each change twice.
            changes.cancel()
            state.withLock { $0.isBroadcasting = false }
            if broadcaster.count > 0 { startBroadcasting() }
        }
    }
}
