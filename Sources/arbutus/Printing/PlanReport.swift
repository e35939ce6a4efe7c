import Blobs
import Engine
import Foundation
import Mosaic
import Raster

/// What `arbutus plan` shows: the mosaic, its cost, and what was found out about each scene.
struct PlanReport: Codable {
    /// Rows × columns of the mosaic and where they lie.
    var grid: Grid
    var indices: [String]
    /// How many fields a job that makes tables has.
    var fields: Int?
    var select: SelectionRule
    /// Under `--each`: the periods that get a mosaic, with the places of their scenes in `scenes`.
    var periods: [MosaicPeriod]?
    /// Months, step and filling; nil without any.
    var time: String?
    /// The periods that expressions name; nil without any.
    var brackets: [BracketCount]?
    /// What each output holds, where formulas over time make them.
    var outputs: [String]?
    /// Of a table whose scenes lie on several grids: those of its fields. `grid` is then a map of them.
    var fieldGrids: [Grid]?
    var fieldNaming: String?
    var fieldNotes: [String]?
    var tasks: Int
    /// Those of them that the store has.
    var tasksFinished: Int
    /// Side of a task in pixels.
    var taskEdge: Int
    var estimate: JobEstimate
    var threads: Int
    /// Bytes that the job will hold on this machine, at most.
    var memory: Int
    /// In plan order, with the bands that the job reads.
    var scenes: [Scene]
    /// Of the scenes, in the mosaic's CRS.
    var extents: [Bounds]
    /// As what the scenes and their masks were read.
    var readAs: [ReadingCount]?
    /// What the scenes' readers noticed.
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
        indices = plan.indices.map(\.name)
        fields = plan.fields?.count
        (fieldGrids, fieldNaming) = (plan.zones?.map(\.grid), plan.fieldNaming)
        fieldNotes = plan.fieldNotes
        select = plan.rules.select
        periods = plan.periods
        time = plan.rules.time.flatMap { $0.sentence.isEmpty ? nil : $0.sentence }
        brackets = plan.brackets.isEmpty ? nil : plan.brackets
        outputs = plan.hasTimeFormulas ? plan.indices.map(Self.shown) : nil
        tasks = job.parts.reduce(0) { $0 + $1.plan.tasks.count }
        tasksFinished = finished.count
        taskEdge = plan.taskEdge
        estimate = JobEstimate(job, finished: finished, threads: threads)
        scenes = plan.scenes.map(\.withoutSecrets)
        extents = plan.extents
        (readAs, warnings) = (plan.readings, plan.warnings)
    }

    /// The report as tables.
    ///
    /// - Parameter width: of the terminal; nil: lines may have any length.
    func text(width: Int? = nil) -> String {
        let scenes = width.map(sceneTable.text(width:)) ?? sceneTable.text
        let text = ([overview, "", scenes] + warnings.map { "warning: " + Terminal.sentence($0) }).joined(
            separator: "\n")
        return width.map { Wrapping.hanging(text, width: $0) } ?? text
    }

    private var overview: String {
        var table = Table([.left, .left])
        for (place, grid) in (fieldGrids ?? [grid]).enumerated() {
            let size = Self.shown(grid.pixelWidth) + " × " + Self.shown(grid.pixelHeight)
            table.add(
                place > 0 ? "" : fields == nil ? "mosaic" : "grid",
                "\(grid.columns) × \(grid.rows) pixels of \(size), \(grid.crs.title)")
        }
        table.add("extent", Self.shown(grid.bounds))
        if let fields { table.add("fields", "\(fields)") }
        if let fieldNaming { table.add("", Terminal.printable(fieldNaming)) }
        for note in fieldNotes ?? [] { table.add("", Terminal.sentence(note)) }
        for (place, line) in (readAs ?? []).flatMap(\.lines).enumerated() {
            table.add(place == 0 ? "read as" : "", Terminal.printable(line))
        }
        table.add("indices", indices.joined(separator: ", "))
        for output in outputs ?? [] { table.add("", Terminal.printable(output)) }
        table.add("selection", select.rawValue)
        if let time { table.add("dates", time) }
        for bracket in brackets ?? [] {
            table.add("[\(bracket.period)]", "\(bracket.dates) date\(bracket.dates == 1 ? "" : "s")")
        }
        if let periods { table.add(fields == nil ? "mosaics" : "periods", Self.shown(periods)) }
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
                + (files.allSatisfy(PeerAddress.isOnDisk) ? "" : ", longer if servers are slow"))
        return table.text
    }

    /// `wet: share of observations, coloured from 0 to 1 (viridis)`.
    private static func shown(_ index: SpectralIndex) -> String {
        if let classes = index.classes { return "\(index.name): \(classes.count) classes" }
        guard !index.isTrueColour else {
            return "\(index.name): \(index.isStretched == true ? "three values" : "reflectance")"
        }
        return
            "\(index.name): \(index.unit.map { $0 + ", " } ?? "")coloured from "
            + "\(shown(index.range.low)) to \(shown(index.range.high)) (\(index.colormap.rawValue))"
    }

    /// `3: 2024-06 (2 scenes), 2024-07 (1 scene), 2024-08 (4 scenes)`; the middle of a long list is left out.
    private static func shown(_ periods: [MosaicPeriod]) -> String {
        var parts = periods.map { period in
            "\(period.name) (\(period.scenes.count) scene\(period.scenes.count == 1 ? "" : "s"))"
        }
        if parts.count > 8 { parts.replaceSubrange(4..<parts.count - 3, with: ["…"]) }
        return "\(periods.count) per index: " + parts.joined(separator: ", ")
    }

    private var sceneTable: Table {
        var table = Table([.left, .left, .left, .right, .left, .right, .left, .left, .left, .left])
        table.add(
            "scene", "product", "date", "cloud", "CRS", "pixel", "radiometry", "no data", "SCL", "extent")
        for (scene, extent) in zip(scenes, extents) {
            let finest = scene.bands.values.map(\.grid).min { $0.pixelWidth < $1.pixelWidth }
            table.add(
                scene.id, Self.product(scene), Self.date(scene.acquired),
                scene.cloudCover.map { "\(Self.shown(($0 * 10).rounded() / 10)) %" } ?? "–",
                finest?.crs.title ?? "–", finest.map { Self.shown($0.pixelWidth) } ?? "–",
                Self.radiometry(scene), Self.nodata(scene), scene.classification == nil ? "no" : "yes",
                Self.shown(extent))
        }
        return table
    }

    private static func product(_ scene: Scene) -> String {
        let baseline = scene.baseline.map { String(format: "%05.2f", $0) }
        let isUsual = scene.sensor != .plain && scene.pass == nil
        return
            ([isUsual ? scene.sensor.rawValue : scene.reading?.product ?? "plain"]
            + [scene.level, scene.tile, baseline].compactMap { $0 })
            .joined(separator: " ")
    }

    /// Each offset and scale that occurs, with the rule that gave it.
    private static func radiometry(_ scene: Scene) -> String {
        let words = scene.bands.values.map { band in
            "(DN \(band.radiometry.offset < 0 ? "−" : "+") \(shown(band.radiometry.offset.magnitude))) × "
                + "\(band.radiometry.scale) (\(band.radiometry.origin.rawValue))"
        }
        return Set(words).sorted().joined(separator: "; ")
    }

    /// The values that stand for no data (Radiometry.md, No data and zero).
    private static func nodata(_ scene: Scene) -> String {
        let values = scene.bands.values.flatMap(\.missing)
        return values.isEmpty ? "NaN" : Set(values).sorted().map(shown).joined(separator: ", ")
    }

    private static func date(_ seconds: Double?) -> String {
        guard let seconds, seconds.magnitude < 1e11 else { return "–" }
        return Date(timeIntervalSince1970: seconds).formatted(.iso8601)
    }

    private static func shown(_ bounds: Bounds) -> String {
        "\(shown(bounds.left)),\(shown(bounds.bottom)) to \(shown(bounds.right)),\(shown(bounds.top))"
    }

    /// At most eight digits after the point, without trailing zeros.
    private static func shown(_ number: Double) -> String {
        var text = String(format: "%.8f", number)
        while text.hasSuffix("0") { text.removeLast() }
        return text.hasSuffix(".") ? String(text.dropLast()) : text
    }
}

extension Scene {
    /// The scene with the addresses of its files as others may see them: a query may hold keys that are no
    /// signature.
    fileprivate var withoutSecrets: Scene {
        var scene = self
        for (name, band) in bands { scene.bands[name]?.file.address = band.file.address.withoutSecrets }
        if let address = classification?.file.address {
            scene.classification?.file.address = address.withoutSecrets
        }
        for (place, part) in (classification?.parts ?? []).enumerated() {
            scene.classification?.parts?[place].file.address = part.file.address.withoutSecrets
        }
        return scene
    }
}
