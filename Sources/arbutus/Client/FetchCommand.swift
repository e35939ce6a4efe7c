import API
import ArgumentParser
import Basics
import Client
import Engine
import Foundation
import Synchronization

/// `arbutus fetch` downloads the outputs of a cluster job into a folder.
struct FetchCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "fetch",
        abstract: "Downloads the outputs of a job.",
        usage: "arbutus fetch <id> --out <dir> [<options>]",
        discussion: """
            Files appear under their final names only when complete and verified. Run the same command again \
            to resume after an interruption. If no reachable node has some of the files, the command \
            waits for one, and then has them computed again. Prints the paths of the files. Exit codes: \
            0 success, 1 failure, 3 the mosaic is partial.
            """)

    @OptionGroup var job: JobArgument
    @OptionGroup(title: "Cluster") var cluster: ClientOptions

    @Option(
        name: .shortAndLong, help: ArgumentHelp("Output folder.", valueName: "dir"), completion: .directory)
    var out: String

    @OptionGroup(title: "Area, for mosaics cut into sheets")
    var area: BoxOptions

    @Flag(help: "Write the list of files as JSON to stdout; show no progress.")
    var json = false

    mutating func run() throws {
        guard !out.isEmpty else { throw RequestError("fetch needs an output folder: --out DIR") }
        try RunOutput(json: json, jsonLines: false).check(folder: out)
        let text = job.id
        let folder = out
        let area = try area.area()
        let isQuiet = json
        let printer = FetchPrinter(.automatic(json: json))
        defer { printer.finish() }
        let previousOutputs = PreviousOutputs(in: folder)
        let renameNotes = Mutex<[String]>([])
        let (job, files, emptyMosaics, incompleteSheets) = try cluster.run(stopping: printer.finish) {
            client -> (JobReport, [JobFetch.File], [String], [SheetReport]) in
            let id = try await client.jobID(from: text)
            let recovery = OutputRecovery(client, job: id)
            let job = try await recovery.run(notifying: Terminal.say)
            for warning in await client.warnings(of: id) {
                Terminal.say(WatchPrinter.line(.warning(warning)))
            }
            if !isQuiet, let summary = await client.summaryText(of: job) { Terminal.say(summary) }
            let fetch = JobFetch(client, job: id, into: folder) { name in
                guard let new = previousOutputs.setAside(name) else { return }
                renameNotes.withLock {
                    $0.append("renamed the existing file \(name) to \(new), because arbutus did not write it")
                }
            }
            let sheets = try await client.sheets(of: id)
            if !sheets.sheets.isEmpty, job.ending == .done || job.ending == .partial {
                let fetch = SheetFetch(
                    client: client, overview: fetch, job: id, sheets: sheets, folder: folder,
                    previousOutputs: previousOutputs,
                    area: area)
                let (files, incompleteSheets) = try await fetch.run { printer.report($0) }
                return (job, files, [], incompleteSheets)
            }
            guard area == nil else {
                throw RequestError(
                    "the mosaic is one file, which cannot be downloaded in parts; fetch it without --bbox "
                        + "and --corners")
            }
            let files = try await recovery.retrying(notifying: Terminal.say) {
                try await fetch.run { printer.report($0) }
            }
            // Remove the VRTs of an earlier mosaic in sheets, which could be mistaken for this one.
            for file in files where file.name.hasSuffix(".tif") {
                previousOutputs.remove(file.name.dropLast(3) + "vrt")
            }
            return (job, files, try fetch.emptyMosaics(), [])
        }
        printer.finish()
        for note in renameNotes.withLock({ $0 }) { Terminal.say("arbutus: \(note) in \(folder)") }
        try Terminal.print(json ? try JSONText.of(files) : files.map(\.path).joined(separator: "\n"))
        if !json, !emptyMosaics.isEmpty {
            Terminal.say(
                "arbutus: no file written, because no pixel is valid: " + emptyMosaics.joined(separator: ", ")
            )
        }
        for sheet in incompleteSheets.prefix(10) {
            let what = sheet.hasFiles ? "has gaps" : "is missing"
            Terminal.say(
                "arbutus: sheet \(sheet.column)-\(sheet.row) \(what): "
                    + Terminal.printable(sheet.message ?? sheet.state))
        }
        if job.state == "partial" || !incompleteSheets.isEmpty {
            Terminal.say("arbutus: the mosaic is partial; pixels of failed tasks are marked")
            throw ExitCode(ExitStatus.partial)
        }
    }
}

/// Shows the progress of a download on stderr.
final class FetchPrinter: Sendable {
    private struct State {
        var shownAt: ContinuousClock.Instant?
        var isDrawn = false
        var isFinished = false
    }

    private let style: ProgressPrinter.Style
    private let state = Mutex(State())

    init(_ style: ProgressPrinter.Style) { self.style = style }

    /// Takes a report from any thread.
    func report(_ progress: JobFetch.Progress) {
        let now = ContinuousClock.now
        state.withLock { state in
            guard !state.isFinished else { return }
            func due(_ seconds: Double) -> Bool {
                state.shownAt.map { now - $0 >= .seconds(seconds) } ?? true
            }
            switch style {
            case .silent, .events: return
            case .lines where due(5): Terminal.say(Self.line(progress))
            case .redrawn where due(0.1):
                let line = Self.line(progress).prefix(max(0, Terminal.columns - 1))
                Terminal.write("\r\u{1B}[2K" + line, to: .standardError)
                state.isDrawn = true
            case .lines, .redrawn: return
            }
            state.shownAt = now
        }
    }

    /// Clears the progress line and ignores later reports.
    func finish() {
        state.withLock { state in
            state.isFinished = true
            guard state.isDrawn else { return }
            Terminal.write("\r\u{1B}[2K", to: .standardError)
            state.isDrawn = false
        }
    }

    /// Formats a line such as `downloading ndvi.tif: 12.3 MB of 45.6 MB, 2 of 8 files`.
    static func line(_ progress: JobFetch.Progress) -> String {
        "downloading \(Terminal.printable(progress.file)): "
            + "\(Quantity.bytes(progress.bytesDone)) of \(Quantity.bytes(progress.bytesTotal)), "
            + "\(progress.filesDone) of \(progress.filesTotal) files"
    }
}
