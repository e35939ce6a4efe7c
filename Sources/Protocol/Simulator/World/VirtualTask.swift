import Cluster

/// A task of a simulated job, with its actual cost and the planner's estimate.
public struct VirtualTask: Equatable, Sendable {
    /// The actual duration on a reference core (speed 1).
    public var seconds: Double
    /// The planner's estimate of `seconds`.
    public var predicted: Double
    /// Source bytes that it reads.
    public var inputBytes: Int
    /// Bytes of its blob.
    public var resultBytes: Int

    public init(
        seconds: Double, predicted: Double? = nil, inputBytes: Int = 1 << 20, resultBytes: Int = 1 << 18
    ) {
        self.seconds = seconds
        self.predicted = predicted ?? seconds
        self.inputBytes = inputBytes
        self.resultBytes = resultBytes
    }
}

/// A statistical model of task costs: a lognormal spread, patches of costly tasks, and prediction errors
/// (Simulation.md, Figures and goals).
///
/// Only the patches correlate the costs of neighbouring tasks. They represent clouds, many overlapping scenes
/// or many small files.
public struct TaskCosts: Equatable, Sendable {
    /// Mean seconds of a task, patches included, on one core of speed 1.
    public var meanSeconds = 1.2
    /// Standard deviation of the logarithm; 0: all tasks alike.
    public var sigma = 0.8
    /// The fraction of the tasks that are in costly patches.
    public var costlyShare = 0.1
    /// The factor by which tasks in a patch cost more.
    public var costlyFactor = 20.0
    /// The approximate number of tasks in a patch.
    public var patchTasks = 16
    /// Standard deviation of the logarithm of predicted to real, as a fraction: 0.4 is "40 % wrong".
    public var predictionError = 0.4
    /// A task predicted to take over this many times the mean is planned as four tasks, since only the plan
    /// splits tasks (Stealing.md). Zero disables this.
    public var splitAbove = 0.0
    /// The input bytes of a 1024² task: two uint16 bands deflated to half, block borders and a mask.
    public var inputBytes = 10_000_000
    /// The bytes of a task's blob, which mainly holds float32 blocks and an 8-bit plane.
    public var resultBytes = 4_500_000

    public init() {}

    /// Returns a model in which all tasks cost the same and are predicted exactly.
    public static func equal(seconds: Double) -> TaskCosts {
        var costs = TaskCosts()
        costs.meanSeconds = seconds
        costs.sigma = 0
        costs.costlyShare = 0
        costs.predictionError = 0
        return costs
    }

    /// Generates `count` tasks in plan order with a mean of `meanSeconds`, or more if some are split.
    public func tasks(_ count: Int, seed: UInt64) -> [VirtualTask] {
        var chance = SeededGenerator(seed: seed ^ 0x636F_7374)
        let costly = patches(count, &chance)
        var seconds = (0..<count).map { index in
            TaskCosts.exponential(sigma * TaskCosts.normal(&chance)) * (costly[index] ? costlyFactor : 1)
        }
        let scale = meanSeconds * Double(count) / seconds.reduce(0, +)
        seconds = seconds.map { $0 * scale }
        var tasks: [VirtualTask] = []
        for real in seconds {
            let predicted = real * TaskCosts.exponential(predictionError * TaskCosts.normal(&chance))
            let parts = splitAbove > 0 && predicted > splitAbove * meanSeconds ? 4 : 1
            let share = 1 / Double(parts)
            for _ in 0..<parts {
                tasks.append(
                    VirtualTask(
                        seconds: real * share, predicted: predicted * share,
                        inputBytes: inputBytes / parts, resultBytes: resultBytes / parts))
            }
        }
        return tasks
    }

    /// Contiguous runs that do not overlap and hold `costlyShare` of all tasks.
    private func patches(_ count: Int, _ chance: inout SeededGenerator) -> [Bool] {
        var costly = [Bool](repeating: false, count: count)
        var left = Int((Double(count) * costlyShare).rounded())
        while left > 0 {
            let length = min(left, max(1, patchTasks / 2 + chance.below(max(1, patchTasks))))
            let at = chance.below(max(1, count - length + 1))
            for index in at..<min(count, at + length) where !costly[index] && left > 0 {
                costly[index] = true
                left -= 1
            }
        }
        return costly
    }

    /// A standard normal number by Marsaglia's polar method, with our own logarithm: the same bits
    /// everywhere.
    private static func normal(_ chance: inout SeededGenerator) -> Double {
        while true {
            let (u, v) = (2 * chance.unit() - 1, 2 * chance.unit() - 1)
            let square = u * u + v * v
            guard square > 0, square < 1 else { continue }
            return u * (-2 * VirtualNetwork.log(square) / square).squareRoot()
        }
    }

    /// Computes e^x by halving and a series, which gives the same bits on every platform.
    static func exponential(_ x: Double) -> Double {
        let limited = min(max(x, -50), 50)
        let halvings = 8
        let small = limited / 256
        var term = 1.0
        var sum = 1.0
        for k in 1..<10 {
            term *= small / Double(k)
            sum += term
        }
        for _ in 0..<halvings { sum *= sum }
        return sum
    }
}
