import CGDAL
import Foundation
import Requests
import TestSupport
import Testing

@testable import Products

/// Tests inferring the satellite from band codes and file names, and mapping the codes to bands.
struct SensorDetectionTests {
    private let folder: TemporaryFolder

    init() throws { folder = try TemporaryFolder() }

    private func stack(_ name: String, _ bands: [String], type: GDALDataType = GDT_UInt16) throws -> String {
        var raster = TinyRaster.band(30, value: 9000, type: type)
        (raster.bands, raster.descriptions) = (bands.count, bands)
        let path = try folder.preparePath(name)
        try raster.write(path)
        return path
    }

    private func files(_ names: String...) throws {
        for name in names { try TinyRaster.band(30, value: 9000).write(try folder.preparePath(name)) }
    }

    @Test(
        arguments: [
            (["SR_B3", "SR_B4", "SR_B6"], "a.tif", [Product.landsat8]),
            (["SR_B3", "SR_B4", "SR_B5"], "a.tif", [.landsat7, .landsat8]),
            (["SR_B7", "SR_B5", "SR_B4"], "a.tif", [.landsat7, .landsat8]),
            (["SR_B3", "SR_B4"], "LE07_190027_20050715.tif", [.landsat7]),
            (["SR_B3", "SR_B4"], "landsat-8 summer.tif", [.landsat8]),
            (["SR_B3", "SR_B4"], "forest_2005.tif", [.landsat7]),
            (["SR_B3", "SR_B4"], "forest_2005_2020.tif", [.landsat7, .landsat8]),
            (["SR_B4", "SR_B5", "SR_QA_AEROSOL"], "a.tif", [.landsat8]),
            (["SR_B1", "SR_B2", "SR_B3", "SR_B4", "SR_B5", "SR_B7"], "a.tif", [.landsat7]),
            (["B4", "B5"], "a.tif", [.sentinel2, .landsat7, .landsat8]),
            (["B3", "B4", "B8"], "a.tif", [.sentinel2]), (["B4", "B5", "B12"], "a.tif", [.sentinel2]),
            (["B4", "B5", "B8"], "a.tif", [.sentinel2, .landsat7, .landsat8]),
            (["B4", "B5"], "S2_export.tif", [.sentinel2]), (["red", "nir"], "landsat8.tif", []),
        ] as [([String], String, [Product])])
    func namesTogetherTellTheSatellite(_ bands: [String], _ file: String, _ expected: [Product]) {
        expectEqual(BandCodes(bands, in: [file, "data"]).satellites, Set(expected))
    }

    /// The names of distant parent folders are arbitrary.
    @Test func shortWordsCountInTheFilesOwnNameOnly() {
        expectEqual(BandCodes(["SR_B3"], in: ["a.tif", "x", "tm"]).satellites.count, 2)
        expectEqual(BandCodes(["SR_B3"], in: ["tm.tif", "x"]).satellites, [.landsat7])
        expectEqual(BandCodes(["SR_B3"], in: ["a.tif", "x", "LT05_L2SP_190027"]).satellites, [.landsat7])
    }

    @Test(arguments: [
        ("etm_2005.tif", ["red": 1, "nir": 2, "swir16": 3]), ("oli.tif", ["green": 1, "red": 2, "nir": 3]),
    ])
    func aLandsatStackIsCountedAsItsSatelliteDoes(_ name: String, _ numbers: [String: Int]) throws {
        let scene = try resolve(stack(name, ["SR_B3", "SR_B4", "SR_B5"]))[0]
        expectEqual(scene.bands.mapValues(\.number), numbers)
        expectEqual(scene.sensor, .landsat)
    }

    /// Landsat 7 has near infrared where Landsat 8 has red.
    @Test func aCodeInAnExpressionMeansTheScenesBand() throws {
        let path = try stack("LE07_190027_20050715.tif", ["SR_B3", "SR_B4"])
        func read(_ formula: String) throws -> [Scene] {
            try resolve(path) { $0.expressions = [NamedExpression(name: "x", formula: formula)] }
        }
        try expectEqual(read("SR_B4 + 0")[0].bands["nir"]?.number, 2)
        try expectEqual(read("nir / red").count, 1)
    }

