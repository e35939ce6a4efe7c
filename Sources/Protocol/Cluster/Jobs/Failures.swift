// What to do with a task that did not work out. An input that cannot be reached is waited for; any other
// error is tried on other nodes, and when three of them (or all that live) agree, and with them those that
// hold the inputs on their own disks, the task is poison and the job ends partial (Stealing.md, Failures).

/// Why a task gave no result.
public enum FailureKind: Hashable, Sendable {
    /// Unreachable, 429, 5xx, the owner of the file is gone.
    case input(reason: JobReason)
    /// Any other error, a crash of its child process included.
    case error(reason: JobReason)

    /// Of either kind.
    public var reason: JobReason {
        switch self {
        case .input(let reason), .error(let reason): reason
        }
    }
}

/// An attempt at a task that failed.
public struct FailedAttempt: Hashable, Sendable {
    /// Counts the failures of a coordinator, from 1.
    public let number: Int
    public let task: TaskID
    public let node: NodeID
    public let reason: JobReason

    /// The attempt of `node` at `task`.
    public init(number: Int, task: TaskID, node: NodeID, reason: JobReason) {
        (self.number, self.task, self.node, self.reason) = (number, task, node, reason)
    }
}

/// 1, 2, 4 … 60 s between attempts, for 15 minutes in all.
public struct BackOff: Equatable, Sendable {
    static let shortest = Span.seconds(1)
    static let longest = Span.seconds(60)
    /// How long an input is waited for.
    public static let timeout = Span.seconds(15 * 60)

    private var began: Instant
    private var pause = BackOff.shortest
    /// When to try again.
    public private(set) var until: Instant

    /// The first failure.
    init(now: Instant) {
        began = now
        until = now + Self.shortest
    }

    /// Another failure. False: the patience is over. A repetition of the same failure changes nothing.
    mutating func failedAgain(now: Instant) -> Bool {
        guard now >= until else { return true }
        pause = min(pause * 2, Self.longest)
        until = now + pause
        return now - began < Self.timeout
    }

    /// Our own stall is no time spent waiting.
    mutating func stalled(_ length: Span) {
        began = began + length
        until = until + length
    }
}

/// The failed attempts at the tasks of one run, at the coordinator. Two are equal when they decide alike:
/// attempts are kept for people only.
public struct Failures: Equatable, Sendable {
    static let enough = 3
    static let crashesBeforeIsolation = 2
    /// Bytes of a reason: two of them fit into a job's note.
    static let reasonLimit = 480
    /// Failed attempts that are remembered for people.
    static let attemptLimit = 64

    /// What follows from a failure.
    public enum Outcome: Equatable, Sendable {
        /// Try it on another node.
        case elsewhere
        /// Wait for the input.
        case wait
        /// Give it up.
        case poison
    }

    private struct Trouble: Equatable, Sendable {
        var nodes: [NodeID] = []
        var crashes: [NodeID: Set<UInt64>] = [:]
        var waiting: BackOff?
        var reason = JobReason.none
    }

    private var troubles: [TaskID: Trouble] = [:]
    private var avoided: [NodeID: TaskSet] = [:]
    /// Tasks given up.
    public private(set) var poison = TaskSet()
    /// Tasks whose input is waited for.
    public private(set) var waiting = TaskSet()
    /// Tasks whose input is tried again: nobody knows yet whether it is back.
    public private(set) var retried = TaskSet()
    /// The latest attempts that failed, whatever came of their tasks.
    public private(set) var attempts: [FailedAttempt] = []

    init() {}

    public static func == (one: Failures, other: Failures) -> Bool {
        one.troubles == other.troubles && one.avoided == other.avoided && one.poison == other.poison
            && one.waiting == other.waiting && one.retried == other.retried
    }

    /// Tasks about which something is remembered.
    public var count: Int { troubles.count }

    /// Tasks that `node` has tried in vain.
    func avoided(by node: NodeID) -> TaskSet { avoided[node] ?? TaskSet() }

    /// True: run it in a child process, its process died with it twice.
    public func needsIsolation(_ task: TaskID) -> Bool {
        let crashes = troubles[task]?.crashes.values.reduce(0) { $0 + $1.count } ?? 0
        return crashes >= Self.crashesBeforeIsolation
    }

    /// Why a poison task was given up, or why its input is waited for.
    public func reason(_ task: TaskID) -> JobReason { troubles[task]?.reason ?? .none }

    /// How many of a plan's tasks were given up, and why. A file that cannot be read is told once, though
    /// each task fails at another place of it.
    func note(ofTasks count: Int) -> JobReason {
        var seen: Set<[String]> = []
        let reasons = poison.tasks.map { reason($0) }.filter { !$0.isEmpty && seen.insert($0.cause).inserted }
        let others = reasons.count - 3
        let rest = others > 0 ? ["and \(others) other \(others == 1 ? "reason" : "reasons")"] : []
        let why = (reasons.prefix(3).map(\.text) + rest).joined(separator: "; ")
        return JobReason(
            "\(poison.count) of \(count) tasks failed" + (why.isEmpty ? "" : ": " + why), code: .tasksFailed,
            tally: JobReason.Tally(poison.count, of: count))
    }

