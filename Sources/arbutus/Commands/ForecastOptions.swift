import ArgumentParser
import Basics
import Cluster
import Engine
import Foundation
import Simulator

/// The options with which `arbutus simulate` forecasts how long a job would take on given nodes.
struct ForecastOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Mean duration of a task in seconds, at relative speed 1 (see --speeds). Set the number of "
                + "tasks with --tasks.",
            valueName: "s"))
    var taskSeconds: Double?

    @Option(
        help: ArgumentHelp(
            "Relative speeds of the nodes' cores, separated by commas: 1,1,0.5. A shorter list repeats.",
            valueName: "list"))
    var speeds: String?

    @Option(
        help: ArgumentHelp(
            "Bandwidth of each node in both directions, such as 1Gb/s (default: unlimited).",
            valueName: "rate"))
    var link: String?

    @Option(help: ArgumentHelp("Number of worker cores on each node.", valueName: "n"))
    var cores = 2

    @Option(
        help: ArgumentHelp(
            "Index of the node that stores the scenes, counted from 0 (default: all nodes read them at "
                + "no cost).",
            valueName: "n"))
    var scenesAt: Int?

    @Option(help: ArgumentHelp("Megabytes that a task reads.", valueName: "MB"))
    var inputMB = 10.0

    @Option(help: ArgumentHelp("Megabytes that a task writes.", valueName: "MB"))
    var resultMB = 4.5

    @Option(
        help: ArgumentHelp(
            "Split the mosaic into this many sheets, with the tasks divided evenly among them.",
            valueName: "n"))
    var sheets: Int?

    @Option(
        help: ArgumentHelp(
            "Number of mosaics in a time series, with the tasks divided evenly among them.", valueName: "n"))
    var periods = 1

    @Flag(help: "Forecast a zonal statistics job, whose table is written by a single node.")
    var table = false

    @Option(
        help: ArgumentHelp(
            "Duration of planning in seconds, at relative speed 1 (see --speeds). It is divided evenly "
                + "among the sheets.", valueName: "s"))
    var planSeconds = 0.1

    @Option(
        help: ArgumentHelp(
            "Spread of task durations: the standard deviation of their logarithm.", valueName: "sigma")
    )
    var spread = 0.8

    @Option(
        name: [.customLong("costly"), .customLong("dear")],
        help: ArgumentHelp(
            "Fraction of the tasks that take 20 times as long; these tasks occur in groups.",
            valueName: "share")
    )
    var costly = 0.0

    @Option(
        help: ArgumentHelp(
            "Relative error of the predicted task costs, such as 0.4 for 40 %.", valueName: "share"))
    var error = 0.4

    /// Whether a forecast is asked for, not a run with faults.
    var isRequested: Bool { taskSeconds != nil || speeds != nil || link != nil }

    /// Configures the simulation for a forecast: an established cluster, and one job soon after the start.
    func apply(to options: inout Simulation.Options, tasks: Int) throws {
        guard (1...1_000_000).contains(tasks) else {
            throw RequestError("a forecast needs the number of tasks: --tasks N, from 1 to 1000000")
        }
        options.speeds = try speedList()
        if let scenesAt, !(0..<options.nodes).contains(scenesAt) {
            throw RequestError("invalid value \(scenesAt) for --scenes-at: use 0 to \(options.nodes - 1)")
        }
        guard (1...1024).contains(cores) else {
            throw RequestError("invalid value \(cores) for --cores: use 1 to 1024")
        }
        options.cores = cores
        options.slots = link == nil ? cores : cores + 1
        options.link = try link.map(Self.capacity)
        options.warm = true
        options.dataCosts = DataCosts()
        options.joinSpan = .milliseconds(5)
        options.network.latency = Span(nanoseconds: 100_000)
        options.network.jitter = Span(nanoseconds: 50_000)
        options.configuration.link = LinkMeasure(roundTrip: .milliseconds(1), bytesPerSecond: 0)
        options.checks = options.nodes <= 64
        let all = try costs().tasks(tasks, seed: options.seed)
        guard (1...min(tasks, ChildOrigin.maxCount)).contains(sheets ?? 1) else {
            throw RequestError(
                "invalid value \(sheets ?? 1) for --sheets: use 1 to \(min(tasks, ChildOrigin.maxCount))")
        }
        // The overview of a mosaic in sheets is one more task.
        var job = Workload(
            at: .seconds(3), machine: 0, tasks: Array(all.prefix(sheets == nil ? 0 : 1)) + all,
            inputsAt: link == nil ? nil : scenesAt)
        job.sheets = sheets ?? 0
        guard (1...tasks).contains(periods) else {
            throw RequestError("invalid value \(periods) for --periods: use 1 to the number of tasks")
        }
        if sheets == nil, !table {
            job.periods = OutputPartition.rangeCount(
                of: periods, bytes: all.reduce(0) { $0 + $1.resultBytes })
        }
        job.planningSeconds = try Self.checked(planSeconds, "--plan-seconds", 0...86_400)
        options.jobs = [job]
    }

    /// Returns the command line that repeats this forecast, with every option spelled out.
    func command(_ options: Simulation.Options, tasks: Int, schedule: String?, extra: String?) -> String {
        var arguments = ["arbutus simulate --seed \(options.seed) --nodes \(options.nodes) --tasks \(tasks)"]
        arguments.append("--task-seconds \(taskSeconds ?? 1.2) --speeds \(speeds ?? "1") --cores \(cores)")
        arguments.append("--spread \(spread) --costly \(costly) --error \(error)")
        arguments.append("--plan-seconds \(planSeconds) --result-mb \(resultMB)")
        if let link { arguments.append("--link \(link) --input-mb \(inputMB)") }
        if table || periods > 1 { arguments.append(table ? "--table" : "--periods \(periods)") }
        if let extra { arguments.append("--extra '\(extra)'") }
        if let schedule { arguments.append("--schedule \(schedule)") }
        if let sheets { arguments.append("--sheets \(sheets)") }
        if let scenesAt { arguments.append("--scenes-at \(scenesAt)") }
        return arguments.joined(separator: " ")
    }

    /// Returns the seconds that the slowest node would need alone, an upper bound for the job.
    func slowestNodeSeconds(_ options: Simulation.Options) -> Double {
        let work = options.jobs.flatMap(\.tasks).reduce(0) { $0 + $1.seconds }
        let slowest = options.speeds.min() ?? 1
        let bytes = options.jobs.flatMap(\.tasks).reduce(0) { $0 + $1.inputBytes + 2 * $1.resultBytes }
        // Handling a gigabyte takes a few seconds.
        return (work + planSeconds + Double(bytes) * 5e-9) / slowest + Double(bytes)
            / (options.link?.up ?? .infinity)
    }

    private func costs() throws -> TaskCosts {
        var costs = TaskCosts()
        costs.meanSeconds = try Self.checked(taskSeconds ?? 1.2, "--task-seconds", 0.001...86_400)
        costs.sigma = try Self.checked(spread, "--spread", 0...3)
        costs.costlyShare = try Self.checked(costly, "--costly", 0...1)
        costs.predictionError = try Self.checked(error, "--error", 0...3)
        costs.inputBytes = Int(try Self.checked(inputMB, "--input-mb", 0...100_000) * 1e6)
        costs.resultBytes = Int(try Self.checked(resultMB, "--result-mb", 0...100_000) * 1e6)
        return costs
    }

    private func speedList() throws -> [Double] {
        try (speeds ?? "1").split(separator: ",", omittingEmptySubsequences: false).map { word in
            guard let speed = Double(word) else {
                throw RequestError(
                    "invalid speed '\(word)' in --speeds: use numbers separated by commas, such as 1,1,0.5")
            }
            return try Self.checked(speed, "--speeds", 0.001...1000)
        }
    }

    private static func checked(_ value: Double, _ name: String, _ range: ClosedRange<Double>) throws
        -> Double
    {
        guard range.contains(value) else {
            throw RequestError(
                "invalid value \(value) for \(name): use \(range.lowerBound) to \(range.upperBound)")
        }
        return value
    }

    /// Parses a bandwidth in bits per second, such as `1Gb/s` or `100Mb/s`.
    static func capacity(_ text: String) throws -> LinkCapacity {
        for (unit, factor) in [("gb/s", 1.0), ("gbit/s", 1.0), ("mb/s", 0.001), ("mbit/s", 0.001)] {
            guard text.lowercased().hasSuffix(unit) else { continue }
            let digits = text.dropLast(unit.count).trimmingCharacters(in: .whitespaces)
            guard let rate = Double(digits), rate > 0, rate * factor <= 1000 else { break }
            return .gigabits(rate * factor)
        }
        throw RequestError("invalid value \(text) for --link: use bits per second, such as 1Gb/s or 100Mb/s")
    }
}

