import ArgumentParser
import Basics
import Blobs
import Engine
import Plans
import Requests

/// `arbutus table` computes zonal statistics for polygons or points from the GeoTIFFs of a finished mosaic.
struct TableCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "table",
        abstract: "Computes zonal statistics from a finished mosaic and writes them as tables.",
        usage: "arbutus table <mosaic> --fields <file> --out <dir> [<options>]",
        discussion: """
            The command reads only the GeoTIFFs in the mosaic's folder, not the scenes. To make a table \
            without a mosaic, use arbutus run --fields.
            """)

    @Argument(help: "Output folder of a job, on a disk or in a bucket, or job:ID.", completion: .directory)
    var mosaic: String

    @OptionGroup
    var table: OptionFlags<TableGroup>

    @Option(
        name: .customLong("index"),
        help: ArgumentHelp(
            "Indices of the mosaic to use, separated by commas (default: all).", valueName: "name"))
    var indices: [String] = []

    @Option(
        name: .shortAndLong, help: ArgumentHelp("Output folder.", valueName: "dir"), completion: .directory)
    var out: String

    @Flag(help: "Write the summary as JSON to stdout.")
    var json = false

    @Flag(help: "Write progress, warnings and the summary to stdout, one JSON object per line.")
    var jsonLines = false

    @OptionGroup(title: "Cluster, for job:ID")
    var cluster: ClientOptions

    @OptionGroup(title: "Local resources")
    var machine: MachineOptions

    mutating func run() throws {
        try machine.configureRetries()
        guard ["fields", "by", "columns"].contains(where: table.given.keys.contains) else {
            throw RequestError("the table command needs a file with polygons or points: `fields=FILE`")
        }
        let output = try RunOutput(json: json, jsonLines: jsonLines)
        try output.check(folder: out)
        var request = MosaicRequest()
        try table.apply(to: &request)
        request.scenes = [mosaic]
        let result = try cluster.openResults(of: request).resultInputs.first
        let outputs = [result?.member].compactMap(\.self).filter { !$0.isEmpty && !indices.contains($0) }
        let job = try FinishedMosaic(in: result?.folder ?? mosaic).job(
            measuring: request, of: outputs + indices.flatMap(ArgumentText.list),
            fingerprint: try EngineFingerprint().text)
        try output.warn(job.plan.mergedWarnings.filter { $0.code == .fields })
        let store = try BlobStore(folder: machine.storeOptions.folder())
        let summary = try JobRunner(job: job, store: store, limits: try machine.limits()).run(into: out)
        try output.finish(summary)
        if summary.state == .partial { throw ExitCode(ExitStatus.partial) }
    }
}
