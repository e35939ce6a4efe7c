import ArgumentParser
import Blobs
import Dispatch
import Engine
import Mosaic

struct RunCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Creates a mosaic on this machine.",
        usage: "arbutus run <scene> ... --out <dir> [<options>]",
        discussion: """
            Run the same command again to resume after an interruption.
            """)

    @OptionGroup(title: "Request")
    var request: RequestOptions

    @OptionGroup(title: "Cluster, for --stac nodes")
    var cluster: ClientOptions

    @OptionGroup(title: "Machine")
    var machine: MachineOptions

    @Option(help: ArgumentHelp("Output folder.", valueName: "dir"), completion: .directory)
    var out: String?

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
        let found = try request.search.settled(wanted, on: cluster)
        let (plan, sources) = try JobPlanner(found.request, signer: found.signer).planned(
            threads: limits.threads, showing: output.style)
        try output.warn(plan.findings)
        try machine.verify(plan, from: sources)
        let job = RenderPlan(
            request: found.request, plan: plan, fingerprint: try EngineFingerprint().text, sources: sources)
        let runner = JobRunner(job: job, store: try BlobStore(folder: machine.place.folder()), limits: limits)
        let summary = try watched(runner, into: out, showing: ProgressPrinter(output.style))
        try output.finish(summary)
        if summary.state == .partial { throw ExitCode(ExitStatus.partial) }
    }

    /// Runs the job to its end while signals may stop it and its progress is shown.
    private func watched(
        _ runner: JobRunner, into out: String, showing printer: ProgressPrinter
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
            try runner.run(into: out, keeping: request.requestFile.map { [$0] } ?? []) { cancellation.isSet }
        }
    }
}
