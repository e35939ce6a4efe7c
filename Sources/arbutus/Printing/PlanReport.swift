import Basics
import Blobs
import Engine
import Foundation
import Plans
import Platform
import Requests

/// The report of `arbutus plan`: the mosaic's grid and outputs, its estimated cost, and each scene's
/// metadata.
struct PlanReport: Codable {
    /// The mosaic's pixel grid.
    var grid: Grid
    var indices: [String]
    /// The number of fields (polygons or points), if the job computes zonal statistics.
    var fields: Int?
    var select: SelectionRule
    /// With `--each`, the periods that get a mosaic. They refer to `scenes` by index.
    var periods: [MosaicPeriod]?
    /// Describes the month filter, temporal resampling and gap filling, if any.
    var time: String?
    /// The periods that expressions select in brackets, as in `ndvi[2020]`, with their numbers of dates.
    var brackets: [BracketCount]?
    /// Describes each output, if the job has temporal expressions.
    var outputs: [String]?
    /// The grids on which fields are measured, if the scenes have several. `grid` then only serves as a map.
    var fieldGrids: [Grid]?
    var fieldNaming: String?
    var fieldNotes: [String]?
    var tasks: Int
    /// The number of tasks whose results are already cached.
    var tasksFinished: Int
    /// The side length of a task in pixels.
    var taskEdge: Int
    var estimate: JobEstimate
    var threads: Int
    /// The upper bound of the job's memory use on this machine, in bytes.
    var memory: Int
    /// The scenes in plan order, with the bands that the job reads.
    var scenes: [Scene]
    /// The extent of each scene in the mosaic's CRS.
    var extents: [Bounds]
    /// The products and mask types that the scenes were recognised as.
    var readAs: [RecognitionCount]?
    var unused: [UnusedInputs]?
    /// The warnings from reading the scenes' metadata.
    var warnings: [String]

    /// - Parameter finished: keys of the tasks that the store has.
    /// - Throws: `EngineError` when the job does not fit in the machine's memory.
    init(_ job: RenderPlan, finished: Set<ContentHash>, limits: MachineLimits) throws {
        let plan = job.plan
        let need = job.memoryNeed
        let isShared = !plan.stopsEarly && plan.tasks.contains { $0.scenes.count > 1 }
        threads = min(try need.threads(within: limits), isShared ? .max : max(1, plan.tasks.count))
        memory = need.bytes(within: limits, threads: threads)
        grid = plan.grid
        indices = plan.variables.map(\.name)
        fields = plan.fieldCount
        fieldGrids = plan.hasZones ? plan.taskGrids : nil
        fieldNaming = plan.fieldNaming
        fieldNotes = plan.fieldNotes
        select = plan.rules.select
        periods = plan.isSeries ? plan.periods : nil
        time = plan.rules.time.flatMap { $0.sentence.isEmpty ? nil : $0.sentence }
        brackets = plan.brackets.isEmpty ? nil : plan.brackets
        outputs = plan.hasTimeFormulas ? plan.layers.map(Self.formatted) : nil
        tasks = job.parts.reduce(0) { $0 + $1.plan.tasks.count }
        tasksFinished = finished.count
        taskEdge = plan.taskEdge
        estimate = JobEstimate(job, finished: finished, threads: threads)
        scenes = plan.scenes.map(\.withoutSecrets)
        extents = plan.extents
        readAs = plan.recognitionCounts
        unused = plan.unused
        warnings = plan.warnings
    }

    /// Turns the report on a survey's sample into one on the whole job.
    mutating func extrapolate(from sample: RenderPlan, to survey: SheetSurvey) throws {
        let sheets = try SheetEstimate(survey, sample: sample, threads: threads)
        grid = survey.grid
        tasks = sheets.tasks
        tasksFinished = 0
        estimate = sheets.estimate
        warnings.insert(sheets.note, at: 0)
    }

    /// The report as tables.
    ///
    /// - Parameter width: the terminal's width, or nil for lines of any length.
    func text(width: Int? = nil) -> String {
        let scenes = width.map(sceneTable.text(width:)) ?? sceneTable.text
        let text = ([overview, "", scenes] + warnings.map { "warning: " + Terminal.userMessage($0) }).joined(
            separator: "\n")
        return width.map { Wrapping.hanging(text, width: $0) } ?? text
    }

    private var overview: String {
        var table = Table([.left, .left])
        for (index, grid) in (fieldGrids ?? [grid]).enumerated() {
            let size = Self.formatted(grid.pixelWidth) + " × " + Self.formatted(grid.pixelHeight)
            table.add(
                index > 0 ? "" : fields == nil ? "mosaic" : "grid",
                "\(grid.columns) × \(grid.rows) pixels of \(size), \(grid.crs.title)")
        }
        table.add("extent", Self.formatted(grid.bounds))
        if let fields { table.add("fields", "\(fields)") }
        if let fieldNaming { table.add("", Terminal.printable(fieldNaming)) }
        for note in fieldNotes ?? [] { table.add("", Terminal.userMessage(note)) }
        for (index, line) in (readAs ?? []).flatMap(\.lines).enumerated() {
            table.add(index == 0 ? "read as" : "", Terminal.printable(line))
        }
        table.add(unused ?? [])
        table.add("indices", indices.joined(separator: ", "))
        for output in outputs ?? [] { table.add("", Terminal.printable(output)) }
        table.add("selection", select.rawValue)
        if let time { table.add("dates", time) }
        for bracket in brackets ?? [] {
            table.add("[\(bracket.period)]", "\(bracket.dates) date\(bracket.dates == 1 ? "" : "s")")
        }
        if let periods { table.add(fields == nil ? "mosaics" : "periods", Self.formatted(periods)) }
        table.add(
            "tasks",
            "\(tasks) of at most \(taskEdge) × \(taskEdge) pixels"
                + (tasksFinished > 0 ? ", \(tasksFinished) finished in earlier runs" : ""))
        table.add("to read", "at most \(Quantity.bytes(estimate.bytesToRead))")
        table.add("memory", "at most \(Quantity.bytes(memory)), \(threads) thread\(threads == 1 ? "" : "s")")
        let low = Quantity.duration(estimate.secondsLow)
        let high = Quantity.duration(estimate.secondsHigh)
        let files = scenes.flatMap { $0.bands.values.map(\.file.address) }
        table.add(
            "time",
            (estimate.secondsHigh < 1
                ? "less than a second" : low == high ? "about \(low)" : "about \(low) to \(high)")
                + (files.allSatisfy { Location(fileOf: $0).isOnDisk } ? "" : ", longer if servers are slow"))
        return table.text
    }

