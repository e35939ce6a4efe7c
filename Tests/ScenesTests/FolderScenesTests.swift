import CGDAL
import Foundation
import Requests
import TestSupport
import Testing

@testable import Basics

/// Tests recognising scenes and their bands in folders of raster files.
struct FolderScenesTests {
    private let folder: TemporaryFolder

    init() throws { folder = try TemporaryFolder() }

    private func write(_ rasters: [String: TinyRaster]) throws {
        for (name, raster) in rasters { try raster.write(try folder.preparePath(name)) }
    }

    @Test func sentinelBandsByName() throws {
        try write([
            "a/T33UUU_20170216T102101_B04_10m.tif": .band(10),
            "a/T33UUU_20170216T102101_B04_60m.tif": .band(60),
            "a/T33UUU_20170216T102101_B8A_20m.tif": .band(20),
            "a/T33UUU_20170216T102101_TCI_10m.tif": .band(10),
            "a/T33UUU_20170216T102101_SCL_20m.tif": .band(20, value: 4, type: GDALByte),
            "a/MSK_QUALIT_B03.tif": .band(10),
        ])
        let scene = try resolve("\(folder.path)/a/")[0]
        expectEqual(scene.id, "a")
        expectEqual(scene.bands.keys.sorted(), ["nir08", "red"])
        expectEqual(scene.bands["red"]?.grid.pixelWidth, 10)
        expectEqual(scene.classification?.grid.pixelWidth, 20)
        expectEqual(scene.level, "L2A")
        expectEqual(scene.tile, "33UUU")
        expectEqual(
            scene.warnings,
            [
                "the offset of nir08, red is unknown; assuming 0. Products of baseline 04.00 "
                    + "and later need `offset=-1000`"
            ])
    }

    /// Bands exported from a product keep its name.
    @Test func theBaselineMayBeInTheFilesNames() throws {
        let name = "S2A_MSIL2A_20230815T095031_N0509_R079_T33TWM_20230815T155057"
        try write(["a/\(name)_B04.tif": .band(10), "a/\(name)_B08.tif": .band(10)])
        let scene = try resolve("\(folder.path)/a")[0]
        #expect(scene.bands.values.allSatisfy { $0.radiometry.offset == -1000 })
        #expect(!scene.warnings.contains { $0.contains("the offset of") })
    }

    /// This happens when a scene's folder was also used as the output folder.
    @Test func aMosaicsOwnItemIsNotTheScenes() throws {
        try write(["a/B04.tif": .band(10), "a/B08.tif": .band(10), "a/ndvi.tif": .band(10)])
        let item =
            #"{"type": "Feature", "id": "arbutus-1", "assets": {"ndvi": {"href": "ndvi.tif"}}}"#
        try folder.write(item, to: "a/mosaic.json")
        try expectEqual(resolve("\(folder.path)/a")[0].bands.keys.sorted(), ["nir", "red"])
    }

    /// `nir-ratio.tif` would be read as near infrared by its name.
    @Test func aMosaicsFilesAreNoBands() throws {
        try write(["a/B04.tif": .band(10), "a/B08.tif": .band(10), "a/nir-ratio.tif": .band(10, value: 7)])
        let item = """
            {"type": "Feature", "id": "arbutus-1", "properties": {"processing:software": {"arbutus": "0"}},
             "assets": {"nir-ratio": {"href": "./nir-ratio.tif"}}}
            """
        try folder.write(item, to: "a/mosaic.json")
        try expectEqual(resolve("\(folder.path)/a")[0].bands["nir"]?.file.address.hasSuffix("B08.tif"), true)
    }

