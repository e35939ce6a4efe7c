import ArgumentParser
import Basics
import Engine
import Plans
import Platform
import Requests

/// `arbutus explain` shows how the value of one pixel, or one row of a table, follows from the scenes.
struct ExplainCommand: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "explain",
        abstract:
            """
            Explains the value of one pixel: what each scene contributes, and how the scenes are \
            composited.
            """,
        usage: """
            arbutus explain <scene> ... --at <lon> <lat> [<options>]
            arbutus explain <scene> ... --fields <file> --field <name> [--period <date>] [<options>]
            """)

    var request = RequestOptions()

    @OptionGroup(title: "Cluster, for job:ID and --stac nodes")
    var cluster: ClientOptions

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("Longitude and latitude of the pixel in degrees.", valueName: "lon lat"))
    var at: String?

    @Option(
        help: ArgumentHelp(
            "With --fields: name of a polygon or point; explains its table row pixel by pixel.",
            valueName: "name")
    )
    var field: String?

    @Option(
        help: ArgumentHelp(
            "Date, month or year of the table row to explain, depending on --each.", valueName: "date"))
    var period: String?

    @Flag(help: "Write the explanation as JSON to stdout.")
    var json = false

    @Option(
        name: .shortAndLong,
        help: ArgumentHelp(
            "Ignored; accepted so that you can reuse the options of arbutus run.", valueName: "dir"))
    var out: String?

    mutating func run() throws {
        guard try !request.printIfRequested() else { return }
        var wanted = try request.validated()
        if wanted.function != nil {
            Terminal.say(
                "arbutus: the values shown are the function's input; explain does not run the function")
            wanted = wanted.withoutFunction
        }
        let place = try field == nil ? place() : nil
        let found = try request.search.resolveSearch(wanted, on: cluster)
        let (planned, sources) = try JobPlanner(found.request, signer: found.signer).planned(
            threads: MachineSize.cores, showing: .automatic(json: json))
        let plan = try MachineOptions.parse([]).measuringArea(of: planned, found.request, from: sources)
        guard let place else {
            var row = try FieldExplanation(plan, from: sources, field: field ?? "", period: period)
            row.areaStatistics = plan.rules.areaValues == nil ? nil : AreaReport.all(of: plan)
            let lines = [row.text] + (row.areaStatistics ?? []).map(\.line)
            return try Terminal.print(json ? JSONText.of(row) : lines.joined(separator: "\n"))
        }
        guard !plan.hasZones else {
            throw RequestError(
                "the polygons or points are on several pixel grids; choose one polygon or point with "
                    + "--field NAME")
        }
        let explanation = try Explanation(
            plan, from: sources, longitude: place.longitude, latitude: place.latitude)
        try Terminal.print(json ? JSONText.of(explanation) : explanation.text)
    }

    /// Parses the point of `--at`, in degrees.
    func place() throws -> (longitude: Double, latitude: Double) {
        guard let at else { throw RequestError("explain needs a point in degrees: --at LON LAT") }
        return try Self.place(at)
    }

    /// Parses a longitude and a latitude.
    static func place(_ at: String) throws -> (longitude: Double, latitude: Double) {
        let numbers = try ArgumentText.numbers(at, option: "--at", form: "LON,LAT")
        guard (-180...180).contains(numbers[0]), (-90...90).contains(numbers[1]) else {
            throw RequestError("--at \(at) is not on the globe; give longitude first, then latitude")
        }
        return (numbers[0], numbers[1])
    }
}
