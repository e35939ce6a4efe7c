public import API
public import Cluster
import Foundation
import Journals
public import NodeState
import NodeWork
import Threads
import Transfers
import Wire

/// An error which says that a change is in effect but not on disk, so that a restart would undo it.
public struct ChangeNotStored: Error, CustomStringConvertible {
    public let description: String

    init(_ reason: String) { description = "the change is not on disk, so a restart can undo it: \(reason)" }
}

/// Waits until a change of keys or jobs is on disk, and finds the nodes that do not have it yet.
///
/// Each method returns those nodes. It throws `ChangeNotStored` if this node cannot store the change, or if
/// no node has stored it.
public struct ChangeConfirmations: Sendable {
    private typealias Statuses = [NodeID: StateChange.Status]

    /// The timeout for other nodes, and for a failing disk, whose writes are retried.
    private static let peerTimeout = Duration.seconds(4)
    /// The timeout for a disk that is merely slow.
    private static let diskTimeout = Duration.seconds(20)

    let loop: NodeLoop
    let resources: NodeResources
    let peerQueries: PeerQuestions

    /// Confirms the keys, tokens and credential hosts as this node has them. Their digest is read again for
    /// each query, because other changes may extend the table meanwhile.
    public func ofKeys() async throws -> [UnconfirmedNode] {
        try await wait { await loop.readState { .keys(digest: $0.membership.keys.table.digest) } }
    }

    /// Confirms that a job, which was in the given state, has been cancelled or resumed.
    public func of(_ request: UserRequest, _ job: JobView) async throws -> [UnconfirmedNode] {
        let run = job.header.state.run.number + (request == .resume ? 1 : 0)
        return try await wait { .job(id: "\(job.id)", run: run, hasEnded: request == .cancel) }
    }

    /// Confirms that a job has been deleted.
    public func ofDeletion(_ job: JobView) async throws -> [UnconfirmedNode] {
        let run = job.header.deleted.state.run.number
        return try await wait { .job(id: "\(job.id)", run: run, hasEnded: true) }
    }

    /// Confirms the change of a name that led to this record.
    func of(_ record: NameRecord) async throws -> [UnconfirmedNode] {
        try await wait { .name(record: Data(WireNames.encode(record))) }
    }

    /// Makes sure that this node's journal no longer lists a removed member.
    func ofRemoval(_ member: NodeID) async throws {
        try await peerQueries.blocking {
            do { try resources.journal.removePeer(member.bytes) } catch {
                throw ChangeNotStored("\(error)")
            }
        }
    }

    private func wait(for change: @escaping @Sendable () async -> StateChange) async throws
        -> [UnconfirmedNode]
    {
        let start = resources.clock.now
        let local = resources.localID
        let (members, asked) = await loop.readState { node in
            let members = node.membership.expectedMembers.filter {
                $1 != .left && !node.membership.keys.table.isDenied($0.id)
            }
            // A node that is not connected cannot answer, so it is reported without a wait.
            let present = members.filter(\.status.isPresent).map(\.record.id)
            return (members, [local] + present.filter(node.membership.isConnected(to:)))
        }
        let (news, sink) = AsyncStream<Statuses>.makeStream()
        let queries = asked.map { node in
            Task { try await follow(change, on: node) { sink.yield([node: $0]) } }
        }
        defer { for query in queries { query.cancel() } }
        for timeout in [Self.peerTimeout, Self.diskTimeout] {
            resources.clock.after(timeout) { sink.yield([:]) }
        }
        var latest = Statuses()
        for await statuses in news {
            latest.merge(statuses) { $1 }
            let elapsed = resources.clock.now - start
            let hasConfirmed = { (node: NodeID) in [.stored, .known].contains(latest[node]) }
            if hasConfirmed(local), latest.values.contains(.stored) {
                guard asked.allSatisfy(hasConfirmed) || elapsed >= Self.peerTimeout else { continue }
                return members.compactMap { Self.report($0, $1, latest[$0.id]) }.sorted {
                    $0.message < $1.message
                }
            }
            guard elapsed >= Self.peerTimeout else { continue }
            for node in asked where node == local || hasConfirmed(local) {
                if case .failed(let reason) = latest[node] {
                    throw ChangeNotStored("node \(node): \(reason)")
                }
            }
            guard elapsed >= Self.diskTimeout else { continue }
            throw ChangeNotStored(
                resources.journal.failure(since: start)?.description
                    ?? "no node confirmed in time that it has stored the change; check the logs of the nodes")
        }
        throw CancellationError()
    }

    /// Reports how far a change has come on a node, until it is stored there. The node holds its answer back
    /// while it waits for the change. It is asked again if that takes long, or if it has release 0.7.0.
    private func follow(
        _ change: () async -> StateChange, on node: NodeID, report: (StateChange.Status) -> Void
    ) async throws {
        var pause = 0.005
        while true {
            let question = PeerQuestion.stored(try PeerJSON.encode(await change()))
            // A node that does not answer is finally reported.
            let status: StateChange.Status = (try? await peerQueries.ask(question, of: [node])) ?? .pending
            report(status)
            if status == .stored { return }
            try await resources.clock.sleep(for: .seconds(pause))
            pause = min(2 * pause, 0.2)
        }
    }

    private static func report(_ member: AliveRecord, _ standing: MemberStatus, _ status: StateChange.Status?)
        -> UnconfirmedNode?
    {
        let problem: String
        switch status {
        case .stored, .known: return nil
        case .failed(let reason): problem = "has not stored this change: \(reason)"
        case .pending, nil:
            problem =
                (standing.isPresent
                    ? "has not confirmed this change" : "is down and does not know this change yet")
                + "; it will receive the change once it reaches an up-to-date node"
        }
        let name = member.claim.name.isEmpty ? nil : member.claim.name
        return UnconfirmedNode(
            node: "\(member.id)", name: name, message: "node \(name ?? "\(member.id)") \(problem)")
    }
}
