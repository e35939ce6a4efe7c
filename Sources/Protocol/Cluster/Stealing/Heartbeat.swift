// This file defines the messages of work stealing, in which an idle node (thief) takes tasks from a busy one
// (victim). They may be lost, duplicated, late or reordered: each heartbeat lists all of a node's claimed
// tasks, so it repairs any earlier loss (Stealing.md, Claims).

/// A running task and its progress.
public struct RunningTask: Hashable, Sendable {
    public let task: TaskID
    /// Any counter that grows with progress, such as rows or bytes. Only change matters.
    public let progress: UInt32
    /// Whether this is a deliberate duplicate of a task that runs elsewhere.
    public let isCopy: Bool

    public init(task: TaskID, progress: UInt32, isCopy: Bool) {
        self.task = task
        self.progress = progress
        self.isCopy = isCopy
    }
}

/// Tasks that a victim recently gave to a thief. The thief has them unless the message was lost.
public struct Transfer: Hashable, Sendable {
    /// The number of the thief's request.
    public let request: UInt64
    public let thief: NodeID
    /// The tasks that were given away.
    public let tasks: TaskSet

    public init(request: UInt64, thief: NodeID, tasks: TaskSet) {
        self.request = request
        self.thief = thief
        self.tasks = tasks
    }
}

/// A node's claimed tasks of a job. It is sent periodically, and at once when tasks change hands.
public struct Heartbeat: Hashable, Sendable {
    /// The sender's start id.
    public var start: UInt64
    /// Grows with each heartbeat of the process, so that older heartbeats can be dropped.
    public var sequence: UInt64
    /// The claimed tasks that are unfinished, or whose results the coordinator has not confirmed.
    public var claimedTasks: TaskSet
    /// The claimed tasks that are running.
    public var running: [RunningTask]
    /// The tasks that the node gave away within the last two seconds.
    public var recentTransfers: [Transfer]
    /// Results that the coordinator has not confirmed, at most `resultLimit`.
    public var unconfirmed: [TaskResult]
    /// The change counter of the node's stored blobs (`StoredBlobs.sequence`).
    public var holdSequence: UInt64
    /// Measured seconds per unit of predicted cost; 0 before the first measurement.
    public var secondsPerCost: Double
    /// Whether the node's link is saturated, so that it gives no tasks away.
    public var isSaturated: Bool
    /// Says why none of its tasks makes progress, and is empty otherwise.
    public var wait = JobReason.none

    /// The maximum number of unconfirmed results in one heartbeat.
    public static let resultLimit = 500
    /// The maximum number of transfers in one heartbeat.
    public static let transferLimit = 64
    /// The maximum number of running tasks in one heartbeat.
    public static let runningLimit = 1024

    public init(
        start: UInt64, sequence: UInt64, claimedTasks: TaskSet, running: [RunningTask] = [],
        recentTransfers: [Transfer] = [],
        unconfirmed: [TaskResult] = [], holdSequence: UInt64 = 0, secondsPerCost: Double = 0,
        isSaturated: Bool = false
    ) {
        self.start = start
        self.sequence = sequence
        self.claimedTasks = claimedTasks
        self.running = running
        self.recentTransfers = recentTransfers
        self.unconfirmed = unconfirmed
        self.holdSequence = holdSequence
        self.secondsPerCost = secondsPerCost
        self.isSaturated = isSaturated
    }

    /// The reason, if any, why a peer's heartbeat about a plan of `count` tasks is refused (S11).
    public func flaw(count: Int) -> String? {
        if claimedTasks.upper > count { return "owns task \(claimedTasks.upper - 1) of \(count)" }
        if running.count > Self.runningLimit { return "runs \(running.count) tasks" }
        if running.contains(where: { !claimedTasks.contains($0.task) }) {
            return "runs a task that it does not own"
        }
        if recentTransfers.count > Self.transferLimit
            || recentTransfers.contains(where: { $0.tasks.upper > count })
        {
            return "gave away tasks that it cannot give away"
        }
        if unconfirmed.count > Self.resultLimit { return "\(unconfirmed.count) results in one heartbeat" }
        if unconfirmed.contains(where: { $0.task.index < 0 || $0.task.index >= count }) {
            return "no such task"
        }
        return secondsPerCost.isFinite && secondsPerCost >= 0 ? nil : "impossible speed"
    }
}

/// The coordinator's answer to a heartbeat.
public struct HeartbeatReply: Hashable, Sendable {
    /// The sequence of the heartbeat that is answered.
    public var sequence: UInt64
    /// Listed tasks that are done or given up: forget them, stop them if they run.
    public var over: TaskSet
    /// Listed tasks that another node keeps: drop those that have not started.
    public var elsewhere: TaskSet
    /// Whether the coordinator needs a full list of the node's blobs.
    public var wantsHoldings: Bool

    public init(sequence: UInt64, over: TaskSet, elsewhere: TaskSet, wantsHoldings: Bool) {
        self.sequence = sequence
        self.over = over
        self.elsewhere = elsewhere
        self.wantsHoldings = wantsHoldings
    }

    /// Whether the worker would do nothing about it.
    var isEmpty: Bool { over.isEmpty && elsewhere.isEmpty && !wantsHoldings }
}

/// Tasks that go to a node, from the coordinator or from a victim.
public struct Grant: Hashable, Sendable {
    /// The plan that the tasks belong to.
    public var plan: Digest
    /// The number of the thief's request, or nil for an unrequested offer.
    public var request: UInt64?
    public var tasks: TaskSet
    /// Whether the tasks duplicate ones that run elsewhere. Such copies start at once or not at all.
    public var areCopies: Bool
    /// The tasks that have to run in a child process.
    public var isolated: TaskSet
    /// The granter's seconds per unit of cost, for a node that has not measured any; 0: unknown.
    public var secondsPerCost: Double

    public init(
        plan: Digest, request: UInt64?, tasks: TaskSet, areCopies: Bool = false,
        isolated: TaskSet = TaskSet(), secondsPerCost: Double = 0
    ) {
        self.plan = plan
        self.request = request
        self.tasks = tasks
        self.areCopies = areCopies
        self.isolated = isolated
        self.secondsPerCost = secondsPerCost
    }
}

/// A thief's request for work, to the coordinator or to a victim.
public struct AskForWork: Hashable, Sendable {
    /// The request's number, which is unique within the thief's process.
    public var request: UInt64
    /// The thief's start id.
    public var start: UInt64
    /// The number of tasks that the thief could start now.
    public var idleSlots: Int
    /// The maximum memory for one task on the thief, in bytes.
    public var memory: Int
    /// The thief's measured seconds per unit of cost, or 0 before the first measurement.
    public var secondsPerCost: Double
    /// Whether the thief has the job's inputs, so that only results need a transfer.
    public var holdsInputs: Bool
    /// The measured bandwidth of one transfer to the thief, or 0 if unknown.
    public var bytesPerSecond: Double

    public init(
        request: UInt64, start: UInt64, idleSlots: Int, memory: Int = .max, secondsPerCost: Double = 0,
        holdsInputs: Bool = false, bytesPerSecond: Double = 0
    ) {
        self.request = request
        self.start = start
        self.idleSlots = idleSlots
        self.memory = memory
        self.secondsPerCost = secondsPerCost
        self.holdsInputs = holdsInputs
        self.bytesPerSecond = bytesPerSecond
    }
}