extension SimulateCommand {
    /// Simulates the job and prints the forecast. Faults are injected only on request.
    func runForecast(_ seed: UInt64) throws {
        var options = Simulation.Options()
        if schedule != nil || extra != nil { options = try self.options(seed: seed) }
        if schedule == nil { options.kinds = [] }
        guard (1...5000).contains(nodes ?? 1) else {
            throw RequestError("invalid value \(nodes ?? 1) for --nodes: use 1 to 5000")
        }
        options.nodes = nodes ?? 1
        options.seed = seed
        try forecast.apply(to: &options, tasks: tasks)
        if !json {
            try Terminal.print(forecast.command(options, tasks: tasks, schedule: schedule, extra: extra))
        }
        let limit = Span.seconds(100) + .seconds(3 * forecast.slowestNodeSeconds(options))
        if options.kinds.isEmpty { options.faultSpan = .seconds(2) }
        let singleNodeTime = options.makespanOnFastestNode(limit: limit)
        if forecast.sheets != nil {
            var result = SheetForecast(Simulation.runSheets(options, limit: limit))
            result.scaling = ScalingForecast(result.makespanSeconds, oneNode: singleNodeTime, options)
            try Terminal.print(json ? JSONText.of(result) : result.text)
            guard result.violation == nil, result.makespanSeconds != nil else {
                throw ExitCode(ExitStatus.failed)
            }
            return
        }
        var result = JobForecast(Simulation.runJob(options, limit: limit), options: options)
        result.scaling = ScalingForecast(result.makespanSeconds, oneNode: singleNodeTime, options)
        try Terminal.print(json ? JSONText.of(result) : result.text)
        guard result.violation == nil, result.makespanSeconds != nil else {
            throw ExitCode(ExitStatus.failed)
        }
    }
}