    /// An interrupted download can leave red of one day and near infrared of another.
    @Test func bandsOfDifferentDaysAreNotOneScene() throws {
        try write([
            "T33UUU_20170216T102101_B04.tif": .band(10), "T33UUU_20170226T102101_B08.tif": .band(10),
        ])
        #expect {
            try resolve(folder.path, needed: ["red", "nir"])
        } throws: { "\($0)".contains("has no band nir; it has red") }
    }

    @Test func aRasterMadeFromABandDoesNotReplaceIt() throws {
        let start = "T33UUU_20170216T102101"
        try write([
            "\(start)_B04_10m.tif": .band(10), "\(start)_B08_10m.tif": .band(10), "B08_test.tif": .band(10),
        ])
        #expect {
            try resolve(folder.path, needed: ["red", "nir"])
        } throws: { "\($0)".contains("scene test in ") }
    }

    /// Without a datastrip ID, the extent distinguishes pieces of a granule from duplicates.
    @Test func halvesOfAGranuleStayAndCopiesDoNot() throws {
        let name = "S2A_MSIL2A_20170216T102101_N0204_R065_T33UUU_20170216T102204"
        var south = TinyRaster.band(10)
        south.transform = [600_000, 10, 0, 5_099_880, 0, -10]
        try write([
            "a/\(name)/B04.tif": .band(10), "b/\(name)/B04.tif": south, "c/\(name) (1)/B04.tif": .band(10),
        ])
        let scenes = try resolve(
            "\(folder.path)/a/\(name)", "\(folder.path)/b/\(name)", "\(folder.path)/c/\(name) (1)")
        expectEqual(scenes.count, 2)
        #expect(scenes[0].warnings.contains { $0.hasSuffix("(1), a copy of the same product") })
    }

    /// Sentinel-2's buckets have this layout, and `aws s3 sync` preserves it.
    @Test(arguments: [false, true]) func bandsMayLieInFoldersByResolution(hasItem: Bool) throws {
        try write([
            "a/R10m/B04.tif": .band(10), "a/R10m/B08.tif": .band(10), "a/R20m/B04.tif": .band(20),
            "a/R20m/SCL.tif": .band(20, value: 4, type: GDALByte),
        ])
        let item = """
            {"type": "Feature", "id": "a", "collection": "sentinel-2-l2a", "assets": {
             "red": {"href": "s3://bucket/a/R10m/B04.tif"},
             "red_20m": {"href": "s3://bucket/a/R20m/B04.tif"}}}
            """
        if hasItem { try folder.write(item, to: "a/item.json") }
        let scene = try resolve("\(folder.path)/a")[0]
        expectEqual(scene.bands.mapValues(\.grid.pixelWidth), ["red": 10, "nir": 10])
        expectEqual(scene.classification?.grid.pixelWidth, 20)
    }

    /// This happens when a folder was downloaded in parts.
    @Test func bandsThatTheItemDoesNotListAreFoundBesideIt() throws {
        try write(["a/B04.tif": .band(10), "a/B08.tif": .band(10), "a/B08_20m.tif": .band(20)])
        let item = """
            {"type": "Feature", "id": "a", "collection": "sentinel-2-l2a", "assets": {"red":
             {"href": "B04.tif", "raster:bands": [{"offset": -0.1, "scale": 0.0001}]}}}
            """
        try folder.write(item, to: "a/item.json")
        let bands = try resolve("\(folder.path)/a")[0].bands
        expectEqual(bands["nir"]?.grid.pixelWidth, 10)
        expectEqual(bands["nir"]?.radiometry, bands["red"]?.radiometry)
        expectEqual(bands["nir"]?.radiometry.offset, -1000)
    }

    @Test func filesOfSeveralDatesAreSeveralScenes() throws {
        try write([
            "T33UUU_20170216T102101_B04.tif": .band(10), "T33UUU_20170216T102101_B08.tif": .band(10),
            "T33UUU_20170226T102101_B04.tif": .band(10), "T33UUU_20170226T102101_B08.tif": .band(10),
        ])
        let scenes = try resolve(folder.path)
        expectEqual(scenes.map(\.id), ["T33UUU_20170216T102101", "T33UUU_20170226T102101"])
        expectEqual(scenes.map { $0.bands.count }, [2, 2])
    }

    @Test func landsatLevel2HasItsOwnScale() throws {
        let start = "LC08_L2SP_033032_20231008_20231017_02_T1"
        try write([
            "\(start)_SR_B4.TIF": .band(30, value: 9000), "\(start)_SR_B5.TIF": .band(30, value: 20_000),
            "\(start)_ST_B10.TIF": .band(30),
            "\(start)_QA_PIXEL.TIF": .band(30),
        ])
        let scene = try resolve(folder.path)[0]
        expectEqual(scene.sensor, .landsat)
        expectEqual(scene.bands.keys.sorted(), ["lwir", "nir", "red"])
        let radiometry = try unwrap(scene.bands["red"]?.radiometry)
        // Reflectance of DN 20000 is 20000 · 2.75e-5 − 0.2 = 0.35 (USGS, Landsat 8-9 Collection 2 Level 2
        // guide).
        #expect(abs(radiometry.scale * (20_000 + radiometry.offset) - 0.35) < 1e-12)
        expectEqual(scene.acquired, 1_696_723_200)
    }

    @Test func landsat5CountsItsBandsOtherwise() throws {
        let start = "LT05_L2SP_033032_20081008_20200829_02_T1"
        try write(["\(start)_SR_B3.TIF": .band(30), "\(start)_SR_B4.TIF": .band(30)])
        let scene = try resolve(folder.path)[0]
        expectEqual(scene.bands["red"]?.file.address.hasSuffix("SR_B3.TIF"), true)
        expectEqual(scene.bands["nir"]?.file.address.hasSuffix("SR_B4.TIF"), true)
    }

    @Test func plainNamesAndFloatSamplesAreReflectance() throws {
        var red = TinyRaster.band(10, value: 0.04, type: GDT_Float32)
        red.nodata = .nan
        try write(["red.tif": red, "nir.tif": .band(10, value: 0.3, type: GDT_Float32)])
        let scene = try resolve(folder.path)[0]
        expectEqual(scene.sensor, .plain)
        expectEqual(scene.bands["red"]?.radiometry, Radiometry(scale: 1, offset: 0, origin: .assumed))
        expectEqual(scene.bands["red"]?.nodata.value, nil)
        expectEqual(scene.warnings, ["it has no scene classification (SCL), so its clouds are not masked"])
    }

    @Test func aFilesOwnScaleAndOffsetCount() throws {
        var red = TinyRaster.band(10)
        red.scale = (0.0001, -0.1)
        try write(["red.tif": red])
        try expectEqual(
            resolve(folder.path)[0].bands["red"]?.radiometry,
            Radiometry(scale: 0.0001, offset: -1000, origin: .fileScaleAndOffset))
    }

    @Test func namesThatCouldBeTwoSensorsAreRefused() throws {
        try write(["B4.tif": .band(10), "B5.tif": .band(10)])
        #expect(
            thrownMessage { try resolve(folder.path) }.contains(
                "B4.tif could mean bands of Sentinel-2 or Landsat")
        )
    }

    @Test func bandsThatDoNotFitAreRefused() throws {
        var small = TinyRaster.band(10)
        small.rows = 8
        try write(["a/B04.tif": .band(10), "a/B08.tif": small])
        #expect(
            thrownMessage { try resolve("\(folder.path)/a") }.contains(
                "its bands differ in size: nir is 12 × 8 pixels of 10 × 10 from 600000, 5100000, red is 12 × "
                    + "12"
            ))
        // Bands that were cropped one by one begin and end with whole pixels of their own.
        var cropped = TinyRaster.band(20)
        cropped.transform = [599_990, 20, 0, 5_100_010, 0, -20]
        try write(["d/B04.tif": .band(10), "d/B11.tif": cropped])
        try expectEqual(resolve("\(folder.path)/d")[0].bands.keys.sorted(), ["red", "swir16"])
        var shifted = TinyRaster.band(20, value: 4, type: GDALByte)
        shifted.transform = [600_060, 20, 0, 5_100_000, 0, -20]
        try write(["b/B04.tif": .band(10), "b/SCL.tif": shifted])
        #expect(
            thrownMessage { try resolve("\(folder.path)/b") }.contains(
                "the SCL does not cover the same area"))
        try expectEqual(resolve("\(folder.path)/b") { $0.mask = .none }[0].classification, nil)
        try write(["c/B04.tif": .band(10), "c/B8A.tif": .band(15)])
        #expect(thrownMessage { try resolve("\(folder.path)/c") }.contains("its bands differ in size"))
    }

    @Test func gridsThatNoMosaicCanUseAreRefused() throws {
        var raster = TinyRaster.band(10)
        raster.crs = nil
        try write(["a/B04.tif": raster])
        #expect(
            thrownMessage { try resolve("\(folder.path)/a") }.contains(
                "it has no coordinate reference system"))
        raster = .band(10)
        raster.transform = [600_000, 10, 2, 5_100_000, 2, -10]
        try write(["b/B04.tif": raster])
        #expect(thrownMessage { try resolve("\(folder.path)/b") }.contains("its grid is rotated"))
        raster.transform = [600_000, -10, 0, 5_100_000, 0, -10]
        try write(["c/B04.tif": raster])
        #expect(thrownMessage { try resolve("\(folder.path)/c") }.contains("its grid is mirrored"))
        raster = .band(10, type: GDT_CFloat32)
        try write(["d/B04.tif": raster])
        #expect(thrownMessage { try resolve("\(folder.path)/d") }.contains("band 1 has CFloat32 samples"))
    }

    @Test func invalidSceneEndsInAnError() throws {
        try folder.write("hello", to: "text/B04.tif")
        #expect(
            thrownMessage { try resolve("\(folder.path)/text") }.contains(
                "B04.tif: not a raster that GDAL can read"))
        try write([
            "odd/picture.tif": .band(10),
            "lone/SCL.tif": .band(20, value: 4, type: GDALByte),
        ])
        #expect(
            thrownMessage { try resolve("\(folder.path)/odd") }.contains(
                "(picture.tif)"))
        try folder.write("x", to: "outer/inner/todo")
        #expect(
            thrownMessage { try resolve("\(folder.path)/outer") }.contains(
                "its folders (inner) contain no scene either"))
        #expect(
            thrownMessage { try resolve("\(folder.path)/lone/SCL.tif") }.contains("it has no spectral band"))
        #expect(thrownMessage { try resolve("\(folder.path)/none") }.contains("no such file or folder"))
        #expect(thrownMessage { try resolve("a\nb") }.contains("'a?b'"))
        #expect(thrownMessage { try resolve("<VRTDataset/>") }.contains("no such file or folder"))
        #expect(thrownMessage { try resolve() }.contains("the job has no scenes"))
        #expect(thrownMessage { try resolve("ftp://host/B04.tif") }.contains("unknown scheme ftp"))
    }

    /// Harmonised Landsat has Landsat's numbers in Sentinel-2's form, and neither satellite's scale.
    @Test func harmonisedLandsatHasItsOwnBands() throws {
        let name = "HLS.L30.T33TWM.2023227T095031.v2.0"
        let files = ["B03", "B04", "B05", "B06", "B09", "B10"].map { "hls/\(name).\($0).tif" }
        try write(Dictionary(uniqueKeysWithValues: files.map { ($0, .band(30)) }))
        let scene = try resolve("\(folder.path)/hls")[0]
        let names = scene.bands.compactMapValues { $0.file.address.split(separator: ".").dropLast().last }
        expectEqual(
            names,
            [
                "green": "B03", "red": "B04", "nir": "B05", "swir16": "B06", "cirrus": "B09", "bt11": "B10",
            ])
        let radiometry = try unwrap(scene.bands["red"]?.radiometry)
        expectTrue(radiometry.scale == 1e-4 && radiometry.offset == 0)
    }

    @Test func aMultiBandRasterNeedsNames() throws {
        var raster = TinyRaster.band(10)
        raster.bands = 3
        try write(["stack.tif": raster])
        let path = "\(folder.path)/stack.tif"
        #expect(
            thrownMessage { try resolve(path) }.contains(
                "the file gives no name for its 3 bands; assign them by number: `bands="))
        let scene = try resolve(path) { $0.bands = ["RED": 1, "nir": 3] }[0]
        expectEqual(scene.id, "stack")
        expectEqual(scene.bands.mapValues(\.number), ["red": 1, "nir": 3])
        #expect(scene.warnings.contains { $0.hasSuffix("baseline 04.00 and later needs `offset=-1000`") })
        #expect(
            thrownMessage { try resolve(path) { $0.bands = ["red": 4] } }.contains(
                "assigns band 4 to red, but the file has 3"))
        try expectEqual(resolve(path) { $0.bands = ["crimson": 1] }[0].bands.keys.sorted(), ["crimson"])
        raster.descriptions = ["green", "red", "nir"]
        try write(["named.tif": raster])
        try expectEqual(
            resolve("\(folder.path)/named.tif")[0].bands.mapValues(\.number),
            ["green": 1, "red": 2, "nir": 3])
        raster.descriptions = ["B03", "B04", "SCL"]
        try write(["codes.tif": raster])
        let codes = try resolve("\(folder.path)/codes.tif")[0]
        expectEqual(codes.bands.mapValues(\.number), ["green": 1, "red": 2])
        expectEqual(codes.classification?.number, 3)
        expectEqual(codes.sensor, .sentinel2)
        let named = try resolve("\(folder.path)/codes.tif") { $0.bands = ["red": 2] }[0]
        expectEqual(named.sensor, .sentinel2)
    }

    /// A GeoTIFF has one sample type for all its bands: reflectance makes floats of the classes, too.
    @Test func aFloatStackMayHoldTheClassification() throws {
        var raster = TinyRaster.band(10, value: 4, type: GDT_Float32)
        (raster.bands, raster.descriptions) = (3, ["B04", "B08", "SCL"])
        try write([
            "stack.tif": raster, "lone/B04.tif": .band(10), "lone/SCL.tif": .band(10, type: GDT_Float32),
        ])
        try expectEqual(resolve("\(folder.path)/stack.tif")[0].classification?.number, 3)
        #expect(thrownMessage { try resolve("\(folder.path)/lone") }.contains("has float32 samples"))
    }
}
