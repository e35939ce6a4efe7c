import CGDAL
import Foundation
import Plans
import Requests
import TestSupport
import Testing

@testable import Basics
@testable import Engine
@testable import Projection

/// Tests how metadata (nodata, valid range, scale) decide the meaning of a file's pixel values.
/// `test_wrappings.py` covers every file layout.
struct DescriptionTests {
    private static func tagged(_ numbers: [Double], _ type: GDALDataType, _ tags: [String: String])
        -> ProductFile
    {
        ProductFile("v_2020.tif", numbers, type: type).with { $0.tags = tags }
    }

    private static let numbers: [(ProductFile, [Float])] = [
        (tagged([0, 255], GDALByte, [:]), [0, 255]),
        (tagged([5, 254], GDALByte, [:]).with { $0.options = ["PIXELTYPE=SIGNEDBYTE"] }, [5, -2]),
        (tagged([1e12, 0x1p63], GDT_UInt64, [:]), [1e12, 0x1p63]),
        (tagged([2_147_483_646, 2_147_483_647], GDT_Int32, [:]), [0x1p31, .nan]),
        (tagged([-9999, 1], GDT_Float32, [:]).with { $0.nodata = .nan }, [-9999, 1]),
        (tagged([100, 101], GDALByte, ["valid_range": "0, 100", "scale_factor": "0.5"]), [50, .nan]),
        (
            tagged([1, 2, 3, 4, 5, 6], GDT_Int16, ["missing_value": "{1,2,3,4,6}"]),
            [.nan, .nan, .nan, .nan, 5, .nan]
        ),
        // Other readers have failed on these.
        (
            tagged(
                [5000, -2500], GDT_Int16, ["valid_min": "-0.2", "valid_max": "1", "scale_factor": "1e-4"]),
            [0.5, .nan]
        ),
        (tagged([4, 5], GDT_Int16, ["valid_range": "0, 4", "scale_factor": "-1"]), [-4, .nan]),
        (
            tagged([65_530, 65_531], GDT_UInt16, ["valid_range": "{0,-6}", "_FillValue": "-1"]),
            [65_530, .nan]
        ),
        (tagged([0, 1], GDT_Int16, ["_FillValue": "1e20"]), [0, 1]),
        (
            tagged([300.5, 290.5], GDT_Float32, ["valid_range": "7500, 65535", "scale_factor": "0.02"]),
            [300.5, 290.5]
        ),
    ]

    @Test(arguments: numbers) func aFileSaysWhichNumbersAreData(file: ProductFile, wanted: [Float]) throws {
        let values = try TrialJob([file], "v").run().values()
        #expect(equal(values, wanted, tolerance: 1e-6), "\(values)")
        // A layer is read by the same description.
        let trial = try TrialJob([ProductFile("zero_2020.tif", wanted.map { _ in 0 })], "zero + own")
        try file.write(in: trial.folder)
        trial.request.layers = ["own": "\(trial.folder)/\(file.name)"]
        #expect(equal(try trial.run().values(), wanted, tolerance: 1e-6))
    }

    @Test func theUsualFillIsCountedAndCanBeKept() throws {
        let trial = try TrialJob(
            [1, 2].map { ProductFile("rain_2020-0\($0).tif", [-9999, 3, 32_767]) }, "sum(rain)")
        let outcome = try trial.run()
        expectTrue(equal(try outcome.values(), [.nan, 6, .nan]) && outcome.summary.assumedNodata == 4)
        trial.request.nodata = []
        try expectEqual(trial.run().values(), [-19_998, 6, 65_534])
        trial.request.valid = ValueRange(low: 10, high: 20)
        try expectEqual(trial.run().summary.emptyOutputs?.first?.contains("`nodata` and `valid`"), true)
    }

    private static let products: [([ProductFile], String, [Float])] = [
        (
            ["nir": 3000.0, "swir1": 1000].map { ProductFile("gm_2019--P1Y_\($0).tif", [$1]) },
            "mean((nir - swir1)[2019])", [0.2]
        ),
        (["red": 1000.0, "nir08": 3000].map { ProductFile("\($0).tif", [$1]) }, "ndvi", [0.5]),
        (
            ["LST_Day_1km": [15_000.0, 15_000], "QC_Day": [0, 65], "Day_view_angl": [7, 7]].map {
                ProductFile("MOD11A2.061_\($0)_doy2020185_aid0001.tif", $1, nodata: 0)
            },
            "lst_day + day_view_angl where not bit(qc_day, 0)", [307, .nan]
        ),
        (
            ["NDVI": 7000.0, "NDVI_std_dev": 300].map {
                ProductFile("MOD13C2.A2020183.061_250m_\($0).tif", [$1])
            }, "mean(\"250m_NDVI\")", [0.7]
        ),
        (
            [
                ProductFile(
                    "S1A_IW_GRDH_1SDV_20170105T053012_rtc_vv.tif", [0.5, 0, -5], type: GDT_Float32, nodata: -5
                )
            ], "vv", [0.5, .nan, .nan]
        ),
        (
            ["sr_band3": [400.0, 400], "sr_band4": [3600, 3600], "cfmask": [0, 4]].flatMap { band, numbers in
                [110, 126].map { ProductFile("LT50350322008\($0)PAC01_\(band).tif", numbers) }
            }, "sum(ndvi)", [1.6, .nan]
        ),
        ([ProductFile("a.tif", [1], [2], labels: ["Höhe (m)", "year"])], "\"Höhe (m)\" + 'year'", [3]),
    ]

    @Test(arguments: products) func namesAndProfilesSupplyMissingMetadata(
        files: [ProductFile], formula: String, wanted: [Float]
    ) throws {
        let values = try TrialJob(files, formula).run().values()
        #expect(equal(values, wanted, tolerance: 1e-4), "\(values)")
    }

