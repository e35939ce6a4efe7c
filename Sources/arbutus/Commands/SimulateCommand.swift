import ArgumentParser
import Basics
import Cluster
import Simulator

/// `arbutus simulate` runs the cluster protocol in a deterministic simulator, either to check its invariants
/// under faults or to forecast a job's duration.
struct SimulateCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "simulate",
        abstract: "Simulates the cluster protocol with faults and checks its invariants.",
        discussion: """
            The simulation first injects faults and checks safety after every event. Then the faults stop; \
            the cluster must settle and every job must end. Each report starts with a command to reproduce \
            it. If an invariant is violated, the run is reduced to the shortest command found that fails in \
            the same way; it is printed with the last events of the nodes involved, and the exit code is 1. \
            scripts/fuzz-seeds runs new seeds and keeps those that fail.

            With --task-seconds, --speeds or --link, the command instead predicts how long a job takes on \
            given nodes. For example: 'arbutus simulate --nodes 4 --speeds 1,1,0.5 --tasks 230 \
            --task-seconds 1.2 --link 1Gb/s'.
            """)

    @Option(
        help: ArgumentHelp(
            "Number of nodes, 1 to 5000 (default: 1 to 64, chosen by the seed).", valueName: "n"))
    var nodes: Int?

    @Option(
        help: ArgumentHelp(
            "Number of tasks in the simulated job; each takes one second unless --task-seconds is set.",
            valueName: "n"))
    var tasks = 0

    @Option(help: ArgumentHelp("First random seed.", valueName: "n"))
    var seed: UInt64 = 1

    @Option(help: ArgumentHelp("Number of seeds to run.", valueName: "n"))
    var seeds = 1

    @Option(
        help: ArgumentHelp(
            "Faults to inject, separated by commas: none, or any of "
                + ScheduleKind.allCases.map(\.rawValue).joined(separator: ", ")
                + " (default: a mixture chosen by the seed).",
            discussion: """
                Kinds: network (lost, duplicated or delayed packets), effectKills (a process dies between \
                two actions), crashes (nodes die), restarts (nodes restart), identities (new node keys, new \
                addresses, clones), disks (rollbacks, torn writes, full disks), stalls (processes pause), \
                partitions (the network splits), blocks (UDP or TCP is blocked), clocks (drift and offsets), \
                keys (key rotation), hostile (a member sends invalid data), bearers (a job's coordinator \
                and replica nodes die), holders (both nodes with a task's result crash), tasks (tasks hang \
                or fail), messages (each message type is dropped or duplicated), engines (mixed versions), \
                floods (invalid messages and floods of handshakes), requests (users cancel, resume and \
                resubmit jobs), firstMinutes (jobs arrive while nodes start), deletions (users delete jobs), \
                drains (nodes are drained), replacements (every machine is replaced), sheets (jobs are split \
                into sub-jobs), guests (guest nodes vanish), years (replicas become corrupt over time), \
                homes (several nodes assemble a job's files), deadlyJobs (jobs kill the processes that plan \
                or assemble them), topology (firewalls, NAT, faulty paths, a slow link, a new address).
                """, valueName: "list"))
    var schedule: String?

    @Option(help: ArgumentHelp("Duration of the fault phase, in simulated minutes.", valueName: "n"))
    var minutes: Double?

    @Option(help: ArgumentHelp("Time within which the nodes start, in simulated seconds.", valueName: "n"))
    var join: Double?

    @Option(
        help: ArgumentHelp(
            "Omit individual faults or jobs, such as crashes:2,job:0,keys:3-7.", valueName: "list"))
    var without: String?

    @Option(
        help: ArgumentHelp(
            "Additional faults with their time in ms: '13000/crash/0;20000/start/0'.",
            valueName: "list"))
    var extra: String?

    @Option(
        help: ArgumentHelp(
            """
            Network model: latency and jitter in ms, then the fractions of messages that are lost, \
            duplicated, reordered and replayed.
            """,
            valueName: "numbers"))
    var network: String?

    @OptionGroup(title: "Forecast of a job's duration")
    var forecast: ForecastOptions

    @Flag(help: "Write the reports as JSON to stdout, one after the other.")
    var json = false

    mutating func run() throws {
        guard (1...1_000_000).contains(seeds) else {
            throw RequestError("invalid value \(seeds) for --seeds: use 1 to 1000000")
        }
        guard seed <= .max - UInt64(seeds) else {
            throw RequestError("--seed \(seed) is too large for \(seeds) seeds; use a smaller one")
        }
        if forecast.isRequested {
            for number in seed..<seed + UInt64(seeds) { try runForecast(number) }
            return
        }
        for number in seed..<seed + UInt64(seeds) {
            let options = try options(seed: number)
            if !json { try Terminal.print("\(options.command)\(tasks > 0 ? " --tasks \(tasks)" : "")") }
            let report = Simulation.run(options)
            let summary = SimulationSummary(report, options: options)
            try Terminal.print(json ? JSONText.of(summary) : summary.text)
            guard report.violation == nil else {
                if !json { try explain(report) }
                throw ExitCode(ExitStatus.failed)
            }
        }
    }

    /// Prints the smallest run that fails in the same way, with the last events of its nodes.
    private func explain(_ failed: Simulation.Report) throws {
        let reduced = Simulation.shrunk(failed)
        guard let violation = reduced.violation, let command = reduced.command else { return }
        try Terminal.print("\nreduced, \(violation.invariant): \(violation.what)")
        try Terminal.print("\(reduced.recent.joined(separator: "\n"))\n\n\(command)")
    }

    func options(seed: UInt64) throws -> Simulation.Options {
        var choices = SimulationArguments()
        choices.nodes = nodes
        choices.schedule = schedule
        choices.minutes = minutes
        choices.join = join
        choices.without = without
        choices.extra = extra
        choices.network = network
        var options: Simulation.Options
        do {
            options = try choices.options(seed: seed)
        } catch { throw RequestError(error.description) }
        guard (0...100_000).contains(tasks) else {
            throw RequestError("invalid value \(tasks) for --tasks: use 0 to 100000")
        }
        if tasks > 0 {
            options.jobs = [
                Workload(at: .seconds(10), machine: 0, costs: [Double](repeating: 1, count: tasks))
            ]
        }
        return options
    }
}

