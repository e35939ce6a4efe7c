import ArgumentParser
import Basics
import Blobs
import Dispatch
import Engine
import Files
import NodeRuntime
import Plans
import Platform
import Requests
import Threads

/// `arbutus run` plans and runs a job on this machine, or shares it among processes with `--together`.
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

    @OptionGroup(title: "Cluster, for job:ID and --stac nodes")
    var cluster: ClientOptions

    @OptionGroup(title: "Local resources")
    var machine: MachineOptions

    @Option(
        name: .shortAndLong, help: ArgumentHelp("Output folder.", valueName: "dir"), completion: .directory)
    var out: String?

    @Option(
        help: ArgumentHelp(
            """
            Share the work with all processes that run the same command. They find each other through \
            this folder.
            """,
            discussion: """
                Use this option with srun, mpirun and job arrays. All processes must have access to this \
                folder, the scenes and the output folder. Any of them may be killed; the others exit with \
                the job's exit code. The folder holds the finished tasks until the job is done, unless \
                --store names another folder.
                """, valueName: "dir"), completion: .directory)
    var together: String?

    @Option(
        help: ArgumentHelp(
            """
            With --together: address at which the other processes reach this one (default: this host's \
            address).
            """,
            valueName: "host"))
    var listen: String?

    @Flag(help: "Write the summary as JSON to stdout; show no progress.")
    var json = false

    @Flag(help: "Write progress, warnings and the summary to stdout, one JSON object per line.")
    var jsonLines = false

    mutating func run() throws {
        guard try !request.printIfRequested() else { return }
        let wanted = try request.runnable()
        guard let out, !out.isEmpty else {
            throw RequestError("run needs an output folder: --out DIR")
        }
        guard wanted.sheets == nil else {
            throw RequestError("`sheets` needs a cluster; use arbutus submit, or leave out this option")
        }
        let output = try RunOutput(json: json, jsonLines: jsonLines)
        try output.check(folder: out)
        let limits = try machine.limits()
        try machine.configureRetries()
        ProgressPrinter.showWaits(output.style)
        MemoryBudget.shared.setLimit(limits.memory)
        let host = try request.interpreter.host(for: wanted, slots: limits.threads)
        if let together { return try run(wanted, into: out, meetingIn: together, limits, output, host) }
        guard listen == nil else {
            throw RequestError("--listen needs --together; add --together, or leave out --listen")
        }
        Downloads.cache(in: try machine.storeOptions.folder())
        let began = ContinuousClock.now
        let receivedBefore = Downloads.bytesReceived
        let found = try request.search.resolveSearch(wanted, on: cluster)
        let (input, sources) = try JobPlanner(found.request, signer: found.signer).planned(
            threads: limits.threads, showing: output.style)
        let (planned, plan) =
            try host?.applied(to: input, of: found.request, from: sources, memory: limits.memory) ?? (
                found.request, input
            )
        try output.warn(plan.mergedWarnings)
        try machine.verify(plan, from: sources)
        let job = RenderPlan(
            request: planned, plan: plan, fingerprint: try EngineFingerprint().text, sources: sources)
        let runner = JobRunner(
            job: job, store: try BlobStore(folder: machine.storeOptions.folder()), limits: limits,
            functions: host?.session)
        var facts = RunFacts()
        facts.planningSeconds = (facts.started - began).inSeconds
        var summary = try runWithProgress(
            runner, into: out, after: facts, showing: ProgressPrinter(output.style))
        summary.count(downloaded: Downloads.bytesReceived - receivedBefore)
        try output.finish(summary)
        if summary.state == .partial { throw ExitCode(ExitStatus.partial) }
    }

    /// Works on the job with other processes. Only the one that coordinates searches and plans.
    private func run(
        _ wanted: MosaicRequest, into out: String, meetingIn sharedFolder: String, _ limits: MachineLimits,
        _ output: RunOutput, _ functions: FunctionHost?
    ) throws {
        guard !sharedFolder.isEmpty else { throw RequestError("--together is empty; give a folder") }
        let host =
            listen.map { $0.contains(":") && !$0.hasPrefix("[") ? "[\($0)]" : $0 } ?? MachineAddress.host
        guard HostPort("\(host):1")?.isWildcard == false, listen?.wholeMatch(of: /[^:]*:\d+/) == nil else {
            throw RequestError(
                "invalid address \(RequestError.quoted(listen ?? host)) for --listen: use a name or "
                    + "an IP address of this machine, without a port")
        }
        let wanted = try cluster.openResults(of: wanted)
        let storeFolder = machine.storeOptions.store == nil ? nil : try machine.storeOptions.folder()
        let folder = try RendezvousFolder(sharedFolder, command: try TogetherRun.name(of: wanted, into: out))
        let options = SharedJob.Options(
            out: out, inputs: request.requestFile.map { [$0] } ?? [], limits: limits, output: output,
            store: storeFolder ?? folder.path + "/store", isTemporaryStore: storeFolder == nil,
            functions: functions
        ) { [search = request.search, cluster, machine] work in
            let found = try search.resolveSearch(wanted, on: cluster)
            let (input, sources) = try JobPlanner(found.request, signer: found.signer).planned(work: work)
            let (planned, plan) =
                try functions?.applied(to: input, of: found.request, from: sources, memory: limits.memory)
                ?? (found.request, input)
            try output.warn(plan.mergedWarnings)
            try machine.verify(plan, from: sources)
            return (planned, plan, sources)
        }
        try TogetherRun.run(
            wanted, options, in: folder, at: host, signer: try request.search.signer(for: wanted),
            clusterConnections: try request.search.applyConnectionLimits(for: wanted))
    }

    /// Runs the job to its end while signals may stop it and its progress is shown.
    private func runWithProgress(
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
