import CGDAL
import Foundation
import Plans
import Requests
import TestSupport
import Testing

@testable import Basics
@testable import Engine

/// Tests each built-in product with the file names and encoding that its provider uses. To cover another
/// product, add a line to `ProductSample.all`.
struct ProductTests {
    @Test(arguments: ProductSample.all) func aProductHasItsValuesDateAndMask(_ sample: ProductSample) throws {
        let trial = try TrialJob(sample.files, sample.formula)
        // The scene is given as a folder, and as the files that the shell expands from `*.tif`.
        for scenes in [trial.request.scenes]
            + (sample.isListed ? [sample.files.map { "\(trial.folder)/in/\($0.name)" }] : [])
        {
            trial.request.scenes = scenes
            let plan = try trial.job().plan
            try plan.check(answering: trial.request)
            expectEqual(plan.scenes.map(\.reading?.product), [sample.product])
            expectEqual(plan.scenes[0].acquired.map(Timestamp.day), sample.day)
        }
        let values = try trial.run().values()
        #expect(equal(values, sample.values, tolerance: 1e-3), "\(values)")
    }

    @Test func aMultiBandFileFindsTheMaskInItsFolder() throws {
        let trial = try TrialJob(ProductSample.planet8.files)
        trial.request.scenes = ["\(trial.folder)/in/\(ProductSample.planet8.files[0].name)"]
        try expectEqual(trial.reading?.mask, "Planet's UDM2")
    }

