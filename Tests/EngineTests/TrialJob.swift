import Blobs
import CGDAL
import Foundation
import Plans
import Requests
import Scenes

@testable import Basics
@testable import Engine
@testable import Files
@testable import Formats
@testable import Platform
@testable import Projection
@testable import Writers

/// A small test band that can be written as a GeoTIFF. By default, its top left corner is at (600000,
/// 5100000) in UTM zone 33.
struct TinyBand {
    private(set) var columns: Int
    private(set) var rows: Int
    private(set) var samples: [Double]
    var pixel = 10.0
    var left = 600_000.0
    var top = 5_100_000.0
    var crs = "EPSG:32633"
    var type = GDT_UInt16
    var nodata: Double?
    /// Creation options of GDAL's GTiff driver.
    var options: [String] = []

    init(_ rows: [Double]..., pixel: Double = 10, type: GDALDataType = GDT_UInt16) {
        self.init(columns: rows[0].count, rows: rows.count) { x, y in rows[y][x] }
        self.pixel = pixel
        self.type = type
    }

    init(columns: Int, rows: Int, value: (_ x: Int, _ y: Int) -> Double) {
        self.columns = columns
        self.rows = rows
        samples = [Double](repeating: 0, count: columns * rows)
        samples.withUnsafeMutableBufferPointer { all in
            guard let first = all.baseAddress else { return }
            countUp(to: rows) { y in
                let line = first + y * columns
                countUp(to: columns) { line[$0] = value($0, y) }
            }
        }
    }

    /// Returns a copy with other samples.
    func filled(_ lines: [[Double]]) -> TinyBand {
        with {
            ($0.columns, $0.rows) = (lines[0].count, lines.count)
            $0.samples = lines.reduce(into: []) { $0.append(contentsOf: $1) }
        }
    }

    /// Returns a copy that is shifted by the given distance.
    func moved(x: Double, y: Double) -> TinyBand {
        with {
            $0.left += x
            $0.top += y
        }
    }

    func with(_ change: (inout TinyBand) -> Void) -> TinyBand {
        var copy = self
        change(&copy)
        return copy
    }

    func write(_ path: String) throws {
        GDALRuntime.start()
        var list: UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>?
        for option in options { list = CSLAddString(list, option) }
        defer { CSLDestroy(list) }
        let driver = GDALGetDriverByName("GTiff")
        guard let dataset = GDALCreate(driver, path, Int32(columns), Int32(rows), 1, type, list) else {
            throw RasterError("the test cannot write \(path)")
        }
        defer { GDALClose(dataset) }
        var transform = [left, pixel, 0, top, 0, -pixel]
        GDALSetGeoTransform(dataset, &transform)
        let system = try CoordinateSystem(text: crs)
        withExtendedLifetime(system) { _ = GDALSetSpatialRef(dataset, system.handle) }
        let band = GDALGetRasterBand(dataset, 1)
        if let nodata { GDALSetRasterNoDataValue(band, nodata) }
        var values = samples
        let done = GDALRasterIO(
            band, GF_Write, 0, 0, Int32(columns), Int32(rows), &values, Int32(columns), Int32(rows),
            GDT_Float64,
            0, 0)
        guard done == CE_None else { throw RasterError("the test cannot write samples of \(path)") }
    }
}

/// A test job: a request and a temporary folder for its scenes, blob store and outputs. It is planned and run
/// as by `arbutus run`, and the folder is deleted on deinitialisation.
final class TrialJob {
    let folder: String
    var request = MosaicRequest()
    /// The folder name of the blob store. Change it to start with an empty cache.
    var storeName = "store"
    /// Set this to read each file's header only once, if a test plans many jobs over the same scenes.
    var descriptions: DescriptionCache?

    init() throws {
        folder = NSTemporaryDirectory() + "arbutus-trial-" + UUID().uuidString
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        request.png = false
        request.provenance = true
    }

    deinit {
        do { try FileManager.default.removeItem(atPath: folder) } catch {
            print("left behind: \(folder): \(error)")
        }
    }

    /// Writes a folder of band files (`B04`, `SCL`, …) and adds it to the request.
    @discardableResult
    func scene(_ name: String, _ bands: [String: TinyBand], item: String? = nil) throws -> String {
        let path = "\(folder)/\(name)"
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        for (band, samples) in bands { try samples.write("\(path)/\(band).tif") }
        if let item { try item.write(toFile: path + "/item.json", atomically: true, encoding: .utf8) }
        request.scenes.append(path)
        return path
    }

    /// Requests one output, "shown", with the given formula and the range 0 to 1.
    func setFormula(_ formula: String) {
        request.expressions = [NamedExpression(name: "shown", formula: formula)]
        request.range = ValueRange(low: 0, high: 1)
    }

