public import Cluster

/// One thing that goes wrong, or that an operator does, at one moment. Machines are named by their index.
public enum Fault: Equatable, Sendable {
    case network(NetworkConditions)
    /// The host falls silent.
    case crash(Int)
    /// The process dies, its host stays up.
    case kill(Int)
    /// The process dies when so many more effects were carried out: between any two of them.
    case killAfterEffects(Int, Int)
    /// The host boots if it is down, and a process starts if none runs.
    case start(Int)
    case farewell(Int, Farewell)
    /// The process does not run for so long; its clock goes on.
    case stall(Int, Span)
    /// Machines of different groups do not hear each other; -1 hears and is heard by all. Empty heals.
    case partition([Int])
    case oneWay(Int, mute: Bool, deaf: Bool)
    case block(Int, udp: Bool, tcp: Bool)
    /// A copy of the machine, disk and key, starts beside it.
    case clone(Int)
    /// The machine's disk starts in another machine, with another address.
    case move(Int)
    /// The machine starts again with a new key.
    case newKey(Int)
    case takeImage(Int)
    /// The process dies, the disk goes back to the image, a process starts.
    case rollBack(Int)
    case diskFull(Int, Bool)
    /// Ahead or behind by so much for every second; only at the start of a run.
    case drift(Int, Double)
    case keys(Int, KeyRequest)
    /// `by` denies the node of another machine and brings a new key into use.
    case deny(Int, by: Int, KeyID)
    /// An authenticated but hostile member sends absurd messages to this machine.
    case hostile(Int, seed: UInt64)
    /// The same about jobs: absurd sizes, terms, runs and sets of tasks.
    case hostileJobs(Int, seed: UInt64)
    /// Strangers shake hands by the hundred, and records come that their subjects never signed.
    case flood(Int, seed: UInt64)
    /// The whole machine sleeps: nothing arrives, its clock goes on.
    case suspend(Int, Span)
    /// The next process on the machine finds its clock so far ahead.
    case clock(Int, Span)
    /// Tasks take so many times as long.
    case slow(Int, Double)
    /// Whatever the process does takes so many times as long, because others use the processor; 1 ends it.
    /// Only where steps take time (`StepCosts`).
    case starve(Int, Double)
    /// The machine starts again with another engine: other libraries, or another processor.
    case engine(Int, Int)
    /// The machine speaks this version of the protocol; versions that are not neighbours do not talk.
    case release(Int, Int)
    /// Messages of a kind are lost or doubled from now on; nil: no longer.
    case spoil(MessageKind, Spoiling?)
    case trouble(job: Int, task: Int, TaskTrouble)
    /// Whoever bears this part for the job now: its process dies, or with `crash` its host. It comes back.
    case endBearer(job: Int, Bearer, crash: Bool, back: Span)
    /// Two machines that hold one of the job's results fall silent, one `gap` after the other.
    case endHolders(job: Int, pick: UInt64, gap: Span, back: Span)
    /// A user asks this machine to cancel or resume the run that it knows.
    case ask(job: Int, Int, UserRequest)
    /// The same at the moment when the outputs of the job are next laid out, and a little later.
    case ambush(job: Int, Int, UserRequest, after: Span)
    /// The client hands the same job to this machine too.
    case submitAgain(job: Int, Int)
    /// A user deletes the job at this machine, whether it runs or not.
    case delete(job: Int, Int)
    /// An operator drains the node; when it has left, an empty machine may take its place.
    case drain(Int, isReplaced: Bool)
    /// The operator calls that off.
    case undrain(Int)
    /// The machine is gone with its disk, and an empty one takes its address.
    case replace(Int)
    /// An operator removes the node of this machine at that of `by`, if it is dead there.
    case remove(Int, by: Int)
    /// All running machines are off for so many days.
    case days(Int)
    /// This machine finds its copy of the job's outputs damaged.
    case damage(job: Int, Int)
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
