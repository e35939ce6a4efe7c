import ArgumentParser
import Basics
import Engine
import Files

/// `arbutus version` prints the versions of the program and of its raster libraries.
struct VersionCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "version",
        abstract: "Shows the versions of arbutus and of its raster libraries.")

    @Flag(help: "Write the versions as JSON to stdout.")
    var json = false

    mutating func run() throws {
        let report = VersionReport(
            arbutus: ArbutusVersion.string, libraries: .loaded(), engine: try EngineFingerprint().text)
        try Terminal.print(json ? JSONText.of(report) : report.text)
    }
}

/// The report of `arbutus version`.
struct VersionReport: Codable, Equatable {
    var arbutus: String
    var libraries: LibraryVersions
    /// The fingerprint of the rendering engine. Nodes share task results only if their fingerprints match.
    var engine: String

    var text: String {
        var table = Table([.left, .left])
        table.add("arbutus", arbutus)
        table.add("GDAL", libraries.gdal)
        table.add("PROJ", libraries.proj)
        table.add("TIFF", libraries.tiff ?? "unknown")
        table.add("ISA-L", libraries.isal)
        table.add("JPEG 2000", libraries.readsJPEG2000 ? "yes" : "no; SAFE products cannot be read")
        table.add("engine", engine)
        return table.text
    }
}