    /// Describes an output, such as `wet: share of observations, coloured from 0 to 1 (viridis)`.
    private static func formatted(_ layer: OutputLayer) -> String {
        if let classes = layer.classes { return "\(layer.name): \(classes.count) classes" }
        guard !layer.isTrueColour else {
            return "\(layer.name): \(layer.isStretched == true ? "three values" : "reflectance")"
        }
        return
            "\(layer.name): \(layer.unit.map { $0 + ", " } ?? "")coloured from "
            + "\(formatted(layer.range.low)) to \(formatted(layer.range.high)) (\(layer.colormap.rawValue))"
    }

    /// Lists periods, such as `2024-06 (2 scenes), 2024-07 (1 scene)`, omitting the middle of a long list.
    private static func formatted(_ periods: [MosaicPeriod]) -> String {
        var parts = periods.map { period in
            "\(period.name) (\(period.scenes.count) scene\(period.scenes.count == 1 ? "" : "s"))"
        }
        if parts.count > 8 { parts.replaceSubrange(4..<parts.count - 3, with: ["…"]) }
        return "\(periods.count) per index: " + parts.joined(separator: ", ")
    }

    private var sceneTable: Table {
        var table = Table([.left, .left, .left, .right, .left, .right, .left, .left, .left, .left])
        table.add(
            "scene", "product", "date", "cloud", "CRS", "pixel", "radiometry", "nodata", "SCL", "extent")
        for (scene, extent) in zip(scenes, extents) {
            let finest = scene.bands.values.map(\.grid).min { $0.pixelWidth < $1.pixelWidth }
            table.add(
                scene.id, Self.product(scene), Self.date(scene.acquired),
                scene.cloudCover.map { "\(Self.formatted(($0 * 10).rounded() / 10)) %" } ?? "–",
                finest?.crs.title ?? "–", finest.map { Self.formatted($0.pixelWidth) } ?? "–",
                Self.radiometry(scene), Self.nodata(scene), scene.classification == nil ? "no" : "yes",
                Self.formatted(extent))
        }
        return table
    }

    private static func product(_ scene: Scene) -> String {
        let baseline = scene.baseline.map { String(format: "%05.2f", $0) }
        let isNamedBySensor = scene.sensor != .plain && scene.pass == nil
        return
            ([isNamedBySensor ? scene.sensor.rawValue : scene.reading?.product ?? "plain"]
            + [scene.level, scene.tile, baseline].compactMap { $0 })
            .joined(separator: " ")
    }

    /// Each offset and scale that occurs, with the rule that gave it.
    private static func radiometry(_ scene: Scene) -> String {
        let formulas = scene.bands.values.map { band in
            "(DN \(band.radiometry.offset < 0 ? "−" : "+") \(formatted(band.radiometry.offset.magnitude))) × "
                + "\(band.radiometry.scale) (\(band.radiometry.origin.rawValue))"
        }
        return Set(formulas).sorted().joined(separator: "; ")
    }

    /// The values that stand for no data (Radiometry.md, Nodata and zero).
    private static func nodata(_ scene: Scene) -> String {
        let values = scene.bands.values.flatMap(\.missing)
        return values.isEmpty ? "NaN" : Set(values).sorted().map(formatted).joined(separator: ", ")
    }

    private static func date(_ seconds: Double?) -> String {
        guard let seconds, seconds.magnitude < 1e11 else { return "–" }
        return Date(timeIntervalSince1970: seconds).formatted(.iso8601)
    }

    private static func formatted(_ bounds: Bounds) -> String {
        "\(formatted(bounds.left)),\(formatted(bounds.bottom)) to "
            + "\(formatted(bounds.right)),\(formatted(bounds.top))"
    }

    /// Formats a number with at most eight decimals and no trailing zeros.
    private static func formatted(_ number: Double) -> String {
        var text = String(format: "%.8f", number)
        while text.hasSuffix("0") { text.removeLast() }
        return text.hasSuffix(".") ? String(text.dropLast()) : text
    }
}

extension Scene {
    /// The scene with secrets removed from its URLs. Even an unsigned URL may have an API key in its query.
    fileprivate var withoutSecrets: Scene {
        var scene = self
        for (name, band) in bands { scene.bands[name]?.file.address = band.file.address.withoutSecrets }
        if let address = classification?.file.address {
            scene.classification?.file.address = address.withoutSecrets
        }
        for (index, part) in (classification?.parts ?? []).enumerated() {
            scene.classification?.parts?[index].file.address = part.file.address.withoutSecrets
        }
        return scene
    }
}
