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

    /// Warns if the name of the output folder is that of a file, as GDAL's programs would take it.
    func check(folder: String) throws {
        let endings = [
            "tif", "tiff", "png", "jpg", "vrt", "nc", "zarr", "csv", "xlsx", "gpkg", "geojson", "parquet",
        ]
        guard let dot = folder.lastIndex(of: "."), endings.contains(folder[dot...].dropFirst().lowercased())
        else { return }
        let text =
            "\(folder) will be a folder with a file for each output; `out` takes the name of a folder, "
            + "such as `out=\(folder[..<dot])`"
        guard jsonLines else { return Terminal.say("arbutus: warning: " + Terminal.userMessage(text)) }
        try RunEvent(event: "warning", values: WarningReport(code: "out", scenes: [], text: text)).print()
    }

    func finish(_ summary: JobSummary) throws {
        try warn(summary.resultWarnings)
        guard !jsonLines else { return try RunEvent(event: "summary", values: summary).print() }
        try Terminal.print(json ? JSONText.of(summary) : SummaryPrinter.text(summary))
    }
}
