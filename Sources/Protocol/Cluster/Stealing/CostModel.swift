/// Converts the plan's predicted task costs into seconds, using an exponential moving average of measured
/// tasks. Recent tasks weigh most, because neighbours in the plan are similar (Stealing.md).
public struct CostModel: Equatable, Sendable {
    /// The weight that earlier measurements keep with each new one.
    static let decayFactor = 0.9

    private var seconds: Double
    private var cost: Double
    /// How many tasks were measured.
    public private(set) var measured = 0

    /// Starts with a guess of the seconds per unit of cost.
    public init(secondsPerCost guess: Double = 1) {
        seconds = guess
        cost = 1
    }

    /// Seconds that a unit of predicted cost takes on one slot.
    public var secondsPerCost: Double { seconds / cost }

    /// How long `cost` units will take on one slot.
    public func time(for cost: Double) -> Span {
        .seconds(min(max(0, cost * secondsPerCost), 1e9))
    }

    /// A task of `predicted` units took `took`. The first measurement replaces the guess.
    public mutating func learn(predicted: Double, took: Span) {
        guard predicted > 0, predicted.isFinite, took > .zero else { return }
        if measured == 0 {
            seconds = 0
            cost = 0
        }
        seconds = seconds * Self.decayFactor + took.seconds
        cost = cost * Self.decayFactor + predicted
        measured += 1
    }

    /// Uses another node's rate until there is a local measurement.
    public mutating func adopt(secondsPerCost rate: Double) {
        guard measured == 0, rate.isFinite, rate > 0 else { return }
        seconds = rate
        cost = 1
    }
}
