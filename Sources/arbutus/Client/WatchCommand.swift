import API
import ArgumentParser
import Client
import Foundation
import Functions
import Synchronization

/// `arbutus watch` shows the progress of a cluster job until it ends.
struct WatchCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "watch",
        abstract: "Shows the progress of a job until it ends.",
        discussion: """
            If the connected node stops, the command switches to the next node. Exit codes: 0 success, 1 \
            failed or cancelled, 3 partial.
            """)

    @OptionGroup var job: JobArgument
    @OptionGroup(title: "Cluster") var cluster: ClientOptions

    @Flag(help: "Write the finished job as JSON to stdout; show no progress.")
    var json = false

    mutating func run() throws {
        let text = job.id
        let printer = WatchPrinter(.automatic(json: json))
        defer { printer.finish() }
        let last = try cluster.run(stopping: printer.finish) { client in
            let id = try await client.jobID(from: text, newest: true)
            return try await printer.follow(id, on: client)
        }
        printer.finish()
        if json { try Terminal.print(try JSONText.of(last)) }
        try WatchPrinter.end(last, quietly: json, on: cluster)
    }
}

/// Shows a job's progress on stderr: one redrawn line on a terminal, or a line for each change in a pipe.
final class WatchPrinter: Sendable {
    private struct State {
        var lastLine = ""
        var isDrawn = false
        var isFinished = false
        var shownAt: ContinuousClock.Instant?
        var phase = ""
        var isRunning = false
        var names = NodeNames()
    }

    private let style: ProgressPrinter.Style
    private let state = Mutex(State())

    init(_ style: ProgressPrinter.Style) { self.style = style }

    /// Shows a job until it ends, and then its summary.
    func follow(_ job: String, on client: ClusterClient) async throws -> JobReport {
        let names = await NodeNames(using: client)
        state.withLock { $0.names = names }
        let last = try await JobWatch(client, job: job).run { report($0) }
        finish()
        if case .silent = style { return last }
        if let summary = await client.summaryText(of: last) { Terminal.say(summary) }
        return last
    }

    /// Shows an update. Any thread may call this.
    func report(_ update: JobWatch.Update) {
        state.withLock { state in
            guard !state.isFinished else { return }
            let line = Self.line(update, state.names)
            if case .warning = update {
                if state.isDrawn { Terminal.write("\r\u{1B}[2K", to: .standardError) }
                return Terminal.say(line)
            }
            switch style {
            case .silent, .events: return
            case .lines where line != state.lastLine && Self.isDue(update, state): Terminal.say(line)
            case .redrawn(let colour):
                let text =
                    Self.bar(update, state.names, columns: Terminal.columns, colour: colour) ?? line
                Terminal.write("\r\u{1B}[2K" + text, to: .standardError)
                state.isDrawn = true
            case .lines: return
            }
            state.lastLine = line
            state.shownAt = .now
            if case .status(let job) = update {
                state.phase = job.phase
                state.isRunning = job.ending == nil
            }
        }
    }

    /// A change of phase is printed at once, and other progress every five seconds.
    private static func isDue(_ update: JobWatch.Update, _ state: State) -> Bool {
        guard case .status(let job) = update, job.phase == state.phase, state.isRunning, job.ending == nil,
            let last = state.shownAt
        else { return true }
        return .now - last >= .seconds(5)
    }

    /// Clears the progress line and ignores later updates.
    func finish() {
        state.withLock { state in
            state.isFinished = true
            guard state.isDrawn else { return }
            Terminal.write("\r\u{1B}[2K", to: .standardError)
            state.isDrawn = false
        }
    }

    /// Formats a line such as `running, 40 %, run 2, coordinated by vm1`.
    static func line(_ update: JobWatch.Update, _ names: NodeNames = NodeNames()) -> String {
        switch update {
        case .unreachable(let reason): return "arbutus: " + Terminal.userMessage(reason) + "; trying again"
        case .warning(let warning): return "arbutus: warning: " + Terminal.userMessage(warning.text)
        case .status(let job):
            var parts = [job.ending == nil ? JobListing.splitCamelCase(job.phase) : job.state]
            if let progress = job.tasksPercent, let done = job.tasksDone, let total = job.tasksTotal,
                job.ending == nil
            {
                parts += ["\(done) of \(total) tasks", "\(progress) %"]
                if let left = job.secondsLeft?.last, done < total {
                    parts.append("\(Quantity.duration(left)) left")
                }
            }
            if job.run > 1 { parts.append("run \(job.run)") }
            if let message = job.message, job.ending == nil { parts.append(message) }
            if job.ending == nil { parts.append("coordinated by \(names[job.coordinator])") }
            return Terminal.userMessage(parts.joined(separator: ", "))
        }
    }

    /// Returns the line with a progress bar that fits the terminal, or nil if there is no progress to draw.
    static func bar(
        _ update: JobWatch.Update, _ names: NodeNames = NodeNames(), columns: Int, colour: Bool
    ) -> String? {
        guard case .status(let job) = update, let progress = job.tasksPercent, job.ending == nil else {
            return nil
        }
        let text = line(update, names)
        let barWidth = min(30, columns - text.count - 3)
        guard barWidth >= 5 else { return String(text.prefix(max(0, columns - 1))) }
        let filled = barWidth * max(0, min(100, progress)) / 100
        let full = String(repeating: "█", count: filled)
        let drawn =
            (colour ? "\u{1B}[32m\(full)\u{1B}[0m" : full) + String(repeating: "░", count: barWidth - filled)
        return drawn + "  " + text
    }

    /// Says how the job ended.
    ///
    /// - Throws: the exit code that Commands.md specifies, unless the job succeeded.
    static func end(_ job: JobReport, quietly: Bool = false, on cluster: ClientOptions? = nil) throws {
        if !quietly {
            let why = job.message.map { ": " + Terminal.userMessage($0) } ?? ""
            Terminal.say("arbutus: job \(job.jobID) is \(job.state)\(why)")
            // Only the job's owner gets the traceback. The message above is all that others may know.
            if job.message?.contains(FunctionFailure.chunkPrefix) == true,
                let log = try? cluster?.run({ try await $0.log(of: job.jobID) }),
                let text = log.nodes.first(where: { $0.text.contains(FunctionFailure.chunkPrefix) })?.text
            {
                let last = text.components(separatedBy: FunctionFailure.chunkPrefix).last ?? ""
                Terminal.say(Terminal.lines(String(last.drop { $0 != "\n" }.dropFirst())))
            }
        }
        switch job.ending {
        case .done: return
        case .partial: throw ExitCode(ExitStatus.partial)
        case .failed, nil: throw ExitCode(ExitStatus.failed)
        }
    }
}
