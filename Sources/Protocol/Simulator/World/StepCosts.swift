public import Cluster

// In most runs a step takes no time. Where `StepCosts` are given, each process handles one input after the
// other, as a real node's protocol thread does, and all machines share the cores: what comes faster than it
// is handled waits.

/// What the protocol costs the processors under the virtual machines.
public struct StepCosts: Equatable, Sendable {
    /// Cores that all machines share, as processes on one host do.
    public var cores = 2.0
    /// To open, read and decide about one input.
    public var input = Span.seconds(0.0002)
    /// To carry out one effect: most are messages to write and seal.
    public var effect = Span.seconds(0.0001)
    /// To look at what is due.
    public var timer = Span.seconds(0.00005)

    public init() {}
}

/// One process's turns at the processor.
struct Turn {
    /// Inputs that wait, as `NodeLoop` takes them: all at once, and the timer after them; the last is next.
    var batch: [Input] = []
    /// The timer had its turn after the last batch.
    var isTimed = false
    /// An input is being handled, until `until`.
    var isBusy = false
    var until: Int64 = 0
    /// Everything takes so many times longer than usual: others use the processor.
    var hunger = 1.0
}