/// The report of one simulated run.
struct SimulationSummary: Codable {
    var seed: UInt64
    var nodes: Int
    var violation: String?
    /// A hash of the whole run. Equal seeds give equal hashes.
    var trace: String
    var virtualSeconds: Double
    /// The time from the last fault until the cluster settled, or nil if it did not.
    var restedAfterSeconds: Double?
    /// The seconds from each node's failure until every running node knew of it.
    var detections: [Double]
    var falseDeaths: Int
    var completedJobs: Int
    /// Starts of tasks, repeated ones included.
    var taskRuns: Int
    /// The traffic in bytes per node and second.
    var datagramBytes: Double
    var frameBytes: Double

    init(_ report: Simulation.Report, options: Simulation.Options) {
        seed = options.seed
        nodes = options.nodes
        violation = report.violation.map { "\($0.invariant) after \($0.at.seconds) s: \($0.what)" }
        trace = String(report.trace, radix: 16)
        virtualSeconds = report.span.seconds
        restedAfterSeconds = report.convergedAfter?.seconds
        detections = report.detections.map(\.span.seconds).sorted()
        falseDeaths = report.falseDeaths
        completedJobs = report.completedJobs
        taskRuns = report.taskRuns
        datagramBytes = report.datagramRate
        frameBytes = report.frameRate
    }

    var text: String {
        var table = Table([.left, .left])
        table.add("nodes", "\(nodes), \(Quantity.duration(virtualSeconds)) of virtual time, trace \(trace)")
        table.add("rest", restedAfterSeconds.map { "after \(Quantity.duration($0))" } ?? "not reached")
        if let slowest = detections.last {
            let middle = Quantity.duration(detections[detections.count / 2])
            table.add(
                "deaths known", "\(detections.count), median \(middle), slowest \(Quantity.duration(slowest))"
            )
        }
        table.add("false deaths", "\(falseDeaths)")
        if completedJobs + taskRuns > 0 {
            table.add("jobs", "\(completedJobs) complete, \(taskRuns) task runs")
        }
        table.add(
            "sent", "\(Int(datagramBytes)) B/s of datagrams and \(Int(frameBytes)) B/s of frames per node")
        table.add("violated", violation ?? "nothing")
        return table.text
    }
}