    @Test(arguments: [("landcover", "landcover"), ("map", "map where map != 99")])
    func classesAreNotBlended(name: String, formula: String) throws {
        let trial = try TrialJob([ProductFile("\(name)_2020.tif", [10, 40, 80], type: GDT_Float32)], formula)
        trial.request.resolution = 15
        expectEqual(Set(try trial.run().values()), [10, 40, 80])
        #expect(try trial.job().plan.layers[0].isDiscrete)
    }

    @Test func aMaskMayLieInSeveralFilesAndOtherFilesAreNoScenes() throws {
        let trial = try TrialJob(
            [
                ProductFile("cam_20240703_h.tif", [1, 2, 3, 4]),
                ProductFile("cam_20240703_cloud.tif", [1, 0, 0, 0]),
                ProductFile("cam_20240703_shadow.tif", [0, 1], pixel: 60),
                ProductFile("base_h.tif", [9, 9, 9, 9]),
            ], "sum(h)")
        trial.request.product = """
            {name: cam, files: "cam_{yyyy}{mm}{dd}_*", bands: {h: []},
             masks: [{names: cloud, flags: {is: cloud}}, {names: shadow, flags: {is: shadow}}]}
            """
        #expect(equal(try trial.run().values(), [.nan, 2, .nan, .nan]))
        expectTrue(
            try trial.job().plan.files.count == 3 && trial.job().plan.warnings[0].hasSuffix("base_h.tif"))
    }

    @Test func tilesShareACoarseBandThatCountsOnce() throws {
        let trial = try TrialJob(
            [
                ProductFile("a/heat_west_20200701.tif", [1, 2]),
                ProductFile("a/heat_east_20200701.tif", [3, 4]).with { $0.left += 60 },
                ProductFile("b/rain_20200701.tif", [10], pixel: 120),
            ], "sum(heat) + sum(rain)")
        trial.request.resampling.general = .nearest
        try expectEqual(trial.run().values().prefix(4), [11, 12, 13, 14])
        try ProductFile("b/rain_20200702.tif", [10], pixel: 120).write(in: trial.folder + "/in")
        #expect(try trial.job().plan.warnings.contains { $0.contains("heat is missing on 1 of 2 dates") })
        trial.request.expressions = [NamedExpression(name: "x", formula: "sum(heat + rain)")]
        #expect(
            thrownMessage { try trial.job() }.contains("no other scene of 2020-07-02 at the same location"))
        try ProductFile("b/rain_b_20200701.tif", [10], pixel: 120).write(in: trial.folder + "/in/c")
        #expect(thrownMessage { try trial.job() }.contains("have rain on 2020-07-01; remove one"))
    }

    @Test(
        arguments: [
            ("ndvi", [8000, 2000], "ndvi", "`scale=0.0001`"),
            ("nir", [4500, 4000], "nir > 3000", "such as 0.3"),
            ("t2m", [280, 290], "t2m < 0", "range from 280 to 290"),
            ("rain", [3, 0], "rain > 40000", "never reaches"),
            ("rain", [3, 0, -999], "rain", "`nodata=-999`"), ("rain", [3, 0], "sen(rain)", "needs 3 values"),
            ("rain", [3, 0], "rain > 500", nil), ("nir", [4500, 4000], "nir > 0.9", nil),
            ("height", [900, 2000], "height < 10", nil),
        ] as [(String, [Double], String, String?)])
    func formulasAreCheckedAgainstThePixels(band: String, numbers: [Double], formula: String, words: String?)
        throws
    {
        let said =
            try TrialJob([ProductFile("\(band)_2020.tif", numbers)], formula).job().plan.jobWarnings ?? []
        expectEqual(said.map { $0.text.contains(words ?? "") }, (words == nil ? [] : [true]), "\(said)")
    }

    @Test func filesThatWouldBeLostOrCountTwiceAreNamed() throws {
        let trial = try TrialJob(["a", "b"].map { ProductFile("rain_2020_\($0).tif", [1]) }, "sum(rain)")
        try expectEqual(trial.job().plan.warnings.first?.contains("names contain the same date"), true)
        try Data().write(to: URL(filePath: trial.folder + "/in/rain_2021.tif.gz"))
        #expect(thrownMessage { try trial.job() }.contains("gunzip"))
    }

    @Test func scenesTooWideForACRSAreStillLocated() throws {
        func scene(_ grid: Grid) -> Scene {
            let band = Band(
                file: SourceFile(address: "a"), number: 1, grid: grid, sample: .uint8, nodata: nil,
                radiometry: Radiometry(scale: 1, offset: 0, origin: .plain))
            return Scene(id: "a", sensor: .plain, bands: ["v": band])
        }
        let globe = Grid(
            crs: .wgs84, originX: -180, originY: 90, pixelWidth: 2, pixelHeight: 2, columns: 180, rows: 90)
        let (area, utm) = (Area(west: 15, south: 46, east: 16, north: 47), CRS("EPSG:32633"))
        let placed = try ScenePlacement.placements(of: [scene(globe)], ["v"], in: utm, near: area)[0]
        expectTrue(
            try placed.extent.intersection(area.bounds(in: utm)) == area.bounds(in: utm)
                && abs(placed.pixelWidth - 184e3) < 4e3)
        let sinusoidal = try CoordinateSystem(text: "+proj=sinu +R=6371007.181").crs
        let tile = Grid(
            crs: sinusoidal, originX: 13_343_406, originY: -4_447_802, pixelWidth: 926.6, pixelHeight: 926.6,
            columns: 1200, rows: 1200)
        #expect(throws: Never.self) {
            try ScenePlacement.checkAntimeridian(of: sinusoidal, nil, [scene(tile)], ["v"])
        }
    }
}
