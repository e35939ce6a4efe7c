public import API
package import Cluster

/// Turns the changes of members and coordinators that a node observes into the events of the cluster page.
public struct ClusterTimeline: Sendable {
    /// The properties of a member whose changes are events.
    package struct MemberState: Sendable {
        let status: MemberStatus
        let start: StartID
        let isDraining: Bool
        let hasShutDown: Bool

        package init(
            status: MemberStatus, start: StartID, isDraining: Bool = false, hasShutDown: Bool = false
        ) {
            self.status = status
            self.start = start
            self.isDraining = isDraining
            self.hasShutDown = hasShutDown
        }
    }

    private typealias Kind = ClusterHistory.Event.Kind

    package static let maxEvents = 500

    /// The latest events, oldest first.
    public private(set) var events: [ClusterHistory.Event] = []
    /// Members that appear before this node has tried its seeds were in the cluster already.
    package var hasTriedSeeds = false
    private var members: [NodeID: (name: String, state: MemberState)] = [:]

    package init() {}

    /// Records the present state of a member, and adds an event if it has changed.
    package mutating func note(
        _ id: NodeID, name: String, _ new: MemberState, isLocal: Bool = false, at time: Double
    ) {
        let old = members.updateValue((name, new), forKey: id)?.state
        let first: Kind = isLocal ? .started : hasTriedSeeds ? .joined : .found
        var kinds = [old.map { Self.change(from: $0, to: new) } ?? (new.status == .alive ? first : nil)]
        if new.status == .alive {
            // A drain that continues is repeated after any other event, which would otherwise hide it.
            if new.isDraining, old?.isDraining != true || kinds != [nil] { kinds.append(.draining) }
            if !new.isDraining, old?.isDraining == true, kinds == [nil] { kinds.append(.drainCancelled) }
        }
        for case let kind? in kinds {
            add(kind, id, "\(self.name(of: id)) \(Self.verbPhrase(kind)).", at: time)
        }
    }

    /// Records that a job has a new coordinator. The sheets and partitions of a job are left out.
    package mutating func noteTakeover(of header: JobHeader, from old: NodeID, at time: Double) {
        guard header.origin == nil else { return }
        let job = header.title.isEmpty ? "job \(header.id)" : "the job \"\(header.title)\""
        let text = "\(name(of: header.term.node)) \(Self.verbPhrase(.takeover)) \(job) from \(name(of: old))."
        add(.takeover, header.term.node, job: header.id, text, at: time)
    }

    private static func change(from old: MemberState, to new: MemberState) -> Kind? {
        guard old.status != new.status else {
            if new.status == .dead { return new.hasShutDown && !old.hasShutDown ? .shutDown : nil }
            return new.status == .alive && old.start != new.start ? .restarted : nil
        }
        return switch new.status {
        case .alive where old.status == .suspect: old.start == new.start ? .recovered : .restarted
        case .alive: .returned
        case .suspect: .suspected
        case .dead: new.hasShutDown ? .shutDown : .died
        case .left: .left
        }
    }

    private static func verbPhrase(_ kind: Kind) -> String {
        switch kind {
        case .started: "started"
        case .found: "was found in the cluster"
        case .joined: "joined the cluster"
        case .restarted: "restarted"
        case .returned: "returned to the cluster"
        case .suspected: "stopped answering and is suspected to have failed"
        case .recovered: "answers again"
        case .died: "was declared dead"
        case .shutDown: "was shut down"
        case .left: "left the cluster"
        case .draining: "is being drained: it hands its work and results to other nodes"
        case .drainCancelled: "takes work again, because its drain was cancelled"
        case .takeover: "took over"
        }
    }

    private func name(of id: NodeID) -> String {
        members[id].flatMap { $0.name.isEmpty ? nil : $0.name } ?? "\(id)"
    }

    private mutating func add(
        _ kind: Kind, _ node: NodeID, job: JobID? = nil, _ text: String, at time: Double
    ) {
        let number = (events.last?.number ?? 0) + 1
        events.append(
            .init(
                number: number, time: time, kind: kind, node: "\(node)", job: job.map { "\($0)" }, text: text)
        )
        if events.count > Self.maxEvents { events.removeFirst() }
    }
}
