import CGDAL
import Foundation
import Requests
import TestSupport
import Testing

@testable import Basics
@testable import Files
@testable import Formats
@testable import Scenes

/// Tests finding scenes of various formats among unrelated files on disk.
struct SceneFinderTests {
    private let folder: TemporaryFolder

    init() throws { folder = try TemporaryFolder() }

    private func write(_ rasters: [String: TinyRaster]) throws {
        for (name, raster) in rasters { try raster.write(try folder.preparePath(name)) }
    }

    private func path(_ name: String) -> String { "\(folder.path)/\(name)" }

    private func resolved(_ paths: String...) throws -> SceneResolver.Resolution {
        var request = MosaicRequest()
        request.scenes = paths
        return try SceneResolver(request: request).resolved()
    }

    @Test func unrelatedFilesAreSkippedAndReported() throws {
        try write(["a/B04.tif": .band(10), "b/B04.tif": .band(10), "out/ndvi.tif": .band(10)])
        let mosaic = """
            {"type": "Feature", "id": "arbutus-1", "properties": {"processing:software": {"arbutus": "0"}},
             "assets": {"ndvi": {"href": "./ndvi.tif"}}}
            """
        let others = [
            "README.txt": "notes", ".DS_Store": "\u{0}\u{0}\u{0}\u{1}Bud1", "out/mosaic.json": mosaic,
            "area.geojson": #"{"type": "FeatureCollection", "features": [{"type": "Feature"}]}"#,
            "notes/todo": "x",
        ]
        for (name, text) in others { try folder.write(text, to: name) }
        let (scenes, _, warnings, _) = try resolved(
            path("README.txt"), path("a"), path(".DS_Store"), path("area.geojson"), path("notes"),
            path("out"), path("b"))
        expectEqual(scenes.map(\.id), ["a", "b"])
        let warning = try unwrap(warnings.first { $0.code == .notScenes }).sentence
        expectEqual(
            warning,
            "ignoring files and folders that are not scenes: "
                + ["README.txt", ".DS_Store", "area.geojson", "notes", "out"].map(path).joined(
                    separator: ", ")
        )
        #expect(thrownMessage { try resolve(path("README.txt")) }.contains("not a raster that GDAL can read"))
    }

