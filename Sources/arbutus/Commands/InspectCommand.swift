import ArgumentParser
import Basics
import Engine
import Foundation
import Platform
import Products
import Projection
import Requests
import Scenes
import Services

/// `arbutus inspect` describes the bands, dates, grid and mask of scenes or of a catalogue's collection, and
/// suggests a command that processes them.
struct InspectCommand: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "inspect",
        abstract:
            """
            Describes scenes or a collection (bands, dates, grid and mask), and suggests a command to \
            process them.
            """,
        usage: "arbutus inspect <scene> ... [<options>]",
        discussion: """
            For a catalogue, give --stac and --collection; an area and dates are optional. Add options such \
            as --product, --nodata or --filter to see how they change what a job reads.
            """)

    var request = RequestOptions()

    @OptionGroup(title: "Cluster, for job:ID")
    var cluster: ClientOptions

    @Flag(help: "Write the description as JSON to stdout.")
    var json = false

    mutating func run() throws {
        guard try !request.printIfRequested() else { return }
        var wanted = try request.request()
        var withArea = wanted
        if withArea.like == nil {
            withArea.area = withArea.area ?? Area(west: -180, south: -90, east: 180, north: 90)
        }
        try withArea.validateNew()
        wanted = try cluster.openResults(of: wanted)
        guard wanted.search?.searchesNodes != true else {
            throw RequestError(
                "inspect reads files and catalogues; to list the scenes on the nodes, use arbutus scenes")
        }
        var properties: [[String: ItemFilter.Value]] = []
        if let query = wanted.search, wanted.found == nil {
            if wanted.clip ?? wanted.fields ?? wanted.like != nil {
                wanted.area = try wanted.searchedArea(SceneProviders()).parts[0]
            }
            let search = SceneSearch(
                try request.search.services(), environment: ProcessInfo.processInfo.environment)
            (wanted, properties) = try AsyncWork.run { [wanted] in try await search.survey(wanted, by: query)
            }
        }
        let files = try FoundFiles(of: wanted, signedBy: request.search.signer(for: wanted))
        var series = try SceneResolver(
            request: wanted, found: files, work: PlanningWork(threads: MachineSize.cores)
        ).description()
        series.compare(properties)
        series.command = series.index.map { command(for: wanted, $0, series) }
        series.text = SeriesText(series: series, isFirstPage: wanted.search != nil).text
        try Terminal.print(json ? JSONText.of(series) : series.text)
        guard series.command != nil else {
            throw SceneError(series.bands.first?.problem ?? "the scenes have no band")
        }
    }

    /// Builds an `arbutus run` command with the options that affected the description. For a catalogue it
    /// selects one day and a small area.
    private func command(for wanted: MosaicRequest, _ index: String, _ series: SeriesDescription) -> String {
        let list = { (numbers: [Double]) in
            numbers.isEmpty ? "none" : numbers.map(RequestError.formatted).joined(separator: ",")
        }
        let scene = wanted.found?.first { $0.bands[index] != nil } ?? wanted.found?.first
        let bands = wanted.bands.map { "\($0)=\($1)" }.sorted().joined(separator: ",")
        let options: KeyValuePairs<String, String?> = [
            "node": cluster.nodes.first, "token-file": cluster.tokenFile, "config": request.search.config,
            "stac": wanted.search?.stac, "collection": scene?.collection,
            "bbox": (wanted.area ?? scene.flatMap { Self.sampleArea(in: $0, series.grids) })?.numbers,
            "datetime": (wanted.search?.datetime ?? wanted.datetime)?.text
                ?? scene?.acquired.map(Timestamp.day),
            "filter": wanted.filter, "product": request.general.given["product"]?.last ?? wanted.product,
            "bands": bands.isEmpty ? series.bandNumbers : bands,
            "scale": wanted.scale.map(RequestError.formatted),
            "offset": wanted.offset.map(RequestError.formatted), "nodata": wanted.nodata.map(list),
            "valid": wanted.valid.map { list([$0.low, $0.high]) },
            "mask": wanted.mask == .none ? "none" : nil,
            "index": index,
            "select": scene == nil ? series.select(for: index) : nil,
            "out": ["mosaic", "mosaic-2"].first { !FileManager.default.fileExists(atPath: $0) }
                ?? "mosaic-of-\(index)",
        ]
        let words =
            wanted.scenes.filter { !series.lacking.contains($0) }
            + options.flatMap { name, value in value.map { ["--\(name)", $0] } ?? [] }
        return (["arbutus", "run"] + words.map(Self.forShell)).joined(separator: " ")
    }

    /// Returns an area of about 500 × 500 pixels in the middle of a scene.
    private static func sampleArea(in scene: FoundScene, _ grids: [Grid]) -> Area? {
        // If PROJ cannot transform a grid, the footprint is used instead.
        var areas = grids.compactMap { grid in
            let window = PixelWindow(
                x: grid.columns / 2 - 256, y: grid.rows / 2 - 256, width: 512, height: 512)
            return try? Area(covering: grid.bounds(of: window.intersection(grid.window)), in: grid.crs)
        }.filter { $0.north - $0.south < 20 && (!$0.crossesAntimeridian || scene.footprint == nil) }
        if let ring = scene.footprint?.rings.first {
            func mean(from first: Int) -> Double {
                let values: [Double] = stride(from: first, to: ring.count, by: 2).map { ring[$0] }
                return values.reduce(0, +) / Double(ring.count / 2)
            }
            let (x, y) = (mean(from: 0), mean(from: 1))
            areas.append(
                Area(
                    west: max(-180, x - 0.1), south: max(-90, y - 0.1), east: min(180, x + 0.1),
                    north: min(90, y + 0.1)))
        }
        func short(_ degrees: Double) -> Double { (degrees * 1e5).rounded() / 1e5 }
        return (areas.first { scene.footprint?.touches($0) ?? true } ?? areas.first).map {
            Area(west: short($0.west), south: short($0.south), east: short($0.east), north: short($0.north))
        }
    }

    private static func forShell(_ word: String) -> String {
        if word.allSatisfy({ $0.isLetter || $0.isNumber || "_-.,/:=+@".contains($0) }) { return word }
        if word.contains("'"), !word.contains(where: "\"$`\\!".contains) { return "\"\(word)\"" }
        return "'\(word.replacing("'", with: "'\\''"))'"
    }
}

extension SeriesDescription {
    /// Chooses a compositing method for a series. A median makes no sense for a categorical band.
    fileprivate func select(for index: String) -> String? {
        let name = FormulaNames.quotedIfNeeded(String(index.prefix { $0 != "," }))
        let band = bandNumbers == nil ? bands.first { $0.names[0] == name } : bands.first
        let isUndatedSeries = undated.count > 1 && grids.count == 1 && band?.scenes ?? scenes > 1
        guard dates?.count ?? 0 > 1 || isUndatedSeries else { return nil }
        return band?.facts?.isClasses?.value != true ? "median" : undated.isEmpty ? "newest" : "mode"
    }
}
