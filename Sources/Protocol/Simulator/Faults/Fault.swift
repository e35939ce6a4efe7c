public import Cluster

/// A failure or an operator action that the simulator injects. Machines are identified by their index.
public enum Fault: Equatable, Sendable {
    case network(NetworkConditions)
    /// The host goes down without closing its connections.
    case crash(Int)
    /// The process dies, its host stays up.
    case kill(Int)
    /// The machine's process dies after a number of further effects (sends, writes), even within a step.
    case killAfterEffects(Int, Int)
    /// The host boots if it is down, and a process starts if none runs.
    case start(Int)
    case farewell(Int, Farewell)
    /// The process is paused for this time while its clock keeps running.
    case stall(Int, Span)
    /// Assigns each machine to an isolated group. Group -1 reaches all, and an empty list heals the network.
    case partition([Int])
    /// A mute machine cannot send, and a deaf one cannot receive.
    case oneWay(Int, mute: Bool, deaf: Bool)
    case block(Int, udp: Bool, tcp: Bool)
    case topology(TopologyFault)
    /// A copy of the machine, with the same disk and node key, starts in addition to it.
    case clone(Int)
    /// The machine's disk starts in another machine, with another address.
    case move(Int)
    /// The machine starts again with a new key.
    case newKey(Int)
    case takeSnapshot(Int)
    /// The process restarts with the disk restored from its snapshot.
    case rollBack(Int)
    case diskFull(Int, Bool)
    /// A folder of the machine has this fault from now on. Nil ends it.
    case diskFault(Int, DiskFolder, DiskFault?)
    /// The clock gains or loses this fraction of each second. It may be set only at the start of a run.
    case drift(Int, Double)
    case keys(Int, KeyRequest)
    /// Machine `by` bans the node of another machine and puts a new cluster key into use.
    case deny(Int, by: Int, KeyID)
    /// An authenticated but hostile member sends absurd messages to this machine.
    case hostile(Int, seed: UInt64)
    /// A hostile member sends job messages with invalid sizes, terms, runs and task sets.
    case hostileJobs(Int, seed: UInt64)
    /// Hundreds of unknown nodes connect, and forged membership records arrive.
    case flood(Int, seed: UInt64)
    /// The whole machine sleeps: nothing arrives, but its clock keeps running.
    case suspend(Int, Span)
    /// The clock jumps ahead by this time when the next process starts.
    case clock(Int, Span)
    /// Tasks take longer by this factor.
    case slow(Int, Double)
    /// CPU contention slows the process by this factor, and 1 ends it. It needs `StepCosts` to have an
    /// effect.
    case starve(Int, Double)
    /// The machine starts again with another engine: other libraries, or another processor.
    case engine(Int, Int)
    /// The machine uses this protocol version. Versions more than one apart cannot communicate.
    case release(Int, Int)
    /// Messages of a kind are dropped or duplicated from now on. Nil ends the fault.
    case messageFault(MessageKind, MessageFault?)
    case taskFault(job: Int, task: Int, TaskFault)
    /// The process with this role in the job dies, or with `crash` its host. It restarts after `back`.
    case killRole(job: Int, JobRole, crash: Bool, back: Span)
    /// Two hosts that store the result chosen by `pick` crash, `gap` apart. Each restarts after `back`.
    case crashReplicaNodes(job: Int, pick: UInt64, gap: Span, back: Span)
    /// The nodes that store the job's outputs, or those of the sheet or partition chosen by `pick`, are
    /// killed. Each restarts after `back` with an empty cache, and the other nodes lose their caches too.
    case hideResult(job: Int, pick: UInt64, back: Span)
    /// A user asks this machine to cancel or resume the run that it knows.
    case ask(job: Int, Int, UserRequest)
    /// A user sends that request shortly after the job's next assembly begins.
    case askDuringAssembly(job: Int, Int, UserRequest, after: Span)
    /// The client submits the same job to this machine too.
    case submitAgain(job: Int, Int)
    /// A user deletes the job at this machine, whether it runs or not.
    case delete(job: Int, Int)
    /// An operator drains the node; when it has left, an empty machine may take its place.
    case drain(Int, isReplaced: Bool)
    /// The operator cancels the drain.
    case undrain(Int)
    /// The machine is gone with its disk, and an empty one takes its address.
    case replace(Int)
    /// An operator tells machine `by` to remove this machine's node, if `by` considers it dead.
    case remove(Int, by: Int)
    /// All running machines are off for this many days.
    case days(Int)
    /// This machine finds its replica of the job's outputs damaged.
    case damage(job: Int, Int)
    /// A replica of the job or of one of its parts, chosen by `pick`, is damaged, and its node is not told.
    case hiddenDamage(job: Int, pick: UInt64)
}

/// A fault and its moment, counted from the start of the run.
public struct ScheduledFault: Equatable, Sendable {
    public let at: Span
    public let fault: Fault

    public init(at: Span, _ fault: Fault) {
        self.at = at
        self.fault = fault
    }
}
