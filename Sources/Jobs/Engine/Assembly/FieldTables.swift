import Blobs
import Mosaic
import Raster
import Synchronization

extension MosaicPlan {
    /// Its tables, without their ending.
    var tableNames: [String] { fields?.listsPixels == true ? ["pixels"] : indices.map(\.name) }

    /// What stands for all outputs in a table of pixels.
    fileprivate var pixelsOutput: SpectralIndex { indices[0].called("pixels", title: "Pixels") }
}

/// The tables of a job, one for each index: `ndvi.csv` with a row for each period and field. Or `pixels.csv`.
///
/// Rows are made period by period and field by field while the tasks' records flow past, so that neither
/// fields nor dates take memory. Tasks add up in the order of the plan: equal plans give equal bytes.
final class FieldTables: Sendable {
    private let plan: MosaicPlan
    private let files: [HashedOutput]
    /// In the order of the job's periods, for each index by its name.
    private let mosaics = Mutex<[String: [Mosaic]]>([:])
    private let fields: FieldOutlines
    private let written = Mutex<[IndexProduct]>([])

    /// The periods of an index that one part of the job has rendered.
    private struct Mosaic: Sendable {
        let part: RenderedPart
        /// The index's number in the part.
        let index: Int
    }

    /// The columns of a table of statistics, before those that are kept.
    static let columns = [
        "field", "from", "to", "scenes", "valid", "mean", "std", "min", "max", "p10", "p25", "p50", "p75",
        "p90",
        "masked", "no_data", "no_scene",
    ]

    /// Begins the files in `folder`, unpublished.
    init(of plan: MosaicPlan, _ fields: FieldOutlines, in folder: OutputFolder) throws {
        (self.plan, self.fields) = (plan, fields)
        files = try plan.tableNames.map { try folder.stream("\($0).csv") }
    }

    /// Takes the next period of some indices.
    func add(_ part: RenderedPart) {
        mosaics.withLock { mosaics in
            for (number, index) in part.job.plan.indices.enumerated() {
                mosaics[index.name, default: []].append(Mosaic(part: part, index: number))
            }
        }
    }

    /// Writes the tables, each on a thread of its own.
    ///
    /// - Parameter goOn: asked often; throws when the job is to stop.
    func finish(threads: Int, goOn: @escaping @Sendable () throws -> Void) throws -> [IndexProduct] {
        let next = Mutex(0)
        try Workers.run(max(1, min(threads, files.count))) { [self] _ in
            while true {
                let number = next.withLock { next in
                    defer { next += 1 }
                    return next
                }
                guard number < files.count else { return }
                var table = TableText(files[number], goOn)
                let index = fields.listsPixels ? plan.pixelsOutput : plan.indices[number]
                let counts = try fields.listsPixels ? writePixels(to: &table) : write(index, to: &table)
                let product = IndexProduct(
                    index: index, band: index.name, period: nil, scenes: [], counts: counts,
                    statistics: .none,
                    cog: nil, png: nil, table: try table.seal())
                written.withLock { $0.append(product) }
            }
        }
        return written.withLock { $0 }
    }

