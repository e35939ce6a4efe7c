import Simulator

extension RunOptions {
    /// Parses the `arbutus simulate` command that a failed simulation prints, so that tests can replay it.
    init(command: String) throws {
        var (seed, choices) = (UInt64(0), SimulationArguments())
        let words = command.split(separator: " ").map(String.init)
        for (name, value) in zip(words, words.dropFirst()) {
            switch name {
            case "--seed": seed = UInt64(value) ?? 0
            case "--nodes": choices.nodes = Int(value)
            case "--minutes": choices.minutes = Double(value)
            case "--schedule": choices.schedule = value
            case "--join": choices.join = Double(value)
            case "--without": choices.without = value
            case "--extra": choices.extra = value.filter { $0 != "'" }
            case "--network": choices.network = value
            default: break
            }
        }
        self = try choices.options(seed: seed)
    }
}
