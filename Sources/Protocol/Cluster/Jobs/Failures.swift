// This file decides how failed tasks are retried. An unreachable input is retried with backoff; any other
// error is retried on other nodes. Once three nodes (or all live ones) have failed, including the providers
// of the inputs, the task is given up as poison and the job ends partial (Stealing.md, Failures).

/// Why a task gave no result.
public enum FailureKind: Hashable, Sendable {
    /// An input is unavailable: its server is unreachable or answers 429 or 5xx, or its provider node is
    /// gone.
    case input(reason: JobReason)
    /// Any other error, a crash of its child process included.
    case error(reason: JobReason)

    /// The reason for the failure.
    public var reason: JobReason {
        switch self {
        case .input(let reason), .error(let reason): reason
        }
    }
}

/// The failed attempts at the tasks of one run, at the coordinator. Equality ignores the pending events.
public struct Failures: Equatable, Sendable {
    /// A task is given up after it has failed on this many nodes, which rarely share a fault of their own.
    static let nodesBeforeGivingUp = 3
    /// One crash may be chance, and a child process costs time.
    static let crashesBeforeIsolation = 2
    /// The maximum bytes of a reason, chosen so that two fit into a job's note.
    static let reasonLimit = 480

    /// What happens to a task after a failure.
    public enum Outcome: Equatable, Sendable {
        /// The task is retried on another node.
        case elsewhere
        /// The task waits for its input.
        case wait
        /// The task is given up.
        case poison
    }

    private struct History: Equatable, Sendable {
        var nodes: [NodeID] = []
        var crashes: [NodeID: Set<UInt64>] = [:]
        var waiting: Backoff?
        var reason = JobReason.none
    }

    private var histories: [TaskID: History] = [:]
    private var avoided: [NodeID: TaskSet] = [:]
    /// The tasks that were given up.
    public private(set) var poison = TaskSet()
    /// The tasks that wait for an unavailable input.
    public private(set) var waiting = TaskSet()
    /// The tasks that are being retried to find out whether their input is available again.
    public private(set) var retried = TaskSet()
    private var events: [TaskEvent] = []

    init() {}

    public static func == (one: Failures, other: Failures) -> Bool {
        one.histories == other.histories && one.avoided == other.avoided && one.poison == other.poison
            && one.waiting == other.waiting && one.retried == other.retried
    }

    /// Returns what has happened since the last call.
    mutating func takeEvents() -> [TaskEvent] { exchange(&events, with: []) }

    /// The number of tasks with a failure history.
    public var count: Int { histories.count }

    /// Returns the tasks that have failed on `node`.
    func avoided(by node: NodeID) -> TaskSet { avoided[node] ?? TaskSet() }

    /// Returns whether a task must run in a child process, because it crashed a node twice. The caller may
    /// add `assumed` crashes.
    public func needsIsolation(_ task: TaskID, assumed: Int = 0) -> Bool {
        let crashes = histories[task]?.crashes.values.reduce(0) { $0 + $1.count } ?? 0
        return crashes + assumed >= Self.crashesBeforeIsolation
    }

    /// Why a poison task was given up, or why its input is waited for.
    public func reason(_ task: TaskID) -> JobReason { histories[task]?.reason ?? .none }

    /// Summarises how many tasks were given up, and why. An unreadable file is mentioned once, although each
    /// task fails at a different offset in it.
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

    /// The time of the next retry of an unavailable input.
    public var nextDeadline: Instant? { waiting.tasks.compactMap { histories[$0]?.waiting?.due }.min() }

