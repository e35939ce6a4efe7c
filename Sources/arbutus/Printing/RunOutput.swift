import API
import Basics
import Engine
import Web

/// Prints the warnings and the summary of `arbutus run` and `arbutus table` as text, JSON or JSON lines.
struct RunOutput {
    let json: Bool
    let jsonLines: Bool

    /// - Throws: `RequestError` if both formats are requested.
    init(json: Bool, jsonLines: Bool) throws {
        guard !(json && jsonLines) else {
            throw RequestError("--json and --json-lines both write to stdout; use one")
        }
        self.json = json
        self.jsonLines = jsonLines
    }

    var style: ProgressPrinter.Style { jsonLines ? .events : .automatic(json: json) }

    func warn(_ warnings: [JobWarning]) throws {
        for warning in warnings {
            if jsonLines {
                try RunEvent(event: "warning", values: WarningReport(warning)).print()
            } else {
                Terminal.say("arbutus: warning: " + Terminal.userMessage(warning.sentence))
            }
        }
    }

    func finish(_ summary: JobSummary) throws {
        try warn(summary.resultWarnings)
        guard !jsonLines else { return try RunEvent(event: "summary", values: summary).print() }
        try Terminal.print(json ? JSONText.of(summary) : SummaryPrinter.text(summary))
    }
}
