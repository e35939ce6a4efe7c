import Mosaic
import Raster

/// `pixels.csv`: a row for each pixel of each field, and a column for each output and period.
struct PixelTable {
    /// An output in a period.
    struct Column {
        /// As its raster is called.
        let name: String
        var records: FieldRecords
    }

    private let plan: MosaicPlan
    private let fields: FieldOutlines
    private var columns: [Column]
    private var counts = ReasonCounts()
    private var transforms: [CRS: CoordinateTransform] = [:]
    private static let place = ["x", "y", "crs", "longitude", "latitude", "share"]
    /// Pixels whose values of all columns are held at once.
    private static let run = 1024

    init(_ plan: MosaicPlan, _ fields: FieldOutlines, _ columns: [Column]) {
        (self.plan, self.fields, self.columns) = (plan, fields, columns)
    }

    /// - Returns: the values by what became of them.
    /// - Throws: `EngineError` when a blob is damaged.
    mutating func write(to table: inout TableText) throws -> ReasonCounts {
        let names = columns.map(\.name)
        let kept = TableCell.titles(of: fields.kept, beside: ["field"] + Self.place + names)
        // The names of the rasters go first: an expression may be called `x`.
        let place = Self.place.map { names.contains($0) ? "pixel_\($0)" : $0 }
        table.text += TableCell.line(["field"] + kept + place + names)
        let zones = plan.zonePlans
        for (field, place) in plan.fieldPlaces(ofMosaic: 0).enumerated() {
            guard let (zone, own) = place, let outlines = zones[zone].fields else { continue }
            let start = TableCell.text(fields.names[field]) + TableCell.values(of: fields.kept, in: field)
            let tasks = columns.indices.map { columns[$0].records.tasks(of: field) }
            for window in Set(tasks.joined().map(\.window)).sorted(by: { ($0.y, $0.x) < ($1.y, $1.x) }) {
                let numbers = tasks.map { $0.first { $0.window == window }?.number }
                try write(
                    outlines.pixels(of: own, in: window), of: numbers, on: zones[zone].grid, start, to: &table
                )
            }
        }
        return counts
    }

    /// - Parameters:
    ///   - tasks: for each column the one that has the pixels; nil: no scene of its period is there.
    ///   - start: what each row begins with.
    private mutating func write(
        _ pixels: [CoveredPixel], of tasks: [Int?], on grid: Grid, _ start: [UInt8], to table: inout TableText
    ) throws {
        for case (let column, let task?) in tasks.enumerated() {
            try columns[column].records.begin(pixels: pixels.count, of: task)
        }
        let transform = try transforms[grid.crs] ?? CoordinateTransform(from: grid.crs, to: .wgs84)
        transforms[grid.crs] = transform
        let system = grid.crs.name.hasPrefix("EPSG:") ? grid.crs.name : ""
        for first in stride(from: 0, to: pixels.count, by: Self.run) {
            let own = Array(pixels[first...].prefix(Self.run))
            let values = try tasks.enumerated().map { column, task in
                try task.map { try columns[column].records.values(own.count, of: $0) }
            }
            let x = own.map { grid.originX + (Double($0.column) + 0.5) * grid.pixelWidth }
            let y = own.map { grid.originY - (Double($0.row) + 0.5) * grid.pixelHeight }
            var (longitudes, latitudes) = (x, y)
            transform.transform(x: &longitudes, y: &latitudes)
            for place in own.indices {
                table.text += start
                table.text += ",\(x[place]),\(y[place]),\(system)".utf8
                for number in [longitudes[place], latitudes[place], min(1, own[place].share)] {
                    TableCell.put(number, &table.text)
                }
                for column in values {
                    let value = column?[place] ?? .outside
                    counts[value.reason] += 1
                    table.text.append(UInt8(ascii: ","))
                    // As many digits as give the raster's float again.
                    if !value.value.isNaN { table.text += value.value.description.utf8 }
                }
                table.text.append(UInt8(ascii: "\n"))
                try table.flush()
            }
        }
        for case (let column, let task?) in tasks.enumerated() { columns[column].records.finish(task) }
    }
}
