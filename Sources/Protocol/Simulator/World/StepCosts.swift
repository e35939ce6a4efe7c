public import Cluster

/// The simulated CPU cost of protocol steps, which otherwise take no time. With these costs, each process
/// handles one input at a time, like a real node's protocol thread, and further inputs queue up.
public struct StepCosts: Equatable, Sendable {
    /// Cores that all machines share, as processes on one host do.
    public var cores = 2.0
    /// The time to decrypt, decode and handle one input.
    public var input = Span.seconds(0.0002)
    /// The time to perform one effect, usually encoding and encrypting a message.
    public var effect = Span.seconds(0.0001)
    /// The time to handle a timer event.
    public var timer = Span.seconds(0.00005)

    public init() {}
}

/// The CPU scheduling state of one simulated process.
struct Turn {
    /// The current batch of inputs, in reverse order. As in `NodeLoop`, the timer runs after each batch.
    var batch: [Input] = []
    /// Whether the timer has run since the last batch.
    var isTimed = false
    /// Whether the process is handling an input, which lasts until `until`.
    var isBusy = false
    var until: Int64 = 0
    /// The factor by which CPU contention slows the process.
    var slowdown = 1.0
}
