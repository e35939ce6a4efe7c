import API
import Engine
import Mosaic
import Web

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
        try warn(summary.resultWarnings)
        guard !jsonLines else { return try RunEvent(event: "summary", values: summary).print() }
        try Terminal.print(json ? JSONText.of(summary) : SummaryPrinter.text(summary))
    }
}