    @Test func bandCodesAreResolvedPerProduct() throws {
        let hls = try TrialJob(ProductSample.hls.files, "B08 - nir")
        #expect(equal(try hls.run().values(), [-0.025, .nan], tolerance: 1e-6))
        let files = [("B3", 9000.0), ("B4", 20_000)].map {
            ProductFile("LT05_L2SP_190027_20050715_20200902_02_T1_SR_\($0).TIF", [$1], type: GDT_UInt16)
        }
        #expect(equal(try TrialJob(files, "SR_B4").run().values(), [0.35], tolerance: 1e-6))
        // MODIS has no such band, whatever Sentinel-2 has.
        #expect(
            thrownMessage { try TrialJob(ProductSample.modis.files, "B8A").job() }.contains(
                "has no band b8a; it has green"))
    }

    @Test func twoSatellitesInTenMinutesAreTwoObservations() throws {
        let files = ["114349", "115421"].flatMap { time in
            ["B04", "B8A"].map { ProductFile("HLS.S30.T33TWN.2026179T\(time).v2.0.\($0).tif", [900]) }
        }
        let trial = try TrialJob(files)
        trial.request.select = .count
        try expectEqual(trial.run().values(), [2])
    }

    @Test func aPassOverMidnightIsOneDate() throws {
        let trial = try TrialJob()
        for (row, time) in [("084", "2020-01-14T23:59:48Z"), ("085", "2020-01-15T00:00:12Z")] {
            let item = """
                {"type": "Feature", "id": "LC08_L2SP_091\(row)", "properties": {"datetime": "\(time)",
                 "platform": "landsat-8"}, "assets": {"red": {"href": "red.tif"}, "nir": {"href": "nir.tif"}}}
                """
            try trial.scene(row, ["red": TinyBand([9000]), "nir": TinyBand([20_000])], item: item)
        }
        trial.request.each = .date
        try expectEqual(trial.job().plan.periods.map(\.name), ["2020-01-14"])
    }

    @Test func aCustomProfileIsUsed() throws {
        let trial = try TrialJob(
            [
                ProductFile("cam_03.07.2024_image.tif", [100, 100], [300, 300], [-20, 5]),
                ProductFile("cam_03.07.2024_qa.tif", [1, 4], type: GDALByte),
            ], "ndvi + heat")
        trial.request.product = """
            name: camera
            files: "cam_{dd}.{mm}.{yyyy}_*"
            scale: 0.001
            bands: {red: {number: 1}, nir: {number: 2}, heat: {number: 3, scale: 0.5, offset: 1}}
            stack: image
            masks: [{names: qa, flags: [{is: cloud, bits: 2}]}]
            """
        #expect(equal(try trial.run().values(), [-8.5, .nan]))
        try expectEqual(trial.job().plan.scenes[0].acquired.map(Timestamp.day), "2024-07-03")
        try expectEqual(trial.reading?.evidence, .request)
    }

    // MARK: Plain numbers

    @Test func aFolderOfGeoTIFFsIsASeriesUnderItsOwnNames() throws {
        let trial = try TrialJob(
            [
                ProductFile("temp_2020-01.tif", [-50, 0, -99], nodata: -99, scale: 0.1),
                ProductFile("rain_2020-01.tif", [1, 1, 1]),
                ProductFile("temp_2020-02.tif", [-10, 0, 20], nodata: -99, scale: 0.1),
                ProductFile("rain_2020-02.tif", [0, 1, 1]),
                ProductFile("temp_error_2020-01.tif", [7, 7, 7]),
            ], "mean(temp) + sum(rain)")
        #expect(equal(try trial.run().values(), [-2, 2, 4], tolerance: 1e-6))
        try expectEqual(trial.reading?.title, "plain numbers")
        try expectEqual(trial.job().plan.warnings, [])
    }

    @Test func scaleSetsWhatIsNotDeclared() throws {
        let trial = try TrialJob([ProductFile("ndvi_20200101.tif", [-2000, 8000])])
        trial.request.scale = 1e-4
        #expect(equal(try trial.run().values(), [-0.2, 0.8]))
        try trial.job().plan.check(answering: trial.request)
        let declared = try TrialJob([ProductFile("ndvi_20200101.tif", [100], scale: 0.004)])
        declared.request.scale = 1e-4
        #expect(equal(try declared.run().values(), [0.4]))
        #expect(try declared.job().plan.warnings[0].contains("`scale` has no effect"))
    }

    @Test func aNetCDFFileHasASceneForEachDate() throws {
        let cube = ProductFile(
            "cube.nc", [10, 20], [30, 40], labels: ["t2m"], scale: 0.5, offset: -10, days: [0, 60])
        let trial = try TrialJob([cube])
        (trial.request.indices, trial.request.each) = (["t2m"], .month)
        let outcome = try trial.run()
        try expectEqual(outcome.values("t2m_2020-01"), [-5, 0, -5, 0])
        try expectEqual(outcome.values("t2m_2020-03"), [5, 10, 5, 10])
    }

    @Test func aMisspeltNameIsPointedAtOnceTheScenesAreKnown() throws {
        let trial = try TrialJob(
            [ProductFile("a.tif", [1], [2], [3], labels: ["red", "nir", "height"])], "nir / hieght")
        #expect(
            thrownMessage { try trial.job() }.contains(
                "at character 7: unknown band \"hieght\"; did you mean height?"))
    }

    // MARK: Custom masks

    private func masked(_ mask: ProductFile, change: (inout MosaicRequest) -> Void = { _ in }) throws
        -> TrialJob
    {
        let trial = try TrialJob([
            ProductFile("a.tif", [500, 500, 500], [1500, 1500, 1500], labels: ["red", "nir"]), mask,
        ])
        trial.request.scenes = Set(["a.tif", mask.name]).sorted().map { "\(trial.folder)/in/\($0)" }
        trial.request.maskFile = "{scene}" + mask.name.dropFirst()
        change(&trial.request)
        return trial
    }

    @Test(arguments: [
        (ProductFile("a_fmask.tif", [1, 2, 3], type: GDALByte, nodata: 0), "Fmask with 1 as clear"),
        (ProductFile("a_SCL.tif", [4, 9, 3], type: GDALByte), "scene classification (SCL)"),
        (ProductFile("a_qa_pixel.tif", [21_824, 22_280, 23_888], type: GDT_UInt16), "Landsat's QA_PIXEL"),
        (ProductFile("a_fmask_binary.tif", [0, 1, 1], type: GDALByte), "0 clear and 1 hidden"),
        (
            ProductFile(
                "a.tif", [500, 500, 500], [1500, 1500, 1500], [0, 1024, 2048],
                labels: ["red", "nir", "QA60"]),
            "QA60"
        ),
        (
            ProductFile(
                "a_x.tif", [1, 0, 0], [0, 0, 0], [0, 0, 1], [0, 0, 0], [0, 0, 0], [0, 1, 0],
                labels: ["clear", "snow", "shadow"], type: GDALByte), "Planet's UDM2"
        ),
    ])
    func aCustomMaskIsDecodedLikeAProductMask(_ mask: ProductFile, _ title: String) throws {
        let trial = try masked(mask)
        #expect(equal(try trial.run().values(), [0.5, .nan, .nan]))
        try expectEqual(trial.reading?.mask, title)
    }

    @Test func aClearSkyMaskIsNotInverted() throws {
        let mask = ProductFile("a_clear.tif", [1, 0, 0], type: GDALByte)
        #expect(thrownMessage { try masked(mask).job() }.contains("cannot tell what the values of the mask"))
        #expect(equal(try masked(mask) { $0.mask = .classes([0]) }.run().values(), [0.5, .nan, .nan]))
    }
}

/// The files of one scene, and the expected values of a formula (NDVI by default).
struct ProductSample: CustomTestStringConvertible, Sendable {
    var product: String
    var day: String
    var files: [ProductFile]
    var formula: String?
    var values: [Float] = [0.75, .nan]
    /// Whether its files may also be given one by one.
    var isListed = true

    var testDescription: String { "\(product): \(files[0].name)" }

    private static func files(
        _ pattern: String, _ bands: KeyValuePairs<String, [Double]>, type: GDALDataType = GDT_Int16,
        scale: Double? = nil
    ) -> [ProductFile] {
        bands.map { ProductFile(pattern.replacing("*", with: $0.key), $0.value, type: type, scale: scale) }
    }

