import ArgumentParser
import Basics
import Engine
import Foundation
import Functions
import Plans
import Platform
import Requests

/// `arbutus chunk` renders one chunk of a job's input, and runs the job's function on it or saves it.
struct ChunkCommand: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "chunk", abstract: "Runs a Python function on one chunk of a job, to debug it.",
        usage: "arbutus chunk <scene> ... --function <file:name> [--at <lon> <lat>] [<options>]")

    private struct Report: Encodable {
        let columns, rows: Int
        let outputs: [FunctionProbe.Output]
    }

    var request = RequestOptions()

    @OptionGroup(title: "Cluster, for job:ID and --stac nodes")
    var cluster: ClientOptions

    @OptionGroup(title: "Local resources")
    var machine: MachineOptions

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "Longitude and latitude of a point in the chunk (default: a chunk that has data).",
            valueName: "lon lat"))
    var at: String?

    @Option(
        help: ArgumentHelp(
            "Save the function's input to this file, which ab.chunk can read.", visibility: .private))
    var save: String?

    @Flag(help: "Write the function's outputs as JSON to stdout.")
    var json = false

    @Option(
        name: .shortAndLong,
        help: ArgumentHelp(
            "Ignored; accepted so that you can reuse the options of arbutus run.", valueName: "dir"))
    var out: String?

    mutating func run() throws {
        guard try !request.printIfRequested() else { return }
        let wanted = try save == nil ? request.runnable() : request.request().asFunctionInput
        guard wanted.function != nil || save != nil else {
            throw RequestError("chunk needs a function: `function=FILE.py:NAME`")
        }
        let limits = try machine.limits()
        let point = try at.map(ExplainCommand.place)
        try machine.configureRetries()
        let host = try request.interpreter.host(for: wanted, slots: 1)
        let found = try request.search.resolveSearch(wanted, on: cluster)
        let (plan, sources) = try JobPlanner(found.request, signer: found.signer).planned(
            threads: limits.threads, showing: .automatic(json: json))
        let chunks = try FunctionChunks(
            machine.measuringArea(of: plan, found.request, from: sources), of: found.request, from: sources)
        let task = try point.map { try chunks.task(longitude: $0, latitude: $1) } ?? chunks.sample().task
        var outputs: [FunctionProbe.Output] = []
        if let save {
            guard FileManager.default.createFile(atPath: save, contents: nil),
                let file = FileHandle(forWritingAtPath: save)
            else { throw RequestError("cannot write \(save.onOneLine)") }
            try chunks.write(task) { try file.write(contentsOf: $0) }
        } else if let host {
            let seconds = wanted.functionTimeout ?? MosaicRequest.defaultFunctionTimeout
            outputs = try host.session.withProcess(for: nil, .init(bytes: limits.memory, seconds: seconds)) {
                process in
                try chunks.write(task, to: process.send)
                return try process.description().probe.outputs
            }
        }
        let lines = outputs.map { output in
            // The first and the last of the four quantiles are the minimum and the maximum.
            let range = output.quantiles.map { "\($0[0].brief) to \($0[3].brief)" } ?? "only NaN"
            return "\(output.name)\(output.hasTime ? " (with time)" : ""): \(range)"
        }
        let report = Report(columns: task.window.width, rows: task.window.height, outputs: outputs)
        try Terminal.print(json ? JSONText.of(report) : lines.joined(separator: "\n"))
    }
}
