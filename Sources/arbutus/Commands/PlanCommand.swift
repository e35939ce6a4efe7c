import ArgumentParser
import Blobs
import Engine
import Platform
import Requests
import Scenes
import Threads

/// `arbutus plan` plans a job and prints its scenes, tasks and estimated cost without running it.
struct PlanCommand: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "plan",
        abstract:
            "Shows what a job would do, without starting it: scenes, input size, tasks, memory and time.",
        usage: "arbutus plan <scene> ... [<options>]")

    var request = RequestOptions()

    @OptionGroup(title: "Cluster, for job:ID and --stac nodes")
    var cluster: ClientOptions

    @OptionGroup(title: "Local resources")
    var machine: MachineOptions

    @Flag(help: "Write the plan as JSON to stdout.")
    var json = false

    @Option(
        name: .shortAndLong,
        help: ArgumentHelp(
            "Ignored; accepted so that you can reuse the options of arbutus run.", valueName: "dir"))
    var out: String?

    mutating func run() throws {
        guard try !request.printIfRequested() else { return }
        let wanted = try request.runnable()
        let limits = try machine.limits()
        try machine.configureRetries()
        MemoryBudget.shared.setLimit(limits.memory)
        var survey: SheetSurvey?
        let found: (request: MosaicRequest, signer: (any FileSigner)?)
        do { found = try request.search.resolveSearch(wanted, on: cluster) } catch let excess as TooManyScenes
        {
            survey = try request.search.survey(wanted, excess)
            found = try request.search.resolveSearch(survey?.request ?? wanted, on: cluster)
        }
        let host = try request.interpreter.host(for: wanted, slots: 1)
        let (input, sources) = try JobPlanner(
            found.request, signer: found.signer, scope: survey?.scope ?? .job
        ).planned(
            threads: limits.threads, showing: .automatic(json: json))
        let (planned, plan) =
            try host?.applied(to: input, of: found.request, from: sources, memory: limits.memory) ?? (
                found.request, input
            )
        try machine.verify(plan, from: sources)
        let job = RenderPlan(request: planned, plan: plan, fingerprint: try EngineFingerprint().text)
        let store = BlobStore(reading: try machine.storeOptions.folder())
        let finished = job.parts.flatMap(\.keys).filter { store.find($0, verify: false) != nil }
        var report = try PlanReport(job, finished: Set(finished), limits: limits)
        if let survey { try report.extrapolate(from: job, to: survey) }
        try Terminal.print(json ? JSONText.of(report) : report.text(width: Terminal.outputColumns))
    }
}
