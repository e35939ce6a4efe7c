/// The idle node's side of work stealing. It asks the coordinator, which names the best busy node (victim),
/// and then asks that victim. Without a coordinator it asks a random worker, so stealing never waits for a
/// takeover (Stealing.md, How an idle node finds work).
public struct Thief: Equatable, Sendable {
    /// After this time a random worker is asked, since the coordinator may be dead.
    static let answerTime = Span.seconds(1)
    /// A later grant is void. This is shorter than `Claims.lifetime`, so an accepted grant is claimed in
    /// time.
    static let voidAfter = Span.seconds(2)
    /// The pause after a victim's first refusal. It doubles with each further one, up to `longRest`.
    static let shortRest = Span.milliseconds(5)
    static let longRest = Span.milliseconds(500)
    /// The long pause is divided among the jobs that are polled in turn, up to this many.
    static let maxRound = 25
    static let openLimit = 16

    /// An action for the node to perform.
    public enum Action: Equatable, Sendable {
        /// Ask this node for work of this job: the coordinator, or a worker as a victim.
        case ask(JobID, NodeID, request: UInt64, asVictim: Bool)
    }

    /// A job that may have work for us.
    public struct Target: Equatable, Sendable {
        public let job: JobID
        /// The job's coordinator, unless it is dead.
        public let coordinator: NodeID?
        /// The other nodes that can work on the job, sorted.
        public let workers: [NodeID]
        let owner: String

        public init(job: JobID, coordinator: NodeID?, workers: [NodeID], owner: String = "") {
            self.job = job
            self.owner = owner
            self.coordinator = coordinator
            self.workers = workers
        }
    }

    enum State: Equatable, Sendable {
        /// Every slot is busy, or nothing is known to be worth asking.
        case working
        /// A request is pending.
        case asking(JobID, NodeID, request: UInt64, until: Instant)
        /// No work was available, so the node pauses.
        case resting(until: Instant)
    }

    private struct OpenRequest: Equatable, Sendable {
        let at: Instant
        let asVictim: Bool
    }

    private(set) var state = State.working
    private var requests: UInt64 = 0
    /// The requests for work whose grants would still be accepted, with their times.
    private var openRequests: [UInt64: OpenRequest] = [:]
    private var refusals = 0
    /// The number of jobs that are polled in turn.
    private var round = 1
    /// For each owner, the job that was last asked for work, and the number of that request.
    private var lastJobs: [String: JobID] = [:]
    private var turns: [String: UInt64] = [:]
    /// The coordinator that did not answer the last request.
    private(set) var silent: NodeID?
    /// The injected protocol bug, for tests only.
    var fault: DeliberateFault?
    private(set) var tally = WorkTally()
    /// Since when the node has been idle while a job was running.
    private(set) var idleSince: Instant?

    public init() {}

    /// The number of requests for work whose grants would still be accepted.
    var openCount: Int { openRequests.count }

    /// The time at which `advance` must next be called.
    public var nextDeadline: Instant? {
        switch state {
        case .working: nil
        case .asking(_, _, _, let until), .resting(let until): until
        }
    }

    /// Asks for work when a slot is free and nothing is queued, unless a request is pending or the node is
    /// pausing after a refusal.
    mutating func becameIdle(
        _ targets: [Target], now: Instant, using generator: inout some RandomNumberGenerator
    ) -> [Action] {
        guard !fault.isInjected.idleNeverAsks else { return [] }
        idleSince = targets.isEmpty ? nil : idleSince ?? now
        switch state {
        case .asking(_, let node, _, let until):
            guard until <= now else { return [] }
            silent = node
        case .resting(let until):
            guard until <= now else { return [] }
        case .working: break
        }
        round = max(1, min(targets.count, Self.maxRound))
        // Owners and their jobs take turns. If a coordinator is gone or silent, a random worker is asked.
        let priorities = targets.map { target in
            (turns[target.owner] ?? 0, lastJobs[target.owner].map { target.job > $0 } == false ? 1 : 0)
        }
        for (target, _) in zip(targets, priorities).sorted(by: { $0.1 < $1.1 }) {
            lastJobs[target.owner] = target.job
            turns[target.owner] = requests + 1
            if let coordinator = target.coordinator, coordinator != silent {
                return ask(target.job, coordinator, asVictim: false, now)
            }
            silent = nil
            if let worker = target.workers.randomElement(using: &generator) {
                return ask(target.job, worker, asVictim: true, now)
            }
        }
        state = targets.isEmpty ? .working : .resting(until: now + Self.longRest)
        return []
    }

    /// Pauses, because no job is worth asking at the moment.
    mutating func rest(now: Instant) { state = .resting(until: now + Self.longRest) }

    /// Voids the open requests after a pause of this process, in which their grants may have gone to others.
    mutating func voidRequests() { openRequests = [:] }

    /// Every slot is busy again.
    mutating func becameBusy() {
        state = .working
        refusals = 0
        idleSince = nil
    }

    /// The coordinator names the best victim.
    mutating func pointed(at victim: NodeID, request: UInt64, now: Instant) -> [Action] {
        guard case .asking(let job, _, request, _) = state else { return [] }
        openRequests[request] = nil
        return ask(job, victim, asVictim: true, now)
    }

    /// Handles a grant, and returns whether it is the first answer to a request of the last two seconds.
    mutating func granted(_ request: UInt64, now: Instant) -> Bool {
        guard let openRequest = openRequests.removeValue(forKey: request),
            now - openRequest.at <= Self.voidAfter || fault.isInjected.lateGrantAccepted
        else { return false }
        silent = nil
        tally.granted(after: now - (idleSince ?? openRequest.at), byVictim: openRequest.asVictim)
        idleSince = nil
        refusals = 0
        if case .asking(_, _, request, _) = state { state = .working }
        return true
    }

    /// Handles a refusal. The pause is short after a victim's, and long after a coordinator's.
    ///
    /// - Parameter isUnhurried: whether the job gets a whole long pause, instead of sharing it with other
    ///   jobs.
    mutating func refused(_ request: UInt64, byVictim: Bool, isUnhurried: Bool = false, now: Instant) {
        openRequests[request] = nil
        guard case .asking(_, _, request, _) = state else { return }
        silent = nil
        // The next job may have work, so a whole round of jobs gets one long rest.
        let longest = isUnhurried ? Self.longRest : Self.longRest * (1 / Double(round))
        let rest = byVictim ? min(longest, Self.shortRest * (1 << min(refusals, 7))) : longest
        refusals += byVictim ? 1 : 0
        state = .resting(until: now + rest)
    }

    private mutating func ask(_ job: JobID, _ node: NodeID, asVictim: Bool, _ now: Instant) -> [Action] {
        requests += 1
        if !fault.isInjected.lateGrantAccepted {
            openRequests = openRequests.filter { now - $0.value.at <= Self.voidAfter }
        }
        if openRequests.count >= Self.openLimit, let oldest = openRequests.keys.min() {
            openRequests[oldest] = nil
        }
        openRequests[requests] = OpenRequest(at: now, asVictim: asVictim)
        state = .asking(job, node, request: requests, until: now + Self.answerTime)
        return [.ask(job, node, request: requests, asVictim: asVictim)]
    }
}
