import Blobs
import Plans
import Projection
import Requests
import Synchronization
import Tables
import Writers

// Writes the CSV tables of a zonal statistics job from the results of its tasks.

extension MosaicPlan {
    /// The file names of the plan's tables, without the extension.
    var tableNames: [String] { listsPixels ? ["pixels"] : variables.map(\.name) }

    /// A placeholder output that represents `pixels.csv`, which combines all outputs.
    fileprivate var pixelsOutput: OutputLayer { layers[0].renamed("pixels", title: "Pixels") }
}

/// Writes one table per output, such as `ndvi.csv`, with a row per period and field, or else `pixels.csv`.
///
/// Rows are streamed from the task results, so memory use does not grow with the fields or dates. Tasks are
/// summed in plan order, so that equal plans give equal bytes.
final class FieldTables: Sendable {
    private let plan: MosaicPlan
    private let files: [HashedOutput]
    /// The task results by output name, in the order of the job's periods.
    private let results = Mutex<[String: [PeriodResults]]>([:])
    private let tables: PlannedTables
    private let written = Mutex<[WrittenOutput]>([])

    /// The task results of one output in one period.
    private struct PeriodResults: Sendable {
        let part: RenderedPart
        /// The output's position in the part.
        let index: Int
    }

    /// Creates the tables as temporary files in `folder`.
    init(of plan: MosaicPlan, _ tables: PlannedTables, in folder: OutputFolder) throws {
        self.plan = plan
        self.tables = tables
        files = try plan.tableNames.map { try folder.stream("\($0).csv") }
    }

    /// Adds the next period of the part's outputs.
    func add(_ part: RenderedPart) {
        let listsPixels = plan.listsPixels
        results.withLock { results in
            for (number, layer) in part.job.plan.layers.enumerated() {
                results[listsPixels ? layer.name : layer.variable.name, default: []].append(
                    PeriodResults(part: part, index: number))
            }
        }
    }

    /// Writes the tables, each on a thread of its own.
    ///
    /// - Parameter checkCancellation: is called often, and throws to stop the job.
    func finish(threads: Int, checkCancellation: @escaping @Sendable () throws -> Void) throws
        -> [WrittenOutput]
    {
        let next = Mutex(0)
        try Workers.run(max(1, min(threads, files.count))) { [self] _ in
            while true {
                let number = next.withLock { next in
                    defer { next += 1 }
                    return next
                }
                guard number < files.count else { return }
                var table = TableText(files[number], checkCancellation)
                let layer = plan.listsPixels ? plan.pixelsOutput : plan.variables[number]
                let counts = try plan.listsPixels ? writePixels(to: &table) : write(layer, to: &table)
                let output = WrittenOutput(
                    layer: layer, band: layer.name, period: nil, scenes: [], counts: counts,
                    statistics: .none, cog: nil, png: nil, table: try table.seal())
                written.withLock { $0.append(output) }
            }
        }
        return written.withLock { $0 }
    }