    /// `b4` is the fourth band of a file to many programs, and Sentinel-2's red here.
    @Test func aNumberOfAnotherBandIsRefused() throws {
        let path = try stack("drone.tif", ["blue", "green", "red", "nir"])
        func read(_ formula: String, _ path: String) -> String {
            thrownMessage {
                try resolve(path) { $0.expressions = [NamedExpression(name: "x", formula: formula)] }
            }
        }
        #expect(
            read("b4", path).contains(
                "uses b4, which could mean red or band 4 of \(path) (nir); use nir or red"))
        #expect(read("B3 / nir", path).contains("use red or green"))
        #expect(read("b2 - nir", path).contains("use green or blue"))
        expectEqual(read("(nir - red) / 2", path), "")
        // In this file the band descriptions resolve the codes.
        expectEqual(read("b4 / B8", try stack("T33TWM.tif", ["B8", "B4"])), "")
    }

    @Test func whatNamesCannotDecideIsSettledByBands() throws {
        let path = try stack("a.tif", ["SR_B3", "SR_B4", "SR_B5"])
        let error = thrownMessage { try resolve(path) }
        #expect(error.contains("`bands=red=1,nir=2,swir16=3` (Landsat 4 to 7)"))
        #expect(error.contains("`bands=green=1,red=2,nir=3` (Landsat 8 and 9)"))
        let scene = try resolve(path) { $0.bands = ["red": 1, "nir": 2] }[0]
        let red = try unwrap(scene.bands["red"])
        expectEqual(red.number, 1)
        #expect(abs(red.radiometry.scale * (20_000 + red.radiometry.offset) - 0.35) < 1e-12)
    }

    /// Earth Engine writes these names, with or without a reducer suffix.
    @Test func sentinelCodesMayLackTheZero() throws {
        for names in [["B3", "B4", "B8"], ["B3_median", "B4_median", "B8_median"]] {
            let scene = try resolve(stack("export.tif", names))[0]
            expectEqual(scene.bands.mapValues(\.number), ["green": 1, "red": 2, "nir": 3])
            expectEqual(scene.sensor, .sentinel2)
            #expect(scene.warnings.contains { $0.contains("assuming bands of Sentinel-2") })
        }
        let spread = try stack("spread_S2.tif", ["B4", "B4_stdDev", "B8"])
        try expectEqual(resolve(spread)[0].bands.mapValues(\.number), ["red": 1, "nir": 3])
    }

    @Test func aFolderOfLandsatFilesNeedsTheSatellite() throws {
        try files("a/SR_B3.tif", "a/SR_B4.tif", "b_landsat7/SR_B3.tif", "b_landsat7/SR_B4.tif")
        let error = thrownMessage { try resolve("\(folder.path)/a/") }
        #expect(error.contains("mv '\(folder.path)/a' '\(folder.path)/a_landsat8'"))
        let bands = try resolve("\(folder.path)/b_landsat7")[0].bands
        expectEqual(
            bands.mapValues { SourceAddress.name(of: $0.file.address) },
            [
                "red": "SR_B3.tif", "nir": "SR_B4.tif",
            ])
    }

    @Test func reflectanceOfCollection1IsRead() throws {
        let start = "c/LC08_L1TP_190027_20170815_20170825_01_T1"
        try files("\(start)_sr_band4.tif", "\(start)_sr_band5.tif", "\(start)_pixel_qa.tif")
        let scene = try resolve("\(folder.path)/c", needed: ["red", "nir"])[0]
        expectEqual(
            scene.bands.mapValues { $0.file.address.hasSuffix("band4.tif") }, ["red": true, "nir": false])
        expectEqual(scene.bands["red"]?.radiometry, Radiometry(scale: 1e-4, offset: 0, origin: .assumed))
        expectEqual(scene.acquired, 1_502_755_200)
    }

    @Test func level1IsNeverReadAsLevel2() throws {
        let start = "LC08_L1TP_190027_20230815_20230825_02_T1"
        try files("d/\(start)_B4.TIF", "d/\(start)_B5.TIF")
        #expect(
            thrownMessage { try resolve("\(folder.path)/d") }.contains("_B4.TIF is a Landsat level 1 file"))
        let item = """
            {"type": "Feature", "id": "x", "collection": "landsat-c2l1",
             "properties": {"platform": "LANDSAT_8"},
             "assets": {"red": {"href": "./\(start)_B4.TIF"}, "nir08": {"href": "./\(start)_B5.TIF"}}}
            """
        try folder.write(item, to: "d/item.json")
        #expect(thrownMessage { try resolve("\(folder.path)/d") }.contains("is a Landsat level 1 file"))
        #expect(
            thrownMessage { try resolve("\(folder.path)/d/\(start)_B4.TIF") }.contains(
                "is a Landsat level 1 file")
        )
        let path = try stack("\(start).tif", ["red", "nir"])
        #expect(thrownMessage { try resolve(path) }.contains("is a Landsat level 1 file"))
    }

    /// Bands called `B4` are of any level, unless their values are reflectance.
    @Test func landsatNumbersOfNoKnownLevelAreRefused() throws {
        let path = try stack("landsat8.tif", ["B4", "B5"])
        #expect(thrownMessage { try resolve(path) }.contains("`offset=-7272.7`"))
        try expectEqual(resolve(path) { $0.offset = 0 }[0].bands["nir"]?.radiometry.scale, 1e-4)
    }

    /// Theia delivers each band with and without a correction for slopes.
    @Test func theiasCorrectionsAreOneScene() throws {
        let name = "SENTINEL2A_20230621-103023-461_L2A_T31TCJ_C_V2-2"
        try files(
            "\(name)/\(name)_FRE_B4.tif", "\(name)/\(name)_FRE_B8.tif", "\(name)/\(name)_SRE_B4.tif",
            "\(name)/\(name)_SRE_B8.tif", "sre/\(name)_SRE_B4.tif", "sre/\(name)_SRE_B8.tif")
        let scenes = try resolve("\(folder.path)/\(name)", "\(folder.path)/sre")
        expectEqual(scenes.count, 1)
        let bands = scenes[0].bands.values
        expectTrue(bands.count == 2 && bands.allSatisfy { $0.file.address.contains("_FRE_") })
        #expect(
            bands.allSatisfy { $0.radiometry.offset == 0 && $0.radiometry.origin == .offsetAlreadyApplied })
        #expect(scenes[0].warnings.contains { $0.contains("(FRE) and ignoring those without it (SRE)") })
        expectTrue(scenes[0].tile == "31TCJ" && scenes[0].acquired == 1_687_343_423)
    }

    @Test func b8AStandsInForB08() throws {
        try files("e/B04.tif", "e/B8A.tif")
        let scene = try resolve("\(folder.path)/e", needed: ["red", "nir"])[0]
        expectEqual(scene.bands["nir"]?.file.address.hasSuffix("B8A.tif"), true)
        #expect(scene.warnings.contains { $0.contains("B8A (nir08, 20 m) as nir") })
    }

    @Test func aMissingBandComesWithItsRemedy() throws {
        let drone = try stack("altum.tif", ["Blue", "Green", "Red", "Gray-0", "Gray-0"])
        #expect(
            thrownMessage { try resolve(drone, needed: ["red", "nir"]) }.contains(
                "its other bands are 4 (Gray-0), 5 (Gray-0); assign them by number: "
                    + "`bands=blue=1,green=2,red=3,nir=N`"))
        try files("f/B04.tif", "f/B08.tif", "f/B04 (1).tif")
        #expect(
            thrownMessage { try resolve("\(folder.path)/f/B04.tif", needed: ["red", "nir"]) }.hasSuffix(
                "give the folder with all bands as the scene: \(folder.path)/f"))
        let scene = try resolve("\(folder.path)/f", needed: ["red", "nir"])[0]
        expectEqual(scene.bands["red"]?.file.address.hasSuffix("/B04.tif"), true)
        #expect(scene.warnings.contains("ignoring B04 (1).tif, because B04.tif has the same band"))
    }
}
