import Basics
import Plans
import Projection
import Render
import Requests
import Tables

/// Writes `pixels.csv`, with a row for each pixel of each field and a column for each output and period.
struct PixelTable {
    /// An output in a period.
    struct Column {
        /// The column's title, which is the name of the corresponding raster.
        let name: String
        var records: FieldRecords
    }

    private let plan: MosaicPlan
    private let tables: PlannedTables
    private var columns: [Column]
    private var counts = ReasonCounts()
    private var transforms: [CRS: CoordinateTransform] = [:]
    private static let positionColumns = ["x", "y", "crs", "longitude", "latitude", "share"]
    /// The number of pixels whose values are held in memory at once.
    private static let batchSize = 1024

    init(_ plan: MosaicPlan, _ tables: PlannedTables, _ columns: [Column]) {
        self.plan = plan
        self.tables = tables
        self.columns = columns
    }

    /// - Returns: the numbers of valid and missing values, by reason.
    /// - Throws: `EngineError` when a blob is damaged.
    mutating func write(to table: inout TableText) throws -> ReasonCounts {
        let fields = tables.fields
        let names = columns.map(\.name)
        let kept = TableCell.titles(of: fields.kept, beside: ["field"] + Self.positionColumns + names)
        // Output names take precedence, because an expression may be called `x`.
        let positionColumns = Self.positionColumns.map { names.contains($0) ? "pixel_\($0)" : $0 }
        table.text += TableCell.line(["field"] + kept + positionColumns + names)
        let grids = plan.taskGrids
        let outlines = tables.fieldsByZone
        for (field, zoneAndIndex) in plan.zoneAndIndexOfFields(ofMosaic: 0).enumerated() {
            guard let (zone, number) = zoneAndIndex else { continue }
            let start = TableCell.text(fields.names[field]) + TableCell.values(of: fields.kept, in: field)
            let tasks = columns.indices.map { columns[$0].records.tasks(of: field) }
            for window in Set(tasks.joined().map(\.window)).sorted(by: { ($0.y, $0.x) < ($1.y, $1.x) }) {
                let numbers = tasks.map { $0.first { $0.window == window }?.number }
                try write(
                    outlines[zone].pixels(of: number, in: window), of: numbers, on: grids[zone], start,
                    to: &table
                )
            }
        }
        return counts
    }

    /// - Parameters:
    ///   - tasks: the task that has each column's pixels, or nil if no scene of its period covers them.
    ///   - start: the text with which each row begins.
    private mutating func write(
        _ pixels: [CoveredPixel], of tasks: [Int?], on grid: Grid, _ start: [UInt8], to table: inout TableText
    ) throws {
        for case (let column, let task?) in tasks.enumerated() {
            try columns[column].records.begin(pixels: pixels.count, of: task)
        }
        let transform = try transforms[grid.crs] ?? CoordinateTransform(from: grid.crs, to: .wgs84)
        transforms[grid.crs] = transform
        let crsName = grid.crs.name.hasPrefix("EPSG:") ? grid.crs.name : ""
        for first in stride(from: 0, to: pixels.count, by: Self.batchSize) {
            let batch = Array(pixels[first...].prefix(Self.batchSize))
            let values = try tasks.enumerated().map { column, task in
                try task.map { try columns[column].records.values(batch.count, of: $0) }
            }
            let x = batch.map { grid.originX + (Double($0.column) + 0.5) * grid.pixelWidth }
            let y = batch.map { grid.originY - (Double($0.row) + 0.5) * grid.pixelHeight }
            var longitudes = x
            var latitudes = y
            transform.transform(x: &longitudes, y: &latitudes)
            for index in batch.indices {
                table.text += start
                table.text += ",\(x[index]),\(y[index]),\(crsName)".utf8
                for number in [longitudes[index], latitudes[index], min(1, batch[index].share)] {
                    TableCell.put(number, &table.text)
                }
                for column in values {
                    let value = column?[index] ?? .outside
                    counts[value.reason] += 1
                    table.text.append(UInt8(ascii: ","))
                    // The value has enough digits to reproduce the raster's float exactly.
                    if !value.value.isNaN { table.text += value.value.description.utf8 }
                }
                table.text.append(UInt8(ascii: "\n"))
                try table.flush()
            }
        }
        for case (let column, let task?) in tasks.enumerated() { columns[column].records.finish(task) }
    }
}
