import CGDAL
import Foundation
import Plans
import Requests
import TestSupport
import Testing

@testable import Engine
@testable import Files
@testable import Projection

/// Tests that a scene gives the same NDVI and EVI under every common file layout and reflectance encoding.
///
/// To cover another convention, add a line to `SceneConvention.all`. Where the metadata leave the encoding
/// ambiguous, a warning must name what is missing.
struct ConventionTests {
    @Test(arguments: SceneConvention.all) func theSceneHasItsValuesHoweverItIsWritten(
        _ convention: SceneConvention
    ) throws {
        let trial = try TrialJob()
        trial.request.scenes = [try convention.write("\(trial.folder)/in")]
        trial.request.indices = ["ndvi", "evi"]
        trial.request.mask = .none
        trial.request.provenance = false
        if let missing = convention.warning {
            #expect(try trial.job().plan.scenes[0].warnings.contains { $0.contains(missing) })
            return
        }
        let outcome = try trial.run()
        let land = ReferenceScene.pixels
        for (name, formula) in [("ndvi", ReferenceScene.ndvi), ("evi", ReferenceScene.evi)] {
            let values = try outcome.values(name)
            let wrong = zip(values, land).filter { value, pixel in
                guard let pixel else { return !value.isNaN }
                return !(abs(Double(value) - formula(pixel)) < convention.tolerance)
            }
            #expect(
                wrong.isEmpty,
                "\(name): \(wrong.count) of \(land.count), such as \(wrong.first.map { "\($0)" } ?? "")")
        }
    }

    /// An archive subtracted the offset of 1000 from unsigned integers, so negative values wrapped around.
    @Test func wrappedNegativeValuesAreNotReadAsBright() throws {
        let trial = try TrialJob().unmasked
        let item = #"""
            {"type": "Feature", "id": "S2A_33TWM_20230815_0_L2A", "collection": "sentinel-2-l2a",
             "properties": {"datetime": "2023-08-15T09:50:31Z", "earthsearch:boa_offset_applied": true},
             "assets": {"red": {"href": "./red.tif"}, "nir": {"href": "./nir.tif"}}}
            """#
        try trial.scene(
            "a", ["red": TinyBand([65_036, 500, 0, 65_036]), "nir": TinyBand([300, 1500, 300, 65_336])],
            item: item)
        let outcome = try trial.run()
        #expect(equal(try outcome.values(), [1, 0.5, .nan, .nan]))
    }
}

/// Reflectances of a small piece of land, the same at each run; a strip on the left has no data.
private enum ReferenceScene {
    static let side = 40
    static let bands = ["blue", "red", "nir"]

    /// The blue, red and near infrared reflectance of each pixel, or nil for nodata.
    static let pixels: [[Double]?] = {
        var state: UInt64 = 7
        func next(_ low: Double, _ high: Double) -> Double {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return low + (high - low) * Double(state >> 33) / Double(1 << 31)
        }
        return (0..<side * side).map { place in
            let land = [next(0.02, 0.06), next(0.03, 0.12), next(0.2, 0.45)]
            return place % side < 5 ? nil : land
        }
    }()

    static func ndvi(_ pixel: [Double]) -> Double { (pixel[2] - pixel[1]) / (pixel[2] + pixel[1]) }
    static func evi(_ pixel: [Double]) -> Double {
        2.5 * (pixel[2] - pixel[1]) / (pixel[2] + 6 * pixel[1] - 7.5 * pixel[0] + 1)
    }
}

/// How reflectance is stored as numbers.
struct ReflectanceEncoding: Sendable {
    var type = GDT_UInt16
    /// number = reflectance · factor + added
    var factor = 1e4
    var added = 0.0
    /// The value of nodata pixels.
    var fill = 0.0
    var isFillNamed = true
    /// The file's own scale and offset.
    var tags: (scale: Double, offset: Double)?

    static let plain = ReflectanceEncoding()
    static let added = ReflectanceEncoding(added: 1000)
    static let signed = ReflectanceEncoding(type: GDT_Int16, fill: -9999)
    static let landsat = ReflectanceEncoding(factor: 1 / 2.75e-5, added: 0.2 / 2.75e-5)
    static let reflectance = ReflectanceEncoding(type: GDT_Float32, factor: 1, fill: .nan)

    func with(_ change: (inout ReflectanceEncoding) -> Void) -> ReflectanceEncoding {
        var copy = self
        change(&copy)
        return copy
    }

    /// Writes some of the land's bands into one file.
    func write(_ bands: [Int], named names: [String] = [], to path: String) throws {
        GDALRuntime.start()
        let side = Int32(ReferenceScene.side)
        try FileManager.default.createDirectory(
            atPath: URL(filePath: path).deletingLastPathComponent().path, withIntermediateDirectories: true)
        let driver = GDALGetDriverByName("GTiff")
        let file = try unwrap(GDALCreate(driver, path, side, side, Int32(bands.count), type, nil))
        defer { GDALClose(file) }
        var transform = [600_000.0, 10, 0, 5_100_000, 0, -10]
        GDALSetGeoTransform(file, &transform)
        let system = try CoordinateSystem(text: "EPSG:32633")
        withExtendedLifetime(system) { _ = GDALSetSpatialRef(file, system.handle) }
        for (place, band) in bands.enumerated() {
            let target = GDALGetRasterBand(file, Int32(place + 1))
            if isFillNamed, !fill.isNaN { GDALSetRasterNoDataValue(target, fill) }
            if let tags {
                GDALSetRasterScale(target, tags.scale)
                GDALSetRasterOffset(target, tags.offset)
            }
            if names.indices.contains(place) { GDALSetDescription(target, names[place]) }
            var values = ReferenceScene.pixels.map { pixel in pixel.map { $0[band] * factor + added } ?? fill
            }
            let done = GDALRasterIO(
                target, GF_Write, 0, 0, side, side, &values, side, side, GDT_Float64, 0, 0)
            try #require(done == CE_None)
        }
    }
}

/// One convention for storing the test scene: its file layout, band names and encoding.
struct SceneConvention: CustomTestStringConvertible, Sendable {
    var testDescription: String
    /// The text that a warning must contain if the metadata leave the encoding ambiguous.
    var warning: String?
    /// How far values may be off, where numbers are rounded.
    var tolerance = 0.02
    /// Writes the scene below a folder and returns its path.
    var write: @Sendable (_ folder: String) throws -> String

    /// A file for each band: `NAME.tif` in a folder, the names in the order blue, red, near infrared.
    static func folder(
        _ words: String, _ folder: String, _ names: [String], _ numbers: ReflectanceEncoding,
        warning: String? = nil,
        item: String? = nil, tolerance: Double = 0.02
    ) -> SceneConvention {
        SceneConvention(testDescription: words, warning: warning, tolerance: tolerance) { place in
            for (band, name) in names.enumerated() {
                try numbers.write([band], to: "\(place)/\(folder)/\(name).tif")
            }
            try item?.write(toFile: "\(place)/\(folder)/item.json", atomically: true, encoding: .utf8)
            return "\(place)/\(folder)"
        }
    }

    /// All bands in one file, with descriptions.
    static func stack(
        _ words: String, _ name: String, _ bands: [String], _ numbers: ReflectanceEncoding,
        warning: String? = nil
    )
        -> SceneConvention
    {
        SceneConvention(testDescription: words, warning: warning) { place in
            try numbers.write([0, 1, 2], named: bands, to: "\(place)/\(name).tif")
            return "\(place)/\(name).tif"
        }
    }

    /// An item on disk, with what it says of the product and of each band.
    private static func item(_ properties: String, bands: String = "") -> String {
        let assets = ReferenceScene.bands.map { #""\#($0)": {"href": "./\#($0).tif"\#(bands)}"# }.joined(
            separator: ", ")
        return #"{"type": "Feature", "id": "S2A_33TWM_20230815_0_L2A", "collection": "sentinel-2-l2a", "#
            + #""properties": {"datetime": "2023-08-15T09:50:31Z", \#(properties)}, "assets": {\#(assets)}}"#
    }

    private static let product = "S2A_MSIL2A_20230815T095031_N0509_R079_T33TWM_20230815T155057"
    private static let old = "S2A_MSIL2A_20190815T095031_N0213_R079_T33TWM_20190815T155057"
    private static let landsat = "LC08_L2SP_191027_20230815_20230822_02_T1"
    private static let esa = ["B02", "B04", "B08"]
    private static let usgs = ["SR_B2", "SR_B4", "SR_B5"]
    private static let offsets = #", "raster:bands": [{"scale": 0.0001, "offset": -0.1}]"#

    static let all: [SceneConvention] = plain + sentinel2 + items + others

    /// These scenes have only band names, so the encoding must be inferred from the values.
    private static let plain: [SceneConvention] = [
        .folder("ten-thousandths", "a", ReferenceScene.bands, .plain),
        .folder("ten-thousandths with a sign", "a", ReferenceScene.bands, .signed),
        .folder("fill that no tag names", "a", ReferenceScene.bands, .signed.with { $0.isFillNamed = false }),
        .folder("numbers as floats", "a", ReferenceScene.bands, .plain.with { $0.type = GDT_Float32 }),
        .folder("reflectance", "a", ReferenceScene.bands, .reflectance),
        .folder(
            "reflectance in double precision", "a", ReferenceScene.bands,
            .reflectance.with { $0.type = GDT_Float64 }),
        .folder("reflectance, −9999 named", "a", ReferenceScene.bands, .reflectance.with { $0.fill = -9999 }),
        .folder(
            "reflectance, −9999 not named", "a", ReferenceScene.bands,
            .reflectance.with { ($0.fill, $0.isFillNamed) = (-9999, false) }),
        .folder(
            "reflectance, 0 not named", "a", ReferenceScene.bands,
            .reflectance.with { ($0.fill, $0.isFillNamed) = (0, false) }),
        .stack(
            "a stack of reflectance, 0 not named", "a", ReferenceScene.bands,
            .reflectance.with { ($0.fill, $0.isFillNamed) = (0, false) }),
        .folder("per cent", "a", ReferenceScene.bands, .reflectance.with { $0.factor = 100 }),
        .stack("a stack in per cent", "a", ReferenceScene.bands, .reflectance.with { $0.factor = 100 }),
        .folder(
            "per cent with a sign", "a", ReferenceScene.bands, .signed.with { $0.factor = 100 },
            tolerance: 0.15),
        .folder(
            "scale and offset in the tags", "a", ReferenceScene.bands,
            .added.with { $0.tags = (1e-4, -0.1) }),
        .folder(
            "an offset of numbers in the tags", "a", ReferenceScene.bands,
            .added.with { $0.tags = (1e-4, -1000) }),
        .folder("the divisor as scale", "a", ReferenceScene.bands, .plain.with { $0.tags = (10_000, 0) }),
        .folder(
            "the scale left behind on reflectance", "a", ReferenceScene.bands,
            .reflectance.with { $0.tags = (1e-4, 0) }
        ),
        .stack("Landsat's numbers by colour", "a", ReferenceScene.bands, .landsat),
    ]

    private static let sentinel2: [SceneConvention] = [
        .folder("a product's folder", product, esa, .added),
        .folder("a product's folder of before the offset", old, esa, .plain),
        .folder("a product's folder as floats", product, esa, .added.with { $0.type = GDT_Float32 }),
        .folder("reflectance in a product's folder", product, esa, .reflectance),
        .folder("per cent in a product's folder", product, esa, .reflectance.with { $0.factor = 100 }),
        .stack("a stack named as its product", product, esa, .added),
        .stack("an export of Earth Engine", "S2_SR_HARMONIZED", ["B2", "B4", "B8"], .plain),
        .stack(
            "an export as floats", "S2_SR_HARMONIZED", ["B2", "B4", "B8"],
            .plain.with { $0.type = GDT_Float64 }),
        .folder("bands without a product's name", "s2", esa, .added, warning: "offset=-1000"),
        .folder(
            "Theia", "SENTINEL2A_20230815-095031-461_L2A_T33TWM_C_V3-1",
            ["B2", "B4", "B8"].map { "SENTINEL2A_20230815-095031-461_L2A_T33TWM_C_V3-1_FRE_\($0)" },
            .signed.with { $0.fill = -10_000 }),
    ]

    private static let items: [SceneConvention] = [
        .folder(
            "Earth Search, applied", "a", ReferenceScene.bands, .plain,
            item: item(#""earthsearch:boa_offset_applied": true"#, bands: offsets)),
        .folder(
            "Earth Search, not applied", "a", ReferenceScene.bands, .added,
            item: item(#""earthsearch:boa_offset_applied": false"#, bands: offsets)),
        .folder(
            "Earth Search, wrongly flagged", "a", ReferenceScene.bands, .plain,
            item: item(#""earthsearch:boa_offset_applied": false"#, bands: offsets)),
        .folder(
            "an old baseline with an offset", "a", ReferenceScene.bands, .plain,
            item: item(#""processing:version": "02.13""#, bands: offsets)),
        .folder(
            "the baseline alone", "a", ReferenceScene.bands, .added,
            item: item(#""s2:processing_baseline": "05.09""#)),
        .folder(
            "Copernicus", "a", ReferenceScene.bands, .added,
            item: item(
                #""processing:version": "05.11""#, bands: #", "raster:scale": 0.0001, "raster:offset": -0.1"#)
        ),
        .folder(
            "the divisor in the item", "a", ReferenceScene.bands, .added,
            item: item(
                #""processing:version": "05.11""#, bands: #", "raster:scale": 10000, "raster:offset": -1000"#)
        ),
    ]

    private static let others: [SceneConvention] = [
        SceneConvention(testDescription: "each band in a unit of its own") { place in
            let ways = [
                ReflectanceEncoding.plain.with { $0.tags = (1e-4, 0) },
                ReflectanceEncoding(factor: 20_000, fill: 65_535, tags: (5e-5, 0)), .reflectance,
            ]
            for (band, numbers) in ways.enumerated() {
                try numbers.write([band], to: "\(place)/a/\(ReferenceScene.bands[band]).tif")
            }
            return "\(place)/a"
        },
        .folder("Landsat", landsat, usgs.map { "\(landsat)_\($0)" }, .landsat),
        .folder(
            "Landsat in ten-thousandths", landsat, usgs.map { "\(landsat)_\($0)" }, .signed),
        .folder(
            "Landsat as floats", landsat, usgs.map { "\(landsat)_\($0)" },
            .landsat.with { $0.type = GDT_Float32 }),
        .folder("Landsat as reflectance", landsat, usgs.map { "\(landsat)_\($0)" }, .reflectance),
        .stack("a stack of Landsat", "landsat8", usgs, .landsat),
        .stack("a stack of Landsat in ten-thousandths", "landsat8_2023", usgs, .signed),
        .folder(
            "HLS", "HLS.S30.T33TWM.2023227T095031.v2.0",
            ["B02", "B04", "B08"].map { "HLS.S30.T33TWM.2023227T095031.v2.0.\($0)" },
            .signed.with { $0.tags = (1e-4, 0) }),
    ]
}