    /// When an input is tried again.
    public var nextDeadline: Instant? { waiting.tasks.compactMap { troubles[$0]?.waiting?.until }.min() }

    /// `node` reports a failure. `live` are the nodes that may still try it, `holders` those of them with
    /// inputs of the job on their disks: what others may not read, these can.
    mutating func failed(
        _ task: TaskID, on node: NodeID, _ kind: FailureKind, live: [NodeID], holders: [NodeID] = [],
        now: Instant
    ) -> Outcome {
        var trouble = troubles[task] ?? Trouble()
        defer { troubles[task] = trouble }
        retried.remove(task)
        note(task, node, kind)
        switch kind {
        case .input(let reason):
            trouble.reason = reason.cut(toBytes: Self.reasonLimit)
            let goesOn = trouble.waiting?.failedAgain(now: now) ?? true
            trouble.waiting = trouble.waiting ?? BackOff(now: now)
            waiting.insert(task)
            guard goesOn else {
                give(up: task)
                return .poison
            }
            return .wait
        case .error(let reason):
            trouble.reason = reason.cut(toBytes: Self.reasonLimit)
            let isNews = trouble.nodes.count < Self.enough || holders.contains(node)
            if isNews, !trouble.nodes.contains(node) { trouble.nodes.append(node) }
            avoided[node, default: TaskSet()].insert(task)
            guard isHopeless(trouble, live, holders) else { return .elsewhere }
            give(up: task)
            return .poison
        }
    }

    private mutating func note(_ task: TaskID, _ node: NodeID, _ kind: FailureKind) {
        let last = attempts.last?.number ?? 0
        attempts.append(
            FailedAttempt(
                number: last + 1, task: task, node: node, reason: kind.reason.cut(toBytes: Self.reasonLimit)))
        if attempts.count > Self.attemptLimit { attempts.removeFirst() }
    }

    /// A process died while it ran the task; told apart by the start id, so that a doubled message counts
    /// once.
    mutating func crashed(_ task: TaskID, on node: NodeID, start: UInt64) {
        troubles[task, default: Trouble()].crashes[node, default: []].insert(start)
    }

    /// A blob did not match its digest there: recompute it elsewhere.
    mutating func avoid(_ task: TaskID, on node: NodeID) { avoided[node, default: TaskSet()].insert(task) }

    /// Its result came after all. If it waited for its input, the other inputs may be back, too.
    mutating func succeeded(_ task: TaskID) {
        guard let trouble = troubles[task] else { return }
        if trouble.waiting != nil { retried = TaskSet() }
        for node in trouble.nodes { avoided[node]?.remove(task) }
        troubles[task] = nil
        waiting.remove(task)
        poison.remove(task)
    }

    /// Tasks whose input is tried again now, and tasks that nobody alive is left to try.
    mutating func advance(live: [NodeID], holders: [NodeID] = [], now: Instant) -> (
        retry: TaskSet, poisoned: TaskSet
    ) {
        var (retry, poisoned) = (TaskSet(), TaskSet())
        for task in waiting.tasks {
            guard let wait = troubles[task]?.waiting, wait.until <= now else { continue }
            waiting.remove(task)
            retry.insert(task)
        }
        retried.formUnion(retry)
        for (task, trouble) in troubles.sorted(by: { $0.key < $1.key }) {
            guard !poison.contains(task), !trouble.nodes.isEmpty, isHopeless(trouble, live, holders) else {
                continue
            }
            give(up: task)
            poisoned.insert(task)
        }
        return (retry, poisoned)
    }

    /// Our own stall is no time spent waiting.
    mutating func stalled(_ length: Span) {
        for task in waiting.tasks { troubles[task]?.waiting?.stalled(length) }
    }

    private func isHopeless(_ trouble: Trouble, _ live: [NodeID], _ holders: [NodeID]) -> Bool {
        let haveSeveral = trouble.nodes.count >= Self.enough && holders.allSatisfy(trouble.nodes.contains)
        return haveSeveral || (!live.isEmpty && live.allSatisfy(trouble.nodes.contains))
    }

    private mutating func give(up task: TaskID) {
        poison.insert(task)
        waiting.remove(task)
        retried.remove(task)
    }
}

extension Failures {
    /// Where its tables contradict each other; nil: nowhere.
    var flaw: String? {
        if !poison.intersection(waiting.union(retried)).isEmpty {
            return "a task was given up and is waited for"
        }
        for (task, trouble) in troubles {
            if trouble.nodes.contains(where: { avoided[$0]?.contains(task) != true }) {
                return "task \(task) failed on a node that does not avoid it"
            }
        }
        return waiting.tasks.allSatisfy { troubles[$0]?.waiting != nil } ? nil : "a task waits without an end"
    }
}