    private static let (red, nir): ([Double], [Double]) = ([500, 500], [3500, 3500])
    private static let strip = "20230701_094512_31_2486_3B_"
    private static let udm2 = ProductFile(
        strip + "udm2_clip.tif", [1, 0], [0, 0], [0, 1], [0, 0], [0, 0], [0, 0], [90, 90], [0, 0],
        type: GDALByte, nodata: 0)

    static let planet8 = ProductSample(
        product: "planetscope-8", day: "2023-07-01",
        files: [
            ProductFile(
                strip + "AnalyticMS_SR_8b_clip.tif", nir, nir, nir, nir, nir, red, red, nir,
                type: GDT_UInt16),
            udm2,
        ])
    static let hls = ProductSample(
        product: "hls-s30", day: "2023-07-06",
        files: files(
            "HLSS30.020_*_doy2023187_aid0001_33N.tif",
            ["B04": red, "B08": [3250, 3250], "B8A": nir, "Fmask": [64, 66]]))
    static let modis = ProductSample(
        product: "modis-reflectance", day: "2020-06-25",
        files: files(
            "MOD09A1.A2020177.h19v04.061.2020340132512_sur_refl_*.tif",
            ["b01": red, "b02": nir, "b04": nir, "state_500m": [8, 9]]))

    static let all: [ProductSample] = [
        planet8, hls, modis,
        ProductSample(
            product: "viirs-vegetation", day: "2020-06-01",
            files: files(
                "VNP13A1.A2020153.h30v10.001.2020170024036_500_m_16_days_*.tif",
                ["NDVI": [-1500, -13_000], "NDVI_fill": red], scale: 10_000), values: [-0.15, .nan]),
        ProductSample(
            product: "planetscope-4", day: "2023-07-01",
            files: [ProductFile(strip + "AnalyticMS_SR.tif", nir, nir, red, nir, type: GDT_UInt16), udm2]),
        ProductSample(
            product: "hls-l30", day: "2023-07-04",
            files: files(
                "HLS.L30.T33TWM.2023185T095031.v2.0.*.tif", ["B04": red, "B05": nir, "Fmask": [64, 72]])),
        ProductSample(
            product: "modis-vegetation", day: "2020-06-01",
            files: files(
                "MYD13A1.A2020153.h30v10.006.2020170024036_*.TIF",
                ["NDVI_B01": [-1500, 900], "RR_B04": red, "VZA_B08": red, "PR_B12": [1, 3]], scale: 10_000),
            values: [-0.15, .nan]),
        ProductSample(
            product: "modis-vegetation", day: "2020-01-17",
            files: [
                ProductFile(
                    "MOD13Q1.061__250m_16_days_EVI_doy2020017_aid0001.tif", [0.4, -0.1], type: GDT_Float32)
            ],
            formula: "evi", values: [0.4, -0.1]),
        ProductSample(
            product: "modis-temperature", day: "2020-07-01",
            files: files(
                "MOD11A1.061_*_doy2020183_aid0001.tif", ["LST_Day_1km": [15_000, 0], "QC_Day": [0, 2]]),
            formula: "lst_day - 273.15", values: [26.85, .nan]),
        ProductSample(
            product: "landsat-8", day: "2023-10-08",
            files: files(
                "LC08_L2SP_033032_20231008_20231017_02_T1_*.TIF",
                [
                    "SR_B4": [9000, 9000], "ST_B10": [44_000, 44_000], "ST_QA": red,
                    "QA_PIXEL": [21_824, 22_280],
                ], type: GDT_UInt16),
            formula: "lwir", values: [299.3929, .nan], isListed: false),
        ProductSample(
            product: "landsat-7", day: "2005-07-15",
            files: files(
                "LT05_L2SP_190027_20050715_20200902_02_T1_*.TIF", ["ST_B6": [44_000, 0]], type: GDT_UInt16),
            formula: "ST_B6", values: [299.3929, .nan]),
        ProductSample(
            product: "landsat-7-old", day: "2012-06-25",
            files: files("LE70350322012177EDC00_*.tif", ["b3": red, "b4": nir, "fmask": [1, 4]])),
        ProductSample(
            product: "landsat-8-old", day: "2014-06-26",
            files: files("LC80350322014177LGN00_*.tif", ["b4": red, "b5": nir, "cfmask": [0, 2]])),
        ProductSample(
            product: "sentinel-1", day: "2020-01-01",
            files: files(
                "S1A_IW_20200101T123456_DVP_RTC30_G_gdufem_AB12_*.tif",
                ["VV": [-10, -8], "VH": [-15, .nan], "area": red], type: GDT_Float32),
            formula: "(vv - vh) / (vv + vh)", values: [-0.2, .nan], isListed: false),
    ]
}
