@testable import Cluster

/// Runs the `Permits` of several nodes against one archive, with seeded delays, losses and faults.
struct PermitWorld {
    /// One process of a node.
    private struct Process {
        let id: NodeID
        var permits: Permits
        var inbox: [(at: Instant, message: PermitMessage, sender: NodeID)] = []
        /// The time at which the process learns of the latest change of the members.
        var learnsAt = Instant.zero
        var pause: Range<Instant>?
        var waiting: [UInt64: Instant] = [:]
        /// The time at which the archive finishes each running request.
        var running: [UInt64: Instant] = [:]
        var lostLastMessage = false
    }

    private static let host = HostID(name: "archive.example")
    private static let tick = Span.milliseconds(25)
    /// The number of threads with which each process reads.
    private static let threads = 3

    private let limit: Int
    private var chance: SeededGenerator
    private var now = Instant.zero
    private var processes: [Process] = []
    /// The nodes that count as present, with the time at which each silent one is declared dead.
    private var members: [NodeID: Instant] = [:]
    /// The times at which the archive finishes the requests of processes that have ended.
    private var orphans: [Instant] = []
    private var lastTicket: UInt64 = 0

    private(set) var mostAtOnce = 0
    private(set) var longestWait = Span.zero
    private(set) var cutOffCount = 0

    init(seed: UInt64, nodes: Int, limit: Int) {
        self.limit = limit
        chance = SeededGenerator(seed: seed)
        for _ in 0..<nodes { start(NodeID(short: chance.next())) }
    }

    /// Whether no request waits and no timer is set.
    var isAtRest: Bool { processes.allSatisfy { $0.waiting.isEmpty && $0.permits.nextDeadline == .never } }

    /// - Parameter isBusy: whether the threads send new requests.
    mutating func run(for span: Span, isBusy: Bool = true) {
        let end = now + span
        while now < end {
            now = now + Self.tick
            for (id, _) in members.filter({ $0.value <= now }).sorted(by: { $0.key < $1.key }) {
                members[id] = nil
                announceMembers()
            }
            for at in processes.indices { step(at, isBusy: isBusy) }
        }
    }

    /// Adds, kills, restarts or pauses a node. Half of these faults change the arbiter.
    mutating func injectFault() {
        let hitsArbiter = chance.chance(0.5)
        let lowest = processes.indices.min { processes[$0].id < processes[$1].id } ?? 0
        let at = hitsArbiter ? lowest : chance.below(processes.count)
        let id = processes[at].id
        let kind = chance.below(4)
        guard kind > 0, processes.count > 2, processes[at].pause == nil else {
            return start(NodeID(short: hitsArbiter ? processes[lowest].id.short / 2 : chance.next()))
        }
        // The archive goes on with the requests of a silent process for a moment.
        let cutOff = now + .seconds(1)
        processes[at].running = processes[at].running.mapValues { min($0, cutOff) }
        if kind == 1 {
            processes[at].pause = now..<now + chance.span(from: .seconds(1), to: .seconds(12))
            members[id] = now + .seconds(6)
        } else {
            orphans += processes.remove(at: at).running.values
            members[id] = now + chance.span(from: .zero, to: .seconds(2))
            if kind == 2 { start(id) }
        }
    }

    private mutating func start(_ id: NodeID) {
        let permits = Permits(me: id, start: StartID(bits: chance.next()), expectsPeers: true)
        processes.append(Process(id: id, permits: permits))
        members[id] = .never
        announceMembers()
    }

    private mutating func announceMembers() {
        for at in processes.indices {
            let time = now + chance.span(from: .zero, to: .milliseconds(800))
            processes[at].learnsAt = min(processes[at].learnsAt, time)
        }
    }

    private mutating func step(_ at: Int, isBusy: Bool) {
        let now = now
        if let pause = processes[at].pause {
            guard now >= pause.upperBound else { return }
            processes[at].pause = nil
            processes[at].permits.resumed(after: now - pause.lowerBound, now: now)
            if members.updateValue(.never, forKey: processes[at].id) == nil { announceMembers() }
        }
        let arrived = processes[at].inbox.filter { $0.at <= now }
        processes[at].inbox.removeAll { $0.at <= now }
        for (_, message, sender) in arrived {
            perform(processes[at].permits.received(message, from: sender, now: now), at)
        }
        if processes[at].learnsAt <= now {
            processes[at].learnsAt = .never
            let arbiter = members.keys.min() ?? processes[at].id
            let view = PermitView(arbiter: arbiter, limits: [Self.host: limit], hasPeers: members.count > 1)
            perform(processes[at].permits.viewChanged(view, now: now), at)
        }
        for ticket in processes[at].running.filter({ $0.value <= now }).keys.sorted() {
            processes[at].running[ticket] = nil
            perform(processes[at].permits.handle(.ended(ticket: ticket), now: now), at)
        }
        if isBusy, processes[at].waiting.count + processes[at].running.count < Self.threads {
            lastTicket += 1
            processes[at].waiting[lastTicket] = now
            perform(processes[at].permits.handle(.requested(ticket: lastTicket, Self.host), now: now), at)
        }
        if processes[at].permits.nextDeadline <= now { perform(processes[at].permits.advance(now: now), at) }
    }

    private mutating func perform(_ actions: [PermitAction], _ at: Int) {
        for action in actions {
            switch action {
            case .send(let message, let peer): send(message, from: at, to: peer)
            case .start(let ticket): startRequest(ticket, at)
            case .cutOff: cutOffCount += 1
            case .limitsChanged: break
            }
        }
    }

    /// Loses, repeats and reorders messages. A process never loses two in a row, as when a link is redialled.
    private mutating func send(_ message: PermitMessage, from sender: Int, to peer: NodeID) {
        guard let target = processes.firstIndex(where: { $0.id == peer }) else { return }
        let isLost = !processes[sender].lostLastMessage && chance.chance(0.03)
        processes[sender].lostLastMessage = isLost
        for _ in 0..<(isLost ? 0 : chance.chance(0.03) ? 2 : 1) {
            let arrival = now + chance.span(from: .zero, to: .milliseconds(60))
            processes[target].inbox.append((arrival, message, processes[sender].id))
        }
    }

    /// Starts a request at the archive. A few last longer than any timeout of the protocol.
    private mutating func startRequest(_ ticket: UInt64, _ at: Int) {
        guard let since = processes[at].waiting.removeValue(forKey: ticket) else {
            preconditionFailure("request \(ticket) starts, but does not wait")
        }
        longestWait = max(longestWait, now - since)
        let duration =
            chance.chance(0.02) ? .seconds(7) : chance.span(from: Self.tick, to: .milliseconds(600))
        processes[at].running[ticket] = now + duration
        let ends = orphans + processes.flatMap(\.running.values)
        mostAtOnce = max(mostAtOnce, ends.count { $0 > now })
    }
}
