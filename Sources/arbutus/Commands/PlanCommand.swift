import ArgumentParser
import Blobs
import Engine
import Mosaic
import Threads

struct PlanCommand: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "plan",
        abstract:
            "Shows what a job would do, without starting it: scenes, input size, tasks, memory and time.",
        usage: "arbutus plan <scene> ... [<options>]")

    var request = RequestOptions()

    @OptionGroup(title: "Cluster, for --stac nodes")
    var cluster: ClientOptions

    @OptionGroup(title: "Machine")
    var machine: MachineOptions

    @Flag(help: "Write the plan as JSON to stdout.")
    var json = false

    @Option(
        name: .shortAndLong,
        help: ArgumentHelp("Ignored, so that any line of run works here.", valueName: "dir"))
    var out: String?

    mutating func run() throws {
        guard try !request.printsOnly() else { return }
        let wanted = try request.validated()
        let limits = try machine.limits()
        MemoryBudget.shared.setLimit(limits.memory)
        let found = try request.search.settled(wanted, on: cluster)
        let (plan, sources) = try JobPlanner(found.request, signer: found.signer).planned(
            threads: limits.threads, showing: .fitting(json: json))
        try machine.verify(plan, from: sources)
        let job = RenderPlan(request: found.request, plan: plan, fingerprint: try EngineFingerprint().text)
        let store = BlobStore(reading: try machine.place.folder())
        let finished = job.parts.flatMap(\.keys).filter { store.find($0, verify: false) != nil }
        let report = try PlanReport(job, finished: Set(finished), limits: limits)
        try Terminal.print(json ? JSONText.of(report) : report.text(width: Terminal.outputColumns))
    }
}