    /// Records a failure on `node`. `live` are the nodes that may still try the task. `providers` are those
    /// among them that provide inputs, and so may be able to read what others cannot.
    mutating func failed(
        _ task: TaskID, on node: NodeID, _ kind: FailureKind, live: [NodeID], providers: [NodeID] = [],
        now: Instant
    ) -> Outcome {
        var history = histories[task] ?? History()
        defer { histories[task] = history }
        retried.remove(task)
        history.reason = kind.reason.cut(toBytes: Self.reasonLimit)
        events.append(.failed(task, on: node, history.reason))
        switch kind {
        case .input:
            let keepsWaiting = history.waiting?.failedAgain(now: now) ?? true
            history.waiting = history.waiting ?? Backoff(failedAt: now)
            let isNewWait = !waiting.contains(task)
            waiting.insert(task)
            guard keepsWaiting else {
                giveUp(task, history.reason)
                return .poison
            }
            if isNewWait { events.append(.waits(task, history.reason)) }
            return .wait
        case .error:
            let shouldRecordNode = history.nodes.count < Self.nodesBeforeGivingUp || providers.contains(node)
            if shouldRecordNode, !history.nodes.contains(node) { history.nodes.append(node) }
            avoided[node, default: TaskSet()].insert(task)
            guard isHopeless(history, live, providers) else { return .elsewhere }
            giveUp(task, history.reason)
            return .poison
        }
    }

    /// Records that a process died while it ran the task. `start` identifies the process, so that a
    /// duplicated message counts once.
    mutating func crashed(_ task: TaskID, on node: NodeID, start: UInt64) {
        histories[task, default: History()].crashes[node, default: []].insert(start)
    }

    /// Keeps a task away from `node`, where its blob did not match its digest.
    mutating func avoid(_ task: TaskID, on node: NodeID) { avoided[node, default: TaskSet()].insert(task) }

    /// Records that a task succeeded after all. If it waited for its input, other inputs may be back too.
    mutating func succeeded(_ task: TaskID) {
        guard let history = histories[task] else { return }
        var recovered = TaskSet([task])
        if history.waiting != nil { recovered.formUnion(exchange(&retried, with: TaskSet())) }
        events.append(.recovered(recovered))
        for node in history.nodes { avoided[node]?.remove(task) }
        histories[task] = nil
        waiting.remove(task)
        poison.remove(task)
    }

    /// Returns the tasks that are due for a retry, and those that no live node is left to try.
    mutating func advance(live: [NodeID], providers: [NodeID] = [], now: Instant) -> (
        retry: TaskSet, poisoned: TaskSet
    ) {
        var retry = TaskSet()
        var poisoned = TaskSet()
        for task in waiting.tasks {
            guard let wait = histories[task]?.waiting, wait.due <= now else { continue }
            waiting.remove(task)
            retry.insert(task)
        }
        retried.formUnion(retry)
        if !retry.isEmpty { events.append(.retried(retry)) }
        for (task, history) in histories.sorted(by: { $0.key < $1.key }) {
            guard !poison.contains(task), !history.nodes.isEmpty, isHopeless(history, live, providers) else {
                continue
            }
            giveUp(task, history.reason)
            poisoned.insert(task)
        }
        return (retry, poisoned)
    }

    /// Whether any task has a history of failures.
    var hasHistories: Bool { !histories.isEmpty }

    private func isHopeless(_ history: History, _ live: [NodeID], _ providers: [NodeID]) -> Bool {
        let haveEnoughFailed =
            history.nodes.count >= Self.nodesBeforeGivingUp && providers.allSatisfy(history.nodes.contains)
        return haveEnoughFailed || (!live.isEmpty && live.allSatisfy(history.nodes.contains))
    }

    private mutating func giveUp(_ task: TaskID, _ reason: JobReason) {
        events.append(.givenUp(task, reason))
        poison.insert(task)
        waiting.remove(task)
        retried.remove(task)
    }
}

extension Failures {
    /// Describes an internal inconsistency, if any.
    var flaw: String? {
        if !poison.intersection(waiting.union(retried)).isEmpty {
            return "a task was given up and is waited for"
        }
        for (task, history) in histories {
            if history.nodes.contains(where: { avoided[$0]?.contains(task) != true }) {
                return "task \(task) failed on a node that does not avoid it"
            }
        }
        return waiting.tasks.allSatisfy { histories[$0]?.waiting != nil }
            ? nil : "a waiting task has no deadline"
    }
}
