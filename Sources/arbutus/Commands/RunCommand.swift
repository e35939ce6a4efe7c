import ArgumentParser
import Blobs
import Dispatch
import Engine
import Mosaic
import NodeRuntime
import Raster
import Threads

struct RunCommand: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Creates a mosaic on this machine.",
        usage: "arbutus run <scene> ... --out <dir> [<options>]",
        discussion: """
            Run the same command again to resume after an interruption.

            With --together, several processes share the work, on one machine or on many: srun arbutus run \
            SCENES --out mosaic --together meeting
            """)

    var request = RequestOptions()

    @OptionGroup(title: "Cluster, for --stac nodes")
    var cluster: ClientOptions

    @OptionGroup(title: "Machine")
    var machine: MachineOptions

    @Option(
        name: .shortAndLong, help: ArgumentHelp("Output folder.", valueName: "dir"), completion: .directory)
    var out: String?

    @Option(
        help: ArgumentHelp(
            "Share the work with all processes that run the same command; they meet in this folder.",
            discussion: """
                For srun, mpirun and job arrays. All processes must see this folder, the scenes and the \
                output folder. Any of them may be killed; the others exit with the job's code. The folder \
                holds the finished tasks until the job is done, unless --store names another.
                """, valueName: "dir"), completion: .directory)
    var together: String?

    @Option(
        help: ArgumentHelp(
            "With --together: address at which the others reach this process (default: the host's).",
            valueName: "host"))
    var listen: String?

    @Flag(help: "Write the summary as JSON to stdout; show no progress.")
    var json = false

    @Flag(help: "Write progress, warnings and the summary to stdout, one JSON object a line.")
    var jsonLines = false

    mutating func run() throws {
        guard try !request.printsOnly() else { return }
        let wanted = try request.validated()
        guard let out, !out.isEmpty else {
            throw RequestError("run needs an output folder: --out DIR")
        }
        guard wanted.sheets == nil else {
            throw RequestError("`sheets` is for clusters; use arbutus submit, or leave it out")
        }
        let output = try RunOutput(json: json, jsonLines: jsonLines)
        let limits = try machine.limits()
        MemoryBudget.shared.setLimit(limits.memory)
        if let together { return try run(wanted, into: out, meetingIn: together, limits, output) }
        guard listen == nil else {
            throw RequestError("--listen is for --together; add that, or leave it out")
        }
        Downloads.keep(in: try machine.place.folder())
        let began = ContinuousClock.now
        let found = try request.search.settled(wanted, on: cluster)
        let (plan, sources) = try JobPlanner(found.request, signer: found.signer).planned(
            threads: limits.threads, showing: output.style)
        try output.warn(plan.findings)
        try machine.verify(plan, from: sources)
        let job = RenderPlan(
            request: found.request, plan: plan, fingerprint: try EngineFingerprint().text, sources: sources)
        let runner = JobRunner(job: job, store: try BlobStore(folder: machine.place.folder()), limits: limits)
        var facts = RunFacts()
        facts.planningSeconds = (facts.started - began).inSeconds
        let summary = try watched(runner, into: out, after: facts, showing: ProgressPrinter(output.style))
        try output.finish(summary)
        if summary.state == .partial { throw ExitCode(ExitStatus.partial) }
    }

    /// Works on the job with other processes. Only the one that coordinates searches and plans.
    private func run(
        _ wanted: MosaicRequest, into out: String, meetingIn meeting: String, _ limits: MachineLimits,
        _ output: RunOutput
    ) throws {
        guard !meeting.isEmpty else { throw RequestError("--together is empty; give a folder") }
        let host =
            listen.map { $0.contains(":") && !$0.hasPrefix("[") ? "[\($0)]" : $0 } ?? MachineAddress.host
        guard HostPort("\(host):1")?.isAny == false, listen?.wholeMatch(of: /[^:]*:\d+/) == nil else {
            throw RequestError(
                "invalid address \(RequestError.quoted(listen ?? host)) for --listen: use a name or "
                    + "an IP address of this machine, without a port")
        }
        let named = machine.place.store == nil ? nil : try machine.place.folder()
        let folder = try MeetingFolder(meeting, command: try TogetherRun.name(of: wanted, into: out))
        let order = SharedJob.Order(
            out: out, inputs: request.requestFile.map { [$0] } ?? [], limits: limits, output: output,
            store: named ?? folder.path + "/store", isOwnStore: named == nil
        ) { [search = request.search, cluster, machine] work in
            let found = try search.settled(wanted, on: cluster)
            let (plan, sources) = try JobPlanner(found.request, signer: found.signer).planned(work: work)
            try output.warn(plan.findings)
            try machine.verify(plan, from: sources)
            return (found.request, plan, sources)
        }
        try TogetherRun.run(
            wanted, order, in: folder, at: host, signer: try request.search.signer(for: wanted))
    }

    /// Runs the job to its end while signals may stop it and its progress is shown.
    private func watched(
        _ runner: JobRunner, into out: String, after facts: RunFacts, showing printer: ProgressPrinter
    ) throws -> JobSummary {
        let cancellation = StopSignal()
        let signals = StopSignals(cancellation) {
            printer.clear()
            Terminal.say("arbutus: stopping; press Ctrl-C again to exit at once")
        }
        let ticker = DispatchSource.makeTimerSource(queue: DispatchQueue(label: "arbutus.progress"))
        ticker.schedule(deadline: .now(), repeating: .milliseconds(100))
        ticker.setEventHandler { if !cancellation.isSet { printer.report(runner.progress) } }
        ticker.resume()
        defer {
            ticker.cancel()
            printer.finish()
        }
        return try withExtendedLifetime(signals) {
            try runner.run(into: out, keeping: request.requestFile.map { [$0] } ?? [], after: facts) {
                cancellation.isSet
            }
        }
    }
}