    func store(limit: Int = 1 << 30) throws -> BlobStore {
        try BlobStore(folder: "\(folder)/\(storeName)", limit: limit)
    }

    /// - Parameter edge: the side of a task in pixels, or nil for the planner's choice.
    func job(edge: Int? = nil) throws -> RenderPlan {
        var work = PlanningWork(threads: MachineSize.cores)
        work.cache = descriptions
        let planned = try JobPlanner(request).planned(work: work)
        var plan = planned.plan
        if let edge {
            plan = MosaicPlan(
                grid: plan.grid, scenes: plan.scenes, extents: plan.extents, layers: plan.layers,
                rules: plan.rules, taskEdge: edge, result: plan.result)
        }
        return RenderPlan(request: request, plan: plan, fingerprint: "test", sources: planned.sources)
    }

    func run(
        threads: Int = 1, edge: Int? = nil, memory: Int = 1 << 31, into output: String = "out",
        stop: @escaping @Sendable () -> Bool = { false }
    ) throws -> TrialResult {
        let runner = JobRunner(
            job: try job(edge: edge), store: try store(),
            limits: MachineLimits(threads: threads, memory: memory))
        let path = "\(folder)/\(output)"
        return TrialResult(summary: try runner.run(into: path, stop: stop), folder: path, trial: self)
    }

    /// Names in the folder `output`, hidden ones included.
    func names(in output: String = "out") throws -> [String] {
        let path = "\(folder)/\(output)"
        guard FileManager.default.fileExists(atPath: path) else { return [] }
        return try FileManager.default.contentsOfDirectory(atPath: path).sorted()
    }
}

/// The summary and output files of a run, read back with GDAL.
struct TrialResult {
    let summary: JobSummary
    let folder: String
    /// Keeps the temporary folder alive.
    let trial: TrialJob

    var product: JobSummary.Output { summary.products[0] }

    /// Reads an output's pixels in row order, or those of an overview (0 is the largest).
    func values(_ name: String? = nil, band: Int = 1, overview: Int? = nil) throws -> [Float] {
        try read("\(name ?? product.name).tif", band: band, GDT_Float32, Float(0), overview: overview)
    }

    /// Rows × columns of a band of any file.
    func values(file name: String, band: Int) throws -> [Float] {
        try read(name, band: band, GDT_Float32, Float(0))
    }

    /// Reads an index's reasons in row order, for the first `count` pixels. It needs `--provenance`.
    func reasons(of index: Int = 0, count: Int = .max) throws -> [Reason] {
        let byNumber = Dictionary(
            uniqueKeysWithValues: Reason.allCases.map { (ProvenanceWriter.number(of: $0.rawValue), $0) })
        let numbers = try read("provenance.tif", band: index * 3 + 3, GDT_UInt16, UInt16(0))
        return numbers.prefix(count).map { byNumber[$0]! }
    }

    /// Rows × columns of scene numbers from 1, or of how many scenes there are; 0 without a value.
    func scenes(of index: Int = 0) throws -> [UInt16] {
        try read("provenance.tif", band: index * 3 + 1, GDT_UInt16, UInt16(0))
    }

    func bytes(_ name: String) throws -> Data {
        try Data(contentsOf: URL(fileURLWithPath: "\(folder)/\(name)"))
    }

    private func read<T: BitwiseCopyable>(
        _ name: String, band number: Int, _ type: GDALDataType, _ zero: T, overview: Int? = nil
    ) throws -> [T] {
        let dataset = try Dataset(opening: "\(folder)/\(name)")
        return try withExtendedLifetime(dataset) {
            var band = try dataset.band(number)
            if let overview { band = GDALGetOverview(band, Int32(overview)) }
            let (width, height) = (GDALGetRasterBandXSize(band), GDALGetRasterBandYSize(band))
            var pixels = [T](repeating: zero, count: Int(width) * Int(height))
            let done = pixels.withUnsafeMutableBytes {
                GDALRasterIO(
                    band, GF_Read, 0, 0, width, height, $0.baseAddress, width, height, type, 0, 0)
            }
            guard done == CE_None else { throw RasterError("cannot read \(name) back") }
            return pixels
        }
    }
}

/// Whether two rows of pixels are equal within `tolerance`, NaN equal to NaN.
func equal(_ a: [Float], _ b: [Float], tolerance: Float = 1e-7) -> Bool {
    guard a.count == b.count else { return false }
    var isEqual = true
    countUp(to: a.count) { pixel in
        let (one, other) = (a[pixel], b[pixel])
        if !(one.isNaN ? other.isNaN : (one - other).magnitude <= tolerance) { isEqual = false }
    }
    return isEqual
}

/// Returns the message of the error that `body` throws, or an empty string.
func thrownMessage(_ body: () throws -> some Any) -> String {
    do {
        _ = try body()
        return ""
    } catch { return "\(error)" }
}
