import CGDAL
import Foundation
import Requests
import TestSupport
import Testing

@testable import Archives
@testable import Basics
@testable import Scenes

/// Tests reading Landsat scenes from tar archives, as USGS delivers them.
struct SceneArchiveTests {
    private static let name = "LC08_L2SP_191027_20200805_20200916_02_T1"
    private let folder: TemporaryFolder

    init() throws {
        folder = try TemporaryFolder()
        for band in ["SR_B4", "SR_B5", "QA_PIXEL"] {
            try TinyRaster.band(30, value: 20_000).write(
                try folder.preparePath("in/\(Self.name)_\(band).TIF"))
        }
        let metadata = """
            GROUP = LANDSAT_METADATA_FILE
              GROUP = IMAGE_ATTRIBUTES
                DATE_ACQUIRED = 2020-08-05
                SCENE_CENTER_TIME = "09:58:20.1230000Z"
                CLOUD_COVER = 12.34
                CLOUD_COVER_LAND = 15.00
            """
        try folder.write(metadata, to: "in/\(Self.name)_MTL.txt")
    }

    private func pack(_ archive: String, _ options: String) throws -> String {
        let path = "\(folder.path)/\(archive)"
        let tar = Process()
        tar.executableURL = URL(filePath: "/usr/bin/env")
        tar.arguments = ["sh", "-c", "cd '\(folder.path)/in' && tar \(options) '\(path)' *"]
        try tar.run()
        tar.waitUntilExit()
        try #require(tar.terminationStatus == 0)
        return path
    }

    @Test(arguments: [("tar", "-cf"), ("tar.gz", "-czf"), ("tgz", "-czf")])
    func aTarIsAScene(ending: String, options: String) throws {
        let scene = try resolve(pack("\(Self.name).\(ending)", options))[0]
        expectTrue(scene.id == Self.name && scene.sensor == .landsat)
        expectTrue(scene.acquired.map(Timestamp.text) == "2020-08-05T09:58:20Z" && scene.cloudCover == 12.34)
        expectTrue(Set(scene.bands.keys) == ["red", "nir"] && scene.classification != nil)
        expectEqual(scene.bands["red"]?.radiometry.scale, 2.75e-5)
    }

    @Test func aFolderOfTarsIsItsScenes() throws {
        _ = try pack("\(Self.name).tar", "-cf")
        let all = try folder.preparePath("all/x")
        let target = URL(filePath: all).deletingLastPathComponent()
        try FileManager.default.moveItem(
            at: URL(filePath: "\(folder.path)/\(Self.name).tar"),
            to: target.appending(path: "\(Self.name).tar"))
        try expectEqual(resolve(target.path).map(\.id), [Self.name])
    }

    /// Browsers unpack some downloads and keep the name.
    @Test func aTarUnderAnotherName() throws {
        #expect(
            thrownMessage { try resolve(pack("a.tar.gz", "-cf")) }.contains(
                "not compressed, although its name says so"))
        #expect(
            thrownMessage { try resolve(pack("b.tar", "-czf")) }.contains(
                "rename it to \(folder.path)/b.tar.gz"))
    }

    @Test func theMetadataMayBeJSON() {
        let text = """
            {"LANDSAT_METADATA_FILE": {"IMAGE_ATTRIBUTES": {"DATE_ACQUIRED": "2020-08-05",
            "SCENE_CENTER_TIME": "09:58:20Z", "CLOUD_COVER": "-1.00"}}}
            """
        let metadata = LandsatMetadata(text)
        expectTrue(
            metadata.acquired.map(Timestamp.text) == "2020-08-05T09:58:20Z" && metadata.cloudCover == nil)
    }

    /// GDAL lists the members that are whole, and says nothing of the others.
    @Test func aTruncatedTarIsRefused() throws {
        let path = try pack("\(Self.name).tar", "-cf")
        let bytes = try Data(contentsOf: URL(filePath: path))
        for length in [1, 700, 1500, 2100] {
            let part = try folder.preparePath("part-\(length).tar")
            try bytes.prefix(length).write(to: URL(filePath: part))
            #expect(thrownMessage { try resolve(part) }.contains("cannot read \(part)"), "\(length) bytes")
        }
        try TarDirectory.check(path)
        expectEqual(Location("/vsitar//data/a.tar.gz/B04.tif").archive, "/data/a.tar.gz")
        #expect(Location(fileOf: "/vsitar//data/a.tar/B04.tif").isOnDisk)
    }

    /// Failed downloads leave files with these contents.
    @Test(arguments: [
        ("", "the file is empty"),
        ("\n<!DOCTYPE html><html><head><title>Earthdata Login", "it is a web page"),
        ("<?xml version=\"1.0\"?><Error><Code>AccessDenied</Code></Error>", "a server's error message"),
    ])
    func failedDownloadsAreCalledThat(text: String, reason: String) throws {
        for name in ["B04.tif", "scene.zip", "scene.tar", "S2/B04.tif", "T33UUU_20170216T102101_B04.jp2"] {
            try folder.write(text, to: name)
            let message = thrownMessage { try resolve("\(folder.path)/\(name)") }
            #expect(message.contains(reason), "\(name): \(message)")
        }
    }
}