    /// A scene that is damaged, or whose download failed, must not be missing without a word.
    @Test func aDamagedSceneIsNotPassedOver() throws {
        try write(["a/B04.tif": .band(10)])
        try folder.write("half", to: "b.tif")
        try folder.write(#"{"type": "Feature", "assets": {"#, to: "c.json")
        let empty = "S2A_MSIL2A_20230815T095031_N0509_R079_T33TWM_20230815T155057"
        try folder.write("", to: "\(empty)/INSPIRE.xml")
        for name in ["b.tif", "c.json", empty, "gone"] {
            #expect(thrownMessage { try resolve(path("a"), path(name)) }.contains(name), "\(name)")
        }
    }

    @Test func aFolderOfSceneFoldersIsItsScenes() throws {
        try write([
            "all/2023/a/B04.tif": .band(10), "all/2023/b/B04.tif": .band(10), "all/c/B04.tif": .band(10),
        ])
        try folder.write("x", to: "all/notes/todo")
        let (scenes, _, warnings, _) = try resolved(path("all"))
        expectEqual(scenes.map(\.id), ["a", "b", "c"])
        #expect(warnings.contains { $0.text.hasSuffix("not scenes: \(path("all/notes"))") })
    }

    /// An ENVI file begins with the low byte of its first sample: 379 is 0x7B (a brace) and 0x01.
    @Test func aRasterThatBeginsWithABraceIsNoJSON() throws {
        let header = """
            ENVI
            samples = 12
            lines = 12
            bands = 2
            data type = 12
            interleave = bsq
            byte order = 0
            map info = {UTM, 1, 1, 600000, 5100000, 10, 10, 33, North, WGS-84}
            band names = {red, nir}
            """
        for first in [UInt16(379), 8827] {
            for name in ["\(first)/stack.img", "\(first)/plain/stack"] {
                let samples = [first] + [UInt16](repeating: 1500, count: 287)
                try samples.withUnsafeBytes { Data($0) }.write(to: URL(filePath: folder.preparePath(name)))
                try folder.write(header, to: name.replacing(".img", with: "") + ".hdr")
                try expectEqual(resolve(path(name))[0].bands.keys.sorted(), ["nir", "red"])
            }
        }
        let item = #"{"type": "Feature", "id": "i", "assets": {"red": {"href": "a/red.tif"}}}"#
        try write(["a/red.tif": .band(10)])
        try folder.write(item, to: "item")
        try expectEqual(resolve(path("item"))[0].id, "i")
    }

    @Test func aNetCDFFilesRastersAreItsBands() throws {
        var raster = TinyRaster.band(10)
        (raster.driver, raster.bands) = ("netCDF", 2)
        try write(["cube.nc": raster])
        let cube = path("cube.nc")
        #expect(thrownMessage { try resolve(cube) }.contains("has 1 Band1, 2 Band2; assign them by number"))
        let scene = try resolve(cube) { $0.bands = ["red": 1, "nir": 2] }[0]
        expectEqual(
            scene.bands.mapValues(\.file.address),
            ["red": "NETCDF:\"\(cube)\":Band1", "nir": "NETCDF:\"\(cube)\":Band2"])
        expectEqual(scene.bands["red"]?.file.size, VirtualFile.status(cube)?.size)
        expectEqual(scene.bands["red"]?.file.isAvailableLocally, true)
        #expect(!scene.warnings.contains { $0.contains("`bands`") && $0.contains("has no effect") })
        let one = try resolve("NETCDF:\"\(cube)\":Band2") { $0.bands = ["nir": 1] }[0]
        expectTrue(one.id == "Band2" && one.bands.keys.sorted() == ["nir"])
        #expect(thrownMessage { try resolve("NETCDF:\"\(cube)x\":Band2") }.contains("no such file"))
        var request = MosaicRequest()
        request.scenes = ["NETCDF:\"\(cube)\":Band2"]
        try expectEqual(SceneProviders.paths(of: request).count, 1)
    }

    /// A GDAL subdataset name selects the whole product, including its offset and classification.
    @Test func aSentinel2SubdatasetIsItsProduct() throws {
        let product = try TinySafe.write(in: folder)
        let name = "SENTINEL2_L2A:\(product)/MTD_MSIL2A.xml"
        let fine = try resolve("\(name):10m:EPSG_32633")[0]
        expectTrue(fine.bands["red"]?.grid.pixelWidth == 10 && fine.bands["red"]?.radiometry.offset == -1000)
        #expect(fine.classification != nil)
        try expectEqual(resolve("\(name):20m:EPSG_32633")[0].bands["red"]?.grid.pixelWidth, 20)
        var request = MosaicRequest()
        request.scenes = ["\(name):20m:EPSG_32633"]
        try expectEqual(SceneProviders.paths(of: request).map(\.file), ["\(product)/MTD_MSIL2A.xml"])
        PeerFileSystem.use(DiskSource(), onlyFor: "5f1c")
        let owners = SceneProviders([request.scenes[0]: PeerDisk(node: "5f1c")])
        let resolver = SceneResolver(request: request, providers: owners)
        let red = try unwrap(try resolver.resolve()[0].bands["red"])
        expectTrue(
            red.grid.pixelWidth == 20 && resolver.sources.locations.disks[red.file.address]?.node == "5f1c")
    }

    @Test func aProductsImagesMayBeGeoTIFF() throws {
        let product = try TinySafe.write(in: folder)
        for image in TinySafe.images {
            try FileManager.default.moveItem(
                atPath: "\(product)/\(image).jp2", toPath: "\(product)/\(image).tif")
        }
        let scene = try resolve(product)[0]
        expectEqual(scene.bands["red"]?.file.address.hasSuffix("_B04_10m.tif"), true)
        expectTrue(scene.classification != nil && scene.warnings == [])
    }
}

/// Tests parsing of GDAL subdataset names.
struct SubdatasetNameTests {
    @Test func theFileStandsBetweenFormatAndRaster() throws {
        let names = [
            ("NETCDF:\"a b.nc\":red", "a b.nc", "red"), ("NETCDF:/x/a.nc:red", "/x/a.nc", "red"),
            ("HDF5:\"a.h5\"://group/red", "a.h5", "red"),
            ("HDF4_EOS:EOS_GRID:\"M.hdf\":MODIS_Grid_500m_2D:sur_refl_b01_1", "M.hdf", "sur_refl_b01_1"),
            ("HDF4_SDS:UNKNOWN:\"M.hdf\":0", "M.hdf", "0"),
        ]
        for (name, file, variable) in names {
            let part = try unwrap(SubdatasetName(name), "\(name)")
            expectTrue(part.file == file && part.variable == variable && part.moved(to: file) == name)
        }
        for other in ["/data/a.nc", "NETCDF:", "NETCDF:a.nc", "WMS:x:y", "https://host/a:b", "B04.tif", ""] {
            expectEqual(SubdatasetName(other), nil, "\(other)")
        }
    }
}
