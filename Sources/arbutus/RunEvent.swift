import API
import Engine
import Foundation
import Mosaic
import Scenes
import Web

/// A line of `--json-lines` (Commands.md, JSON lines): what happens in a run, as values.
struct RunEvent<Values: Encodable>: Encodable {
    private enum CodingKeys: CodingKey { case event }

    let event: String
    let values: Values

    func encode(to encoder: any Encoder) throws {
        try values.encode(to: encoder)
        var keys = encoder.container(keyedBy: CodingKeys.self)
        try keys.encode(event, forKey: .event)
    }

    /// Writes it to stdout.
    func print() throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        try Terminal.print(String(decoding: try encoder.encode(self), as: UTF8.self))
    }
}

/// How far a phase is.
struct ProgressValues: Encodable {
    /// `finding`, `opening`, `checking`, `rendering` or `assembling`.
    let phase: String
    /// Scenes, files, tasks or bytes.
    let done: Int
    let total: Int
    let percent: Int
    var secondsLeft: Double?

    init(_ progress: PlanningProgress) {
        (phase, done, total) = ("\(progress.step)", progress.done, progress.total)
        percent = 100 * done / max(1, total)
    }

    init(_ line: ProgressLine) {
        let now = line.progress
        phase = now.phase.rawValue
        (done, total) =
            now.phase == .rendering ? (now.tasksDone, now.tasksTotal) : (now.bytesWritten, now.bytesExpected)
        percent = Int(line.share * 100)
        secondsLeft = line.remaining?.rounded()
    }
}

/// How `run` and `table` tell their warnings and their end.
struct RunOutput {
    let json: Bool
    let jsonLines: Bool

    /// - Throws: `RequestError` for both at once.
    init(json: Bool, jsonLines: Bool) throws {
        guard !(json && jsonLines) else {
            throw RequestError("--json and --json-lines both write to stdout; use one")
        }
        (self.json, self.jsonLines) = (json, jsonLines)
    }

    var style: ProgressPrinter.Style { jsonLines ? .events : .fitting(json: json) }

    func warn(_ warnings: [JobWarning]) throws {
        for warning in warnings {
            if jsonLines {
                try RunEvent(event: "warning", values: WarningReport(warning)).print()
            } else {
                Terminal.say("arbutus: warning: " + Terminal.sentence(warning.sentence))
            }
        }
    }

    func finish(_ summary: JobSummary) throws {
        guard !jsonLines else { return try RunEvent(event: "summary", values: summary).print() }
        try Terminal.print(json ? JSONText.of(summary) : SummaryPrinter.text(summary))
    }
}
