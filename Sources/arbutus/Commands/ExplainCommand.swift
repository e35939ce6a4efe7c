import ArgumentParser
import Engine
import Mosaic

struct ExplainCommand: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "explain",
        abstract: "Explains the value of one pixel: what each scene contributes, and which rule decides.",
        usage: """
            arbutus explain <scene> ... --at <lon> <lat> [<options>]
            arbutus explain <scene> ... --fields <file> --field <name> [--period <date>] [<options>]
            """)

    var request = RequestOptions()

    @OptionGroup(title: "Cluster, for --stac nodes")
    var cluster: ClientOptions

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("Longitude and latitude of the pixel in degrees.", valueName: "lon lat"))
    var at: String?

    @Option(
        help: ArgumentHelp(
            "With --fields: explain a row of the table, pixel by pixel; its field.", valueName: "name"))
    var field: String?

    @Option(help: ArgumentHelp("Date, month or year of the row, as under --each.", valueName: "date"))
    var period: String?

    @Flag(help: "Write the explanation as JSON to stdout.")
    var json = false

    @Option(
        name: .shortAndLong,
        help: ArgumentHelp("Ignored, so that any line of run works here.", valueName: "dir"))
    var out: String?

    mutating func run() throws {
        guard try !request.printsOnly() else { return }
        let wanted = try request.validated()
        let place = try field == nil ? place() : nil
        let found = try request.search.settled(wanted, on: cluster)
        let (plan, sources) = try JobPlanner(found.request, signer: found.signer).planned(
            threads: MachineSize.cores, showing: .fitting(json: json))
        guard let place else {
            let row = try FieldExplanation(plan, from: sources, field: field ?? "", period: period)
            return try Terminal.print(json ? JSONText.of(row) : row.text)
        }
        guard plan.zones == nil else {
            throw RequestError("the fields of this table lie on several grids; explain one with --field NAME")
        }
        let explanation = try Explanation(
            plan, from: sources, longitude: place.longitude, latitude: place.latitude)
        try Terminal.print(json ? JSONText.of(explanation) : explanation.text)
    }

    /// The point asked for, in degrees.
    func place() throws -> (longitude: Double, latitude: Double) {
        guard let at else { throw RequestError("explain needs a point in degrees: --at LON LAT") }
        let numbers = try ArgumentText.numbers(at, option: "--at", form: "LON,LAT")
        guard (-180...180).contains(numbers[0]), (-90...90).contains(numbers[1]) else {
            throw RequestError("--at \(at) is not on the globe; give longitude first, then latitude")
        }
        return (numbers[0], numbers[1])
    }
}
