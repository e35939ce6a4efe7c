import Cluster

// Parses the options of `arbutus simulate`, and prints them again as a command that reproduces a run. Options
// that the command omits are drawn from the seed.

/// One fault or job that is left out of a run: a schedule's name, "job" or "extra", and its position there.
public struct Omission: Hashable, Comparable, Sendable, CustomStringConvertible {
    public let source: String
    public let position: Int

    public init(_ source: String, _ position: Int) {
        self.source = source
        self.position = position
    }

    public static func < (a: Omission, b: Omission) -> Bool {
        (a.source, a.position) < (b.source, b.position)
    }

    /// `source:position`, as the command line has it.
    public var description: String { "\(source):\(position)" }
}

/// An invalid option. The message names the option and its valid values.
public struct SimulationArgumentError: Error, CustomStringConvertible {
    public let description: String

    public init(_ description: String) { self.description = description }
}

/// The command-line options of a simulation. A nil value is drawn from the seed.
public struct SimulationArguments: Equatable, Sendable {
    public var nodes: Int?
    /// Comma-separated names of fault schedules, or "none".
    public var schedule: String?
    /// Virtual minutes of faults.
    public var minutes: Double?
    /// Virtual seconds within which the nodes start.
    public var join: Double?
    /// Comma-separated faults to omit, each as `source:position` or `source:first-last`.
    public var without: String?
    /// Additional faults in the format of `Fault.text`, separated by semicolons.
    public var extra: String?
    /// Comma-separated latency and jitter in ms, and lost, duplicated, reordered and replayed fractions.
    public var network: String?

    public init() {}

    /// Validates the options and draws the missing ones from the seed.
    public func options(seed: UInt64) throws(SimulationArgumentError) -> RunOptions {
        var options = RunOptions.mixed(seed: seed)
        if let nodes {
            guard (1...5000).contains(nodes) else {
                throw SimulationArgumentError("--nodes \(nodes) is not from 1 to 5000")
            }
            options.nodes = nodes
        }
        if let schedule { options.kinds = try SimulationArguments.kinds(schedule) }
        if let minutes {
            guard minutes > 0, minutes <= 10_000 else {
                throw SimulationArgumentError("--minutes is not from 0 to 10000")
            }
            options.faultSpan = .milliseconds(Int((minutes * 60_000).rounded()))
        }
        if let join {
            guard join >= 0, join <= 3600 else {
                throw SimulationArgumentError("--join is not from 0 to 3600")
            }
            options.joinSpan = .milliseconds(Int((join * 1000).rounded()))
        }
        if let without { options.without = try SimulationArguments.omissions(without) }
        if let extra { options.extra = try SimulationArguments.faults(extra, nodes: options.nodes) }
        if let network { options.network = try SimulationArguments.conditions(network) }
        return options
    }

    private static func kinds(_ text: String) throws(SimulationArgumentError) -> [ScheduleKind] {
        var kinds: [ScheduleKind] = []
        for item in text.split(separator: ",") where text != "none" {
            guard let kind = ScheduleKind(rawValue: String(item)) else {
                let known = ScheduleKind.allCases.map(\.rawValue).joined(separator: ", ")
                throw SimulationArgumentError("no schedule is named \(item); there are none, \(known)")
            }
            kinds.append(kind)
        }
        return kinds
    }

    private static func omissions(_ text: String) throws(SimulationArgumentError) -> Set<Omission> {
        var omissions: Set<Omission> = []
        for item in text.split(separator: ",") {
            let parts = item.split(separator: ":")
            let ends = parts.count == 2 ? parts[1].split(separator: "-").map { Int($0) } : []
            guard let first = ends.first ?? nil, let last = ends.last ?? nil, ends.count <= 2,
                (0...100_000).contains(first), (first...100_000).contains(max(first, last))
            else {
                throw SimulationArgumentError("--without \(item) is not name:position or name:first-last")
            }
            for position in first...max(first, last) {
                omissions.insert(Omission(String(parts[0]), position))
            }
        }
        return omissions
    }

    private static func faults(_ text: String, nodes: Int) throws(SimulationArgumentError) -> [ScheduledFault]
    {
        var faults: [ScheduledFault] = []
        for item in text.split(separator: ";") {
            guard let fault = ScheduledFault(text: String(item)) else {
                throw SimulationArgumentError(
                    "--extra \(item) is not a moment in ms and a fault, as 13000/crash/0 is")
            }
            guard fault.fault.highestMachine < nodes else {
                throw SimulationArgumentError(
                    "--extra \(item) names a machine beyond the \(nodes) of this run")
            }
            faults.append(fault)
        }
        return faults
    }

    private static func conditions(_ text: String) throws(SimulationArgumentError) -> NetworkConditions {
        let numbers = text.split(separator: ",").compactMap { Double($0) }
        guard numbers.count == 6, numbers.allSatisfy({ $0 >= 0 && $0 <= 60_000 }),
            numbers[2...].allSatisfy({ $0 <= 1 })
        else {
            throw SimulationArgumentError(
                "--network \(text) is not latency,jitter,loss,duplicates,reordered,replayed")
        }
        var conditions = NetworkConditions()
        conditions.latency = .seconds(numbers[0] / 1000)
        conditions.jitter = .seconds(numbers[1] / 1000)
        conditions.loss = numbers[2]
        conditions.duplicates = numbers[3]
        conditions.reordered = numbers[4]
        conditions.replayed = numbers[5]
        return conditions
    }
}

extension RunOptions {
    /// The command that repeats the run.
    public var command: String {
        var arguments = ["arbutus simulate", "--seed \(seed)", "--nodes \(nodes)"]
        arguments.append("--minutes \(faultSpan.seconds / 60)")
        arguments.append(
            "--schedule \(kinds.isEmpty ? "none" : kinds.map(\.rawValue).joined(separator: ","))")
        arguments.append("--join \(joinSpan.seconds)")
        if !without.isEmpty { arguments.append("--without \(RunOptions.text(without))") }
        if !extra.isEmpty { arguments.append("--extra '\(extra.map(\.text).joined(separator: ";"))'") }
        if network != NetworkConditions() {
            let fractions = [network.loss, network.duplicates, network.reordered, network.replayed]
            let spans = [network.latency, network.jitter].map { "\($0.seconds * 1000)" }
            arguments.append("--network \((spans + fractions.map { "\($0)" }).joined(separator: ","))")
        }
        return arguments.joined(separator: " ")
    }

    /// Formats omissions, merging consecutive positions into ranges.
    private static func text(_ omissions: Set<Omission>) -> String {
        var spans: [(source: String, first: Int, last: Int)] = []
        for omission in omissions.sorted() {
            if let end = spans.last, end.source == omission.source, end.last + 1 == omission.position {
                spans[spans.count - 1].last = omission.position
            } else {
                spans.append((omission.source, omission.position, omission.position))
            }
        }
        return spans.map { span in
            span.first == span.last
                ? "\(span.source):\(span.first)" : "\(span.source):\(span.first)-\(span.last)"
        }.joined(separator: ",")
    }
}