/// The forecast for a mosaic that is split into sheets.
struct SheetForecast: Codable {
    /// The time from submission to the complete mosaic, or nil if the job timed out.
    var makespanSeconds: Double?
    var scaling: ScalingForecast?
    /// The time that computing alone takes on all cores.
    var computingSeconds: Double
    /// The peak disk usage and the job data received, per node.
    var diskBytes: [Int]
    var receivedBytes: [Int]
    var violation: String?

    init(_ outcome: SheetOutcome) {
        makespanSeconds = outcome.makespan?.seconds
        computingSeconds = outcome.ideal.seconds
        diskBytes = outcome.disks
        receivedBytes = outcome.received.map { Int($0) }
        violation = outcome.violation.map { "\($0.invariant) after \($0.at.seconds) s: \($0.what)" }
    }

    var text: String {
        var table = Table([.left, .left])
        table.add("makespan", makespanSeconds.map(Quantity.duration) ?? "not finished within the time limit")
        scaling?.addRows(to: &table)
        table.add("computing", Quantity.duration(computingSeconds) + " on all cores")
        table.add(
            "bytes per node",
            "at most \(Quantity.bytes(diskBytes.max() ?? 0)) on disk and "
                + "\(Quantity.bytes(receivedBytes.max() ?? 0)) received")
        if let violation { table.add("violated", violation) }
        return table.text
    }
}

/// The forecast for a job.
struct JobForecast: Codable {
    var seed: UInt64
    var nodes: Int
    var speeds: [Double]
    var tasks: Int
    /// The time from submission to the published outputs, or nil if the job timed out.
    var makespanSeconds: Double?
    var scaling: ScalingForecast?
    /// The time from the first task to the last result.
    var computingSeconds: Double?
    /// The total work, in seconds on one core of speed 1.
    var workSeconds: Double
    /// The work divided by what all cores could do in the computing time, given their speeds.
    var efficiency: Double
    var steals: Int
    /// The fractions of the work done twice: to rescue stuck tasks, and for other reasons.
    var rescuedTwice: Double
    var duplicates: Double
    var detections: [Double]
    /// The job data sent and received and the control traffic sent, per node.
    var sentBytes: [Int]
    var receivedBytes: [Int]
    var controlBytes: [Int]
    var lostTasks: Int
    var violation: String?

    init(_ outcome: JobOutcome, options: Simulation.Options) {
        seed = options.seed
        nodes = options.nodes
        tasks = outcome.tasks
        speeds = (0..<options.nodes).map { options.speeds[$0 % options.speeds.count] }
        makespanSeconds = outcome.makespan?.seconds
        computingSeconds = outcome.computing?.seconds
        workSeconds = outcome.work
        efficiency = outcome.efficiency
        steals = outcome.steals
        rescuedTwice = outcome.rescueShare
        duplicates = outcome.duplicateShare
        detections = outcome.detections.map(\.span.seconds).sorted()
        sentBytes = outcome.sent.map { Int($0) }
        receivedBytes = outcome.received.map { Int($0) }
        controlBytes = outcome.control.map { Int($0) }
        lostTasks = outcome.lostTasks
        violation = outcome.violation.map { "\($0.invariant) after \($0.at.seconds) s: \($0.what)" }
    }

    var text: String {
        func percent(_ share: Double) -> String { String(format: "%.1f %%", share * 100) }
        func largest(_ bytes: [Int]) -> String { Quantity.bytes(bytes.max() ?? 0) }
        var table = Table([.left, .left])
        table.add("makespan", makespanSeconds.map(Quantity.duration) ?? "not finished within the time limit")
        scaling?.addRows(to: &table)
        table.add(
            "computing",
            (computingSeconds.map(Quantity.duration) ?? "not finished")
                + "; the rest is planning and writing")
        table.add(
            "work", "\(tasks) tasks, \(Quantity.duration(workSeconds)) of CPU time at relative speed 1")
        table.add("steals", "\(steals)")
        table.add("duplicates", "\(percent(rescuedTwice)) from rescues, \(percent(duplicates)) others")
        table.add(
            "deaths known",
            detections.isEmpty ? "nobody died" : detections.map(Quantity.duration).joined(separator: ", "))
        table.add(
            "bytes per node",
            "at most \(largest(sentBytes)) sent and \(largest(receivedBytes)) received, including "
                + "\(largest(controlBytes)) of control messages")
        table.add("lost", lostTasks == 0 && makespanSeconds != nil ? "nothing" : "\(lostTasks) tasks")
        if let violation { table.add("violated", violation) }
        return table.text
    }
}