    private func write(_ layer: OutputLayer, to table: inout TableText) throws -> ReasonCounts {
        let fields = tables.fields
        let outlines = tables.fieldsByZone
        var areaCells = AreaCells(plan)
        let format = RowFormat(plan.rules.statistics)
        let titles = format.titles + areaCells.titles
        table.text += TableCell.line(titles + TableCell.titles(of: fields.kept, beside: titles))
        let labels = FieldLabels(fields)
        let areas = outlines.map(\.areas)
        let hasClasses = plan.rules.areas?.by != nil
        var counts = [Double](repeating: 0, count: Reason.allCases.count)
        var fieldsByWindow: [TaskWindowKey: [Int]] = [:]
        for period in results.withLock({ $0[layer.name, default: []] }) {
            let plan = period.part.job.plan.during(periodOf: period.part.job.plan.layers[period.index])
            let zones = plan.zonePlans
            let dateCells = zip(zones, outlines).map { DateCells(of: $1, in: $0, of: plan) }
            let withoutScenes = DateCells.text(plan.days(ofMosaic: 0), scenes: 0)
            var records = FieldRecords(period.part, index: period.index, fields: &fieldsByWindow)
            for (field, zoneAndIndex) in plan.zoneAndIndexOfFields(ofMosaic: 0).enumerated() {
                try table.flush()
                let dates = zoneAndIndex.map { dateCells[$0].cells(of: $1) } ?? withoutScenes
                let area = zoneAndIndex.map { areas[$0][$1] } ?? fields.areas[field]
                if let record = try records.takeFormatted(
                    field, { labels.addRow(of: field, dates, $0, to: &table.text) })
                {
                    FieldRow(record, area: area).addPixels(to: &counts)
                    continue
                }
                var classified = 0.0
                try records.forEachSum(of: field) { key, measured in
                    var sum = measured
                    var pixels = key == nil ? area - classified : measured.ground.pixels
                    if key != nil {
                        classified += pixels
                    } else if hasClasses {
                        // This is the row of the pixels without a class. It is omitted if it would be empty.
                        let measuredPixels = sum.record.weight + sum.record.masked + sum.record.noData
                        let unmeasuredPixels = pixels - sum.ground.pixels
                        if plan.rules.clip != nil, classified > 0 { pixels = measuredPixels }
                        guard classified == 0 || measuredPixels > 0 || pixels > 1e-6 * area else { return }
                        if plan.rules.clip == nil, unmeasuredPixels > 1e-6 * area {
                            sum.ground.addUnseen(
                                squareMetres: try unmeasuredPixels
                                    * (zoneAndIndex.map {
                                        try zones[$0].grid.pixelArea(amid: outlines[$0].window(of: $1))
                                    } ?? plan.grid.pixelArea(amid: fields.window(of: field))))
                        }
                    }
                    let row = FieldRow(sum.record, area: pixels)
                    var cells =
                        sum.formattedCells
                        ?? Array(unsafeUninitializedCapacity: FieldRow.maxBytes) {
                            $1 = row.writeStatistics(
                                format, quantiles: sum.quantiles(for: format), to: $0.baseAddress!)
                        }
                    cells += try areaCells.cells(of: sum, key)
                    cells.withUnsafeBytes { labels.addRow(of: field, dates, $0, to: &table.text) }
                    row.addPixels(to: &counts)
                }
            }
        }
        return Self.rounded(counts)
    }

    private static func rounded(_ counts: [Double]) -> ReasonCounts {
        var total = ReasonCounts()
        for reason in Reason.allCases {
            // A field that covers a fraction of one pixel still counts as having a value.
            let count = counts[Int(reason.rawValue)]
            total[reason] = max(reason == .valid && count > 0 ? 1 : 0, Int(count.rounded()))
        }
        return total
    }

    private func writePixels(to table: inout TableText) throws -> ReasonCounts {
        let results = results.withLock { $0 }
        let readerCount = plan.layers.count * plan.mosaicCount
        var fieldsByWindow: [TaskWindowKey: [Int]] = [:]
        // The columns have the names and the order of the corresponding rasters.
        let columns = (0..<plan.mosaicCount).flatMap { period in
            plan.layers.compactMap { layer in
                results[layer.name].map { series in
                    PixelTable.Column(
                        name: plan.period(ofMosaic: period).map { layer.during($0).name } ?? layer.name,
                        records: FieldRecords(
                            series[period].part, index: series[period].index, readerCount: readerCount,
                            fields: &fieldsByWindow)
                    )
                }
            }
        }
        var pixels = PixelTable(plan, tables, columns)
        return try pixels.write(to: &table)
    }
}

/// Buffers the text of a table and writes it to its file.
struct TableText {
    var text: [UInt8] = []
    private let file: HashedOutput
    private let checkCancellation: @Sendable () throws -> Void

    init(_ file: HashedOutput, _ checkCancellation: @escaping @Sendable () throws -> Void) {
        self.file = file
        self.checkCancellation = checkCancellation
    }

    /// Writes the buffered text to the file once it exceeds `bytes`.
    mutating func flush(above bytes: Int = 1 << 18) throws {
        guard text.count > bytes else { return }
        try checkCancellation()
        try text.withUnsafeBytes { try file.writer.append($0) }
        text.removeAll(keepingCapacity: true)
    }

    mutating func seal() throws -> WrittenFile {
        try flush(above: 0)
        return try file.seal()
    }
}
