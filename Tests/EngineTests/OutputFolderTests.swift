import Blobs
import Foundation
import TestSupport
import Testing

@testable import Engine

/// Tests the locking of an output folder, atomic publishing of its files, and which files may be replaced.
struct OutputFolderTests {
    private let path = FileManager.default.temporaryDirectory.path + "/arbutus-out-\(UUID().uuidString)"

    @Test func oneJobAtATimeWritesInAFolder() throws {
        let first = try OutputFolder(path)
        expectEqual(
            thrownMessage { try OutputFolder(path) },
            "another job is writing to the output folder \(path); wait for it to end, or "
                + "choose another folder with `out`")
        try withExtendedLifetime(first) { _ = try first.write("a.txt", [1]) }
    }

    @Test func theFolderIsFreeWhenItsJobHasEnded() throws {
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: path) } }
        for name in ["a.txt", "b.txt"] {
            let folder = try OutputFolder(path + "/deep/./er")
            _ = try folder.write(name, [1])
            try folder.publish()
        }
        try expectEqual(
            FileManager.default.contentsOfDirectory(atPath: path + "/deep/er").sorted(),
            [
                "a.txt", "b.txt",
            ])
    }

    /// The folders that were created for the files are removed too.
    @Test func whatIsNotPublishedVanishes() throws {
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: path) } }
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: false)
        do {
            let folder = try OutputFolder(path + "/deep/er")
            _ = try folder.write("a.txt", [1])
            try expectEqual(
                FileManager.default.contentsOfDirectory(atPath: path + "/deep/er").sorted(),
                [
                    ".a.txt.part", ".arbutus.part",
                ])
        }
        try expectEqual(FileManager.default.contentsOfDirectory(atPath: path), [])
    }

    /// Leftovers are removed whichever outputs they belong to.
    @Test func temporaryFilesOfKilledJobsVanish() throws {
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: path) } }
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: false)
        for name in [".ndsi.tif.part", ".ndsi.tif.old", ".mine.tif.part", "a.tif.part"] {
            try Data().write(to: URL(filePath: "\(path)/\(name)"))
        }
        try Data("ndsi.tif\n../x\n".utf8).write(to: URL(filePath: path + "/.arbutus.part"))
        let folder = try OutputFolder(path)
        try withExtendedLifetime(folder) {
            let names = try FileManager.default.contentsOfDirectory(atPath: path).sorted()
            expectEqual(names, [".mine.tif.part", "a.tif.part"])
        }
    }

    /// These folders cannot be created because their parent is not an ordinary folder.
    @Test func anImpossiblePathIsAnError() throws {
        #expect(thrownMessage { try OutputFolder("/proc/none") }.contains("/proc/none: No such file"))
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: path) } }
        try FileManager.default.createSymbolicLink(atPath: path, withDestinationPath: "/nowhere/x")
        #expect(thrownMessage { try OutputFolder(path + "/y") }.contains("No such file"))
    }

    /// A second `close` of the lock's descriptor could close a file of another thread.
    @Test func aRefusedFolderClosesItselfOnce() throws {
        let first = try OutputFolder(path)
        for _ in 0..<20 {
            _ = thrownMessage { try OutputFolder(path) }
            let file = open("/dev/null", O_RDONLY)
            #expect(fcntl(file, F_GETFD) >= 0)
            close(file)
        }
        try withExtendedLifetime(first) { _ = try first.write("a.txt", [1]) }
    }

    /// If one name is blocked, here by a folder, the old files stay as they were.
    @Test func allOutputsTakeTheirPlacesOrNone() throws {
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: path) } }
        let folder = try OutputFolder(path)
        try Data([7]).write(to: URL(filePath: path + "/a.tif"))
        try FileManager.default.createDirectory(
            atPath: path + "/c.tif/in", withIntermediateDirectories: true)
        for name in ["a.tif", "b.tif", "c.tif"] { _ = try folder.write(name, [1]) }
        #expect(thrownMessage { try folder.publish() }.contains("cannot write \(path)/c.tif: "))
        try expectEqual(Data(contentsOf: URL(filePath: path + "/a.tif")), Data([7]))
        try expectEqual(
            FileManager.default.contentsOfDirectory(atPath: path).filter { !$0.hasSuffix(".part") }
                .sorted(),
            ["a.tif", "c.tif"])
    }

    /// The item of a job that wrote `a.tif` and `a.png`, one byte each, as version 1 wrote it or as now.
    private func item(naming sideFiles: String) -> [UInt8] {
        let assets = ["a.tif", "a.png"].map { "\"\($0)\": {\"href\": \"./\($0)\", \"file:size\": 1}" }
        return Array(
            """
            {"properties": {"processing:software": {"arbutus": "1"}\(sideFiles)},
             "assets": {\(assets.joined(separator: ", "))}}
            """.utf8)
    }

    @Test(arguments: [
        "",
        ", \"arbutus:side_files\": {\"a.qml\": \"\(ContentHash(of: [1]))\", "
            + "\"a.pgw\": \"\(ContentHash(of: [1]))\"}",
    ])
    func whatAnEarlierJobWroteGoes(sideFiles: String) throws {
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: path) } }
        let all = ["a.tif", "a.png", "a.qml", "a.pgw", "mosaic.json"]
        for (names, left) in [(all, all.sorted()), (["a.tif", "mosaic.json"], ["a.tif", "mosaic.json"])] {
            let folder = try OutputFolder(path)
            for name in names {
                _ = try folder.write(name, name == "mosaic.json" ? item(naming: sideFiles) : [1])
            }
            #expect(try folder.publish(removing: all).isEmpty)
            try expectEqual(FileManager.default.contentsOfDirectory(atPath: path).sorted(), left)
        }
    }

    /// An output that the user has edited, such as a QGIS style, is kept too.
    @Test func theUsersFilesAreKept() throws {
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: path) } }
        let sideFiles = ", \"arbutus:side_files\": {\"a.qml\": \"\(ContentHash(of: [1]))\"}"
        func publish(_ names: [String]) throws -> [String] {
            let folder = try OutputFolder(path)
            for name in names {
                _ = try folder.write(name, name == "mosaic.json" ? item(naming: sideFiles) : [1])
            }
            return try folder.publish(removing: ["a.tif", "a.png", "a.qml", "b.png"]).map {
                "\($0.old) \($0.new)"
            }
        }
        func content(_ name: String) -> [UInt8]? {
            FileManager.default.contents(atPath: "\(path)/\(name)").map(Array.init)
        }
        try expectEqual(publish(["a.tif", "a.qml", "mosaic.json"]), [])
        for name in ["a.png", "a.qml", "b.png"] {
            try Data([7, 7]).write(to: URL(filePath: "\(path)/\(name)"))
        }
        try expectEqual(publish(["a.tif", "mosaic.json"]), [])
        expectEqual(["a.png", "a.qml", "b.png"].map(content), [[7, 7], [7, 7], [7, 7]])
        try expectEqual(publish(["a.png", "a.qml", "mosaic.json"]), ["a.png a.png~", "a.qml a.qml~"])
        expectEqual([content("a.png"), content("a.png~"), content("a.qml~")], [[1], [7, 7], [7, 7]])
        try Data([8, 8]).write(to: URL(filePath: path + "/a.png"))
        try expectEqual(publish(["a.png", "mosaic.json"]), ["a.png a.png~2"])
        expectEqual([content("a.png~"), content("a.png~2")], [[7, 7], [8, 8]])
        // Fetching outputs from a cluster sets files aside in the same way.
        try Data([9, 9]).write(to: URL(filePath: path + "/a.png"))
        let former = PreviousOutputs(in: path)
        expectTrue(former.setAside("mosaic.json") == nil && former.setAside("none.png") == nil)
        expectTrue(former.setAside("a.png") == "a.png~3" && content("a.png~3") == [9, 9])
    }

    /// The job was killed after it had published its files, but before it wrote its STAC item.
    @Test func whatAKilledJobPublishedIsNoFileOfTheUser() throws {
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: path) } }
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: false)
        for name in ["a.tif", ".a.png.part"] { try Data([1]).write(to: URL(filePath: "\(path)/\(name)")) }
        try Data("a.tif\na.png\n/\n".utf8).write(to: URL(filePath: path + "/.arbutus.part"))
        let folder = try OutputFolder(path)
        _ = try folder.write("a.tif", [2])
        #expect(try folder.publish().isEmpty)
        try expectEqual(FileManager.default.contentsOfDirectory(atPath: path), ["a.tif"])
    }

    /// A symbolic link at the path of a temporary file must not redirect the write.
    @Test func aPlantedLinkIsNotFollowed() throws {
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: path) } }
        let folder = try OutputFolder(path)
        try Data([7]).write(to: URL(filePath: path + "/victim"))
        try FileManager.default.createSymbolicLink(
            atPath: path + "/.a.txt.part", withDestinationPath: path + "/victim")
        _ = try folder.write("a.txt", [1])
        try folder.publish()
        try expectEqual(Data(contentsOf: URL(filePath: path + "/victim")), Data([7]))
        #expect(
            try FileManager.default.attributesOfItem(atPath: path + "/a.txt")[.type] as? FileAttributeType
                == .typeRegular)
    }

    @Test func sourcesAndFoldersKeepTheirPlaces() throws {
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: path) } }
        let folder = try OutputFolder(path)
        try FileManager.default.createDirectory(atPath: path + "/x.png", withIntermediateDirectories: true)
        try Data([1]).write(to: URL(filePath: path + "/x.tif"))
        try FileManager.default.createSymbolicLink(
            atPath: path + "/alias", withDestinationPath: path + "/x.tif")
        #expect(
            thrownMessage { try folder.check(["x.png"], keeping: []) }.contains("a folder has that name"))
        #expect(
            thrownMessage { try folder.check(["x.tif"], keeping: ["/vsicurl/x", path + "/alias"]) }
                .contains("it is one of the files that the job reads"))
        expectEqual(thrownMessage { try folder.check(["x.tif", "y.tif"], keeping: [path + "/x.png"]) }, "")
    }
}