    private func write(_ index: SpectralIndex, to table: inout TableText) throws -> ReasonCounts {
        var added = AreaCells(plan)
        let titles = Self.columns + added.titles
        table.text += TableCell.line(titles + TableCell.titles(of: fields.kept, beside: titles))
        let names = fields.names.map(TableCell.text)
        let kept = names.indices.map { TableCell.values(of: fields.kept, in: $0) }
        var counts = [Double](repeating: 0, count: Reason.allCases.count)
        var fieldsByPlace: [TaskPlace: [Int]] = [:]
        for mosaic in mosaics.withLock({ $0[index.name, default: []] }) {
            let plan = mosaic.part.job.plan
            let (days, scenes, zones) = (plan.days(ofMosaic: 0), plan.ownScenes(ofMosaic: 0), plan.zonePlans)
            let outlines = zones.compactMap(\.fields)
            // Taking a plan out of an array copies it, which costs more than a row does.
            let finders = zip(zones, outlines).map { zone, outlines in
                { (field: Int) in zone.scenes(among: scenes, in: outlines.window(of: field)) }
            }
            var records = FieldRecords(mosaic.part, index: mosaic.index, fields: &fieldsByPlace)
            var last: (scenes: [Int], cells: [UInt8])?
            for (field, place) in plan.fieldPlaces(ofMosaic: 0).enumerated() {
                let touching = place.map { finders[$0]($1) } ?? []
                if touching != last?.scenes {
                    // Without periods, scenes elsewhere must not show in a row's dates.
                    let own = plan.periods != nil || touching.isEmpty ? days : plan.days(ofScenes: touching)
                    last = (touching, Array(",\(own.from),\(own.to),\(touching.count)".utf8))
                }
                let area = place.map { outlines[$0].areas[$1] } ?? fields.areas[field]
                var classified = 0.0
                try records.forEachSum(of: field) { key, measured in
                    var (sum, pixels) = (measured, key == nil ? area - classified : measured.ground.pixels)
                    if key != nil {
                        classified += pixels
                    } else if plan.rules.areas?.by != nil {
                        let (seen, unseen) = (
                            sum.record.weight + sum.record.masked + sum.record.noData,
                            pixels - sum.ground.pixels
                        )
                        if plan.rules.clip != nil, classified > 0 { pixels = seen }
                        guard classified == 0 || seen > 0 || pixels > 1e-6 * area else { return }
                        if plan.rules.clip == nil, unseen > 1e-6 * area {
                            sum.ground.addUnseen(
                                squareMetres: try unseen
                                    * (place.map {
                                        try zones[$0].grid.pixelArea(amid: outlines[$0].window(of: $1))
                                    } ?? plan.grid.pixelArea(amid: fields.window(of: field))))
                        }
                    }
                    let row = FieldRow(sum, area: pixels)
                    table.text += names[field]
                    table.text += last?.cells ?? []
                    row.appendStatistics(to: &table.text)
                    table.text += try added.cells(of: sum, key)
                    table.text += kept[field]
                    table.text.append(UInt8(ascii: "\n"))
                    row.addPixels(to: &counts)
                }
                try table.flush()
            }
        }
        var total = ReasonCounts()
        for reason in Reason.allCases {
            // A plot in a coarse pixel has a value, too.
            let count = counts[Int(reason.rawValue)]
            total[reason] = max(reason == .valid && count > 0 ? 1 : 0, Int(count.rounded()))
        }
        return total
    }

    private func writePixels(to table: inout TableText) throws -> ReasonCounts {
        let mosaics = mosaics.withLock { $0 }
        let count = plan.indices.count * plan.mosaicCount
        var fieldsByPlace: [TaskPlace: [Int]] = [:]
        // As the rasters are called, and in their order.
        let columns = (0..<plan.mosaicCount).flatMap { period in
            plan.indices.compactMap { index in
                mosaics[index.name].map { own in
                    PixelTable.Column(
                        name: plan.periods.map { index.during($0[period]).name } ?? index.name,
                        records: FieldRecords(
                            own[period].part, index: own[period].index, beside: count, fields: &fieldsByPlace)
                    )
                }
            }
        }
        var pixels = PixelTable(plan, fields, columns)
        return try pixels.write(to: &table)
    }
}

/// The text of a table on its way to its file.
struct TableText {
    /// What is not written yet.
    var text: [UInt8] = []
    private let file: HashedOutput
    private let goOn: @Sendable () throws -> Void

    /// - Parameter goOn: throws when the job is to stop.
    init(_ file: HashedOutput, _ goOn: @escaping @Sendable () throws -> Void) {
        (self.file, self.goOn) = (file, goOn)
    }

    /// Writes the text when there is enough of it.
    mutating func flush(above bytes: Int = 1 << 18) throws {
        guard text.count > bytes else { return }
        try goOn()
        try text.withUnsafeBytes { try file.writer.append($0) }
        text.removeAll(keepingCapacity: true)
    }

    mutating func seal() throws -> WrittenFile {
        try flush(above: 0)
        return try file.seal()
    }
}
