import API
import Cluster
import Foundation
import HTTPTypes
import Hummingbird
import NodeRuntime
import Synchronization

/// The members with what they say of themselves: asked when somebody looks, every two seconds at most.
final class MemberCache: Sendable {
    private struct Heard {
        var facts: NodeFacts?
        var seconds: Double?
        var asked: ContinuousClock.Instant
        var isOpen: Bool
    }

    private struct State {
        var heard: [NodeID: Heard] = [:]
        var news: [LiveEvent] = []
        var next: UInt64 = 1
        var isFollowing = false
    }

    private let node: ClusterNode
    /// Who is told.
    private let reader: Reader
    private let state = Mutex(State())
    private let fan = EventFan()
    /// Names this start in the ids of events.
    private let term = UInt64(Date().timeIntervalSince1970)

    private static let every = Duration.seconds(2)
    private static let maxNews = 256

    init(_ node: ClusterNode, for reader: Reader) { (self.node, self.reader) = (node, reader) }

    /// The members now. What they say is at most some seconds old; who does not answer is not waited for.
    func list() async -> MembersReport {
        let cluster = await node.cluster.view()
        let views = cluster.members
        let asked = views.filter { $0.standing == .alive }.map(\.id)
        let due = state.withLock { state in
            asked.filter { id in
                guard let heard = state.heard[id] else { return true }
                return !heard.isOpen && .now - heard.asked > Self.every
            }
        }
        let own = views.first { $0.isSelf }?.address
        let areStale = state.withLock { state in
            due.contains { state.heard[$0].map { .now - $0.asked > Self.every * 2 } ?? true }
        }
        let asking = Task { await self.ask(due) }
        if areStale {
            // The first look after a pause waits a moment, so that it is neither empty nor outdated.
            let timeout = Task { try await Task.sleep(for: .milliseconds(400)) }
            Task {
                _ = await asking.value
                timeout.cancel()
            }
            _ = await timeout.result
        }
        return state.withLock { state in
            MembersReport(
                node: "\(node.id)",
                unordered: views.map { view in
                    let heard = state.heard[view.id]
                    let facts = heard?.facts?.offered(to: reader, at: view.address, beside: own)
                    return MemberReport(view, facts: facts, roundTrip: heard?.seconds)
                }, warnings: cluster.warnings)
        }
    }

    private func ask(_ nodes: [NodeID]) async {
        state.withLock { state in
            for id in nodes {
                state.heard[id, default: Heard(asked: .now, isOpen: true)].isOpen = true
                state.heard[id]?.asked = .now
            }
        }
        await withTaskGroup { group in
            for id in nodes {
                group.addTask {
                    let answer: (facts: NodeFacts, seconds: Double)?
                    do { answer = try await self.node.questions.facts(of: id) } catch { answer = nil }
                    self.state.withLock { state in
                        state.heard[id]?.isOpen = false
                        guard let answer else { return }
                        state.heard[id]?.facts = answer.facts
                        state.heard[id]?.seconds = answer.seconds
                    }
                }
            }
        }
    }

    // MARK: The stream

    /// The members, then their changes.
    ///
    /// - Parameters:
    ///   - id: the last event that the client has.
    ///   - client: who is told; a new one unless it hears of other things, too.
    func join(after id: LiveEventID?, as client: EventClient = EventClient()) async -> EventClient {
        var text = "retry: 1000\n\n"
        if let id, id.term == term {
            text += state.withLock { $0.news.filter { $0.id > id } }.map { ServerSentEvent.text($0) }.joined()
        }
        text += snapshot(await list())
        // Joined first: a follower that is about to end sees the client, or has ended.
        defer { beginToFollow() }
        return fan.join(ByteBuffer(string: text), as: client)
    }

    /// Ends the stream.
    func finish() { fan.finish() }

    private func snapshot(_ list: MembersReport) -> String {
        let id = state.withLock { LiveEventID(term: term, number: $0.next - 1) }
        return ServerSentEvent.text(id: id, name: "members", data: list)
    }

    /// Follows the members, unless that is being done.
    private func beginToFollow() {
        let isNew = state.withLock { state in
            defer { state.isFollowing = true }
            return !state.isFollowing
        }
        if isNew { follow() }
    }

    private func follow() {
        let changes = Task {
            for await news in node.cluster.changes() {
                let event = state.withLock { state in
                    let event = LiveEvent(
                        id: LiveEventID(term: term, number: state.next),
                        time: (Date().timeIntervalSince1970 * 1000).rounded() / 1000, what: .member(news))
                    state.next += 1
                    state.news = state.news.suffix(Self.maxNews - 1) + [event]
                    return event
                }
                fan.tell(ByteBuffer(string: ServerSentEvent.text(event)))
            }
        }
        Task {
            var last: MembersReport?
            var lonely = 0
            while lonely < 30 {
                do { try await Task.sleep(for: .seconds(1)) } catch { break }
                lonely = fan.count == 0 ? lonely + 1 : 0
                guard fan.count > 0 else { continue }
                let now = await list()
                if now != last {
                    fan.tell(ByteBuffer(string: snapshot(now)))
                    last = now
                } else {
                    fan.tell(ServerSentEvent.heartbeat)
                }
            }
            // The next client begins anew, and would be told each change by both.
            changes.cancel()
            state.withLock { $0.isFollowing = false }
            if fan.count > 0 { beginToFollow() }
        }
    }
}
