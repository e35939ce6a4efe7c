import CGDAL
import Foundation
import TestSupport
import Testing

@testable import Basics
@testable import Files
@testable import Formats
@testable import Vectors

/// Tests that a file in the allowed folders (scene roots) cannot give access to files outside them, for
/// example through a VRT source or a sidecar link.
struct NamedFilesTests {
    private let (inside, outside): (VectorFixture, VectorFixture)
    private var fence: SceneFence { SceneFence([inside.folder]) }

    init() throws {
        (inside, outside) = (try VectorFixture(), try VectorFixture())
        GDALRuntime.start()
        for folder in [inside.folder, outside.folder] {
            GDALClose(GDALCreate(GDALGetDriverByName("GTiff"), folder + "/a.tif", 4, 4, 1, GDT_Byte, nil))
        }
    }

    private func errorMessage(_ read: () throws -> Any) -> String {
        do { return "read as \(type(of: try read()))" } catch { return "\(error)" }
    }

    private func vrt(_ name: String, source: String, mask: String? = nil) throws -> String {
        func band(_ source: String) -> String {
            let isRelative = source.hasPrefix("/") || source.contains(":") ? 0 : 1
            return """
                <VRTRasterBand dataType="Byte"><SimpleSource>
                <SourceFilename relativeToVRT="\(isRelative)">\(source)</SourceFilename>
                <SourceBand>1</SourceBand>
                <SourceProperties RasterXSize="4" RasterYSize="4" DataType="Byte"
                BlockXSize="4" BlockYSize="4"/>
                </SimpleSource></VRTRasterBand>
                """
        }
        let masks = mask.map { "<MaskBand>\(band($0))</MaskBand>" } ?? ""
        return try inside.file(
            name, "<VRTDataset rasterXSize=\"4\" rasterYSize=\"4\">\(band(source))\(masks)</VRTDataset>")
    }

    @Test func aVRTNamesNothingOutside() throws {
        let secret = outside.folder + "/a.tif"
        _ = try vrt("disguised.tif", source: secret)
        let sources = [
            secret, "GTIFF_DIR:1:" + secret, "vrt://" + secret, "/vsisubfile/0," + secret, "disguised.tif",
            "../" + URL(filePath: outside.folder).lastPathComponent + "/a.tif",
            outside.folder + "/absent.tif",
        ]
        let paths = try sources.enumerated().map { try vrt("\($0).vrt", source: $1) }
        for path in paths + [try vrt("masked.vrt", source: "a.tif", mask: secret)] {
            #expect(
                errorMessage { try Dataset(opening: fence.access(to: path)) }.contains("scene_roots"),
                "\(path)")
        }
        _ = try vrt("inner.vrt", source: "a.tif")
        try expectEqual(
            Dataset(opening: fence.access(to: vrt("outer.vrt", source: "inner.vrt"))).bandCount, 1)
    }

    @Test(arguments: ["a.tif.aux.xml", "a.tif.msk", "a.TFW", "b.dbf", "b.prj"], [true, false])
    func aFileBesideIsNoLinkOutside(name: String, isThere: Bool) throws {
        let shapes = try inside.write(
            "b.shp", "ESRI Shapefile", epsg: 4326, [("b", ["POLYGON((0 0,1 0,1 1,0 0))"])])
        let read: () throws -> Any = {
            name.hasPrefix("a")
                ? try Dataset(opening: fence.access(to: inside.folder + "/a.tif"))
                : try FieldFile.read(fence.access(to: shapes))
        }
        #expect(errorMessage(read).hasPrefix("read as"))
        unlink("\(inside.folder)/\(name)")
        expectEqual(symlink(outside.folder + (isThere ? "/a.tif" : "/absent"), "\(inside.folder)/\(name)"), 0)
        #expect(errorMessage(read).contains("\(name), which is outside"))
    }

    @Test func aCoordinateSystemNamesNoFile() throws {
        for text in [
            "+proj=longlat +nadgrids=/a.gsb", "+proj=longlat +nadgrids=@../a",
            "X[PARAMETERFILE[\"a\",\"/a\"]]",
        ] {
            #expect(throws: RasterError.self) { try fence.check(system: text) }
        }
        try fence.check(system: "PROJCRS[\"WGS 84 / UTM zone 33N\",URI[\"http://example.org/a\"]]")
    }
}
