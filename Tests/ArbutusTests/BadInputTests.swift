import CGDAL
import Foundation
import TestSupport
import Testing

@testable import arbutus

/// Tests that bad input ends with a clear error message, the right exit code and an empty output folder.
@Suite(.enabled(if: Program.isBuilt, "the arbutus executable does not lie beside the tests"), .serialized)
struct BadInputTests {
    private let scenes: ScratchScenes

    init() throws { scenes = try ScratchScenes() }

    /// Runs the program, and expects an error that contains `parts`, the exit code and no output files.
    private func expectRefusal(
        _ words: [String], _ parts: String..., code: Int32 = 1, location: SourceLocation = #_sourceLocation
    ) throws {
        let result = try Program.run(words)
        #expect(result.code == code, sourceLocation: location)
        #expect(result.output.isEmpty, sourceLocation: location)
        let message = result.errorOutput.split(separator: "\n").last { $0.hasPrefix("arbutus: ") } ?? ""
        for part in parts { #expect(message.contains(part), "\(message)", sourceLocation: location) }
        #expect(try scenes.outputs == [], sourceLocation: location)
    }

    @Test func filesThatAreNotRastersAreRejected() throws {
        let folder = scenes.path
        try Data().write(to: URL(filePath: folder + "/zero.tif"))
        try Data("hello world\n".utf8).write(to: URL(filePath: folder + "/text.tif"))
        try expectRefusal(scenes.arguments(folder + "/zero.tif"), "zero.tif: the file is empty", "remove")
        try expectRefusal(
            scenes.arguments(folder + "/text.tif"), "text.tif", "not a raster that GDAL can read", "remove")
        try expectRefusal(
            scenes.arguments(folder + "/no.tif"), "no.tif", "no such file or folder", "check the path")
        expectEqual(mkfifo(folder + "/pipe", 0o600), 0)
        try expectRefusal(scenes.arguments(folder + "/pipe"), "it is a pipe, a socket or a device")
        let file = try scenes.write("cut.tif", edge: 512)
        try scenes.cut(file, to: 0.0001)
        try expectRefusal(scenes.arguments(file), "cut.tif: ", "remove the file from the job")
    }

    @Test func rastersThatNoMosaicCanUse() throws {
        try expectRefusal(
            scenes.arguments(scenes.write("a.tif", crs: nil)), "a.tif", "no coordinate reference system")
        let rotated = try scenes.write("b.tif", transform: [600_000, 9, 3, 5_100_000, 3, -9])
        try expectRefusal(scenes.arguments(rotated), "b.tif", "rotated", "gdalwarp")
        let mirrored = try scenes.write("c.tif", transform: [600_000, -10, 0, 5_100_000, 0, -10])
        try expectRefusal(scenes.arguments(mirrored), "c.tif", "mirrored", "gdalwarp")
        try expectRefusal(
            scenes.arguments(scenes.write("d.tif", type: GDT_CFloat32)), "d.tif", "CFloat32 samples")
        try expectRefusal(
            scenes.arguments(scenes.write("e.tif", bands: 1)), "e.tif", "band 2 to nir", "--bands")
    }

    @Test(arguments: [0.3, 0.6, 0.999])
    func aCutSceneLeavesMarkedHolesOrFailsAsAsked(share: Double) throws {
        let file = try scenes.write(edge: 512)
        try scenes.cut(file, to: share)
        try expectRefusal(
            scenes.arguments(file, "--on-error", "fail"), "scene.tif at pixel", "restore the file")
        let partial = try Program.run(scenes.arguments(file, "--json"))
        expectEqual(partial.code, 3)
        let json = try JSONSerialization.jsonObject(with: Data(partial.output.utf8)) as? [String: Any]
        #expect(json?["state"] as? String == "partial")
        expectEqual((json?["failures"] as? [String])?.first?.contains("scene.tif at pixel"), true)
        try expectEqual(scenes.outputs.count, 7)
    }

    @Test func anUnknownCRSIsAUsageError() throws {
        // The error is reported before the scene is opened.
        try expectRefusal(
            scenes.arguments("nowhere.tif", "--crs", "EPSG:999999"), "--crs", "EPSG:999999", code: 2)
    }

    @Test func foldersThatCannotTakeOutputs() throws {
        let scene = try scenes.write()
        try Data().write(to: URL(filePath: scenes.out))
        for out in [scenes.out, scenes.out + "/below", "/proc/arbutus"] {
            let result = try Program.run(scenes.arguments(scene, "--out", out))
            expectEqual(result.code, 1)
            #expect(result.errorOutput.contains("cannot write to the output folder \(out): "))
            #expect(result.errorOutput.contains("choose another with --out"))
        }
    }

    /// `--print-request > mosaic.json` is a likely command, too.
    @Test func anOutputNeverReplacesTheRequestFile() throws {
        let scene = try scenes.write()
        let request = try Program.run(scenes.arguments(scene, "--print-request")).output
        let file = scenes.path + "/mosaic.json"
        try request.write(toFile: file, atomically: true, encoding: .utf8)
        let result = try Program.run(["run", "--request", file, "--out", scenes.path])
        expectEqual(result.code, 1)
        #expect(result.errorOutput.contains("mosaic.json: it is one of the files that the job reads"))
        try expectEqual(String(contentsOfFile: file, encoding: .utf8), request)
    }

    /// Users are likely to mosaic their earlier outputs, and these inputs must survive.
    @Test func anOutputNeverReplacesAnInput() throws {
        let scene = try scenes.write("ndvi.tif")
        let before = try Data(contentsOf: URL(filePath: scene))
        let result = try Program.run(scenes.arguments(scene, "--out", scenes.path + "/."))
        expectEqual(result.code, 1)
        #expect(result.errorOutput.contains("ndvi.tif: it is one of the files that the job reads"))
        try expectEqual(Data(contentsOf: URL(filePath: scene)), before)
    }

    @Test func aFolderInAnOutputsPlaceIsFoundBeforeTheWork() throws {
        let scene = try scenes.write()
        try FileManager.default.createDirectory(
            atPath: scenes.out + "/ndvi.png", withIntermediateDirectories: true)
        let result = try Program.run(scenes.arguments(scene))
        expectEqual(result.code, 1)
        #expect(result.errorOutput.contains("/ndvi.png: a folder has that name"))
        try expectEqual(scenes.outputs, ["ndvi.png"])
    }

    @Test(
        arguments: [
            (">&-", 1, "cannot write to stdout"), ("> /dev/full", 1, "No space left"), ("| true", 141, ""),
        ] as [(String, Int32, String)])
    func aFailedWriteToStdoutFailsTheCommand(shell: String, code: Int32, words: String) throws {
        let result = try Program.run(["run", "--print-request-schema"], shell: shell)
        expectEqual(result.code, code)
        #expect(words.isEmpty ? result.errorOutput.isEmpty : result.errorOutput.contains(words))
    }

    /// The next file opened would get a closed stream's descriptor, and messages would end up in it.
    @Test func closedStreamsDoNotSpoilTheMosaic() throws {
        let scene = try scenes.write()
        _ = try Program.run(scenes.arguments(scene, "--out", scenes.path + "/plain"))
        for (number, shell) in ["2>&-", "<&-", "2>&- <&-"].enumerated() {
            let (out, store) = ("\(scenes.path)/out-\(number)", "\(scenes.path)/store-\(number)")
            let words = scenes.arguments(scene, "--out", out, "--store", store)
            try expectEqual(Program.run(words, shell: shell).code, 0, "\(shell)")
            for name in ["ndvi.tif", "ndvi.png"] {
                let expected = try Data(contentsOf: URL(filePath: "\(scenes.path)/plain/\(name)"))
                try expectEqual(Data(contentsOf: URL(filePath: "\(out)/\(name)")), expected, "\(shell)")
            }
        }
    }

    @Test func nonUTF8ArgumentsAreRejected() throws {
        let result = try Program.run(["plan"], shell: "$'/tmp/a\\xff.tif'")
        expectEqual(result.code, 2)
        #expect(result.errorOutput.contains("argument 2, '/tmp/a\u{FFFD}.tif', is not UTF-8"))
    }

    @Test func requestsThatCannotBeRead() throws {
        for (path, reason) in [("/nowhere.json", "No such file"), ("/tmp", "Is a directory")] {
            try expectRefusal(
                ["run", "--request", path, "--out", scenes.out], path, reason, "--request",
                code: 2)
        }
    }

    /// Writes a clip file and returns its path.
    private func clip(_ name: String, _ text: String) throws -> String {
        let file = "\(scenes.path)/\(name)"
        try Data(text.utf8).write(to: URL(filePath: file))
        return file
    }

    private func box(_ west: Double, _ south: Double, _ east: Double, _ north: Double) -> String {
        "{\"type\":\"Polygon\",\"coordinates\":[[[\(west),\(south)],[\(east),\(south)],[\(east),\(north)],"
            + "[\(west),\(north)],[\(west),\(south)]]]}"
    }

    @Test func unusableClipsAreRejected() throws {
        let scene = try scenes.write()
        let cases = [
            ("not json", "GeoJSON"),
            ("{\"type\":\"FeatureCollection\",\"features\":[]}", "no polygon"),
            ("{\"type\":\"Point\",\"coordinates\":[16.3,46]}", "no polygon"),
            ("{\"type\":\"Polygon\",\"coordinates\":[[[16.3,46]]]}", "no polygon"),
            (String(repeating: "[", count: 100_000), "GeoJSON"), (box(1, 1, 2, 2), "outside the mosaic"),
        ]
        for (number, (text, words)) in cases.enumerated() {
            try expectRefusal(scenes.arguments(scene, "--clip", clip("c\(number)", text)), words, "--clip")
        }
        try expectRefusal(scenes.arguments(scene, "--clip", scenes.path), "it is a folder")
        try expectRefusal(scenes.arguments(scene, "--clip", "/nowhere"), "/nowhere", "no such file")
    }

    /// Projected whole, a polygon around the world turns inside out and cuts everything away.
    @Test(arguments: [[-180.0, -90, 180, 90], [-170, 10, 170, 80], [375, 40, 378, 50]])
    func aClipLargerThanTheMosaicCutsNothingAway(corners: [Double]) throws {
        let clip = try clip("large", box(corners[0], corners[1], corners[2], corners[3]))
        let result = try Program.run(scenes.arguments(scenes.write(), "--clip", clip, "--json"))
        expectEqual(result.code, 0)
        let json = try JSONSerialization.jsonObject(with: Data(result.output.utf8)) as? [String: Any]
        let counts = (json?["products"] as? [[String: Any]])?.first?["counts"] as? [String: Any]
        #expect(counts?["valid"] as? Int == 64 * 64, "\(result.output)")
    }

    @Test func twoNamesOfOneScene() throws {
        let scene = try scenes.write()
        symlink("scene.tif", scenes.path + "/link.tif")
        try expectRefusal(
            scenes.arguments(scene, scenes.path + "/link.tif"), "link.tif' are the same")
    }

    @Test func degreesOffTheGlobe() throws {
        let scene = try scenes.write(crs: 4326, transform: [500, 0.001, 0, 460, 0, -0.001])
        try expectRefusal(scenes.arguments(scene), "scene.tif", "are not on the globe")
    }

    @Test func absurdSizes() throws {
        let scene = try scenes.write()
        try expectRefusal(
            scenes.arguments(scene, "--resolution", "0.000001"), "100 times finer than the scenes")
        try expectRefusal(scenes.arguments(scene, "--resolution", "1e9"), "is out of range", code: 2)
        try expectRefusal(scenes.arguments(scene, "--threads", "0"), "invalid thread count", code: 2)
        try expectRefusal(scenes.arguments(scene, "--memory", "1MB"), "at least 192MB", code: 2)
        try expectRefusal(
            scenes.arguments(scene, "--bbox", "16.4,45.9,16.2,46.1"), "spans more than 270°", code: 2)
        try expectRefusal(scenes.arguments(scene, "--range=-1e308,1e308"), "too narrow or too wide", code: 2)
    }

    /// Only the checksum in the product's manifest can reveal the change.
    @Test func aChangedByteOfAProductIsFoundWhenAskedFor() throws {
        let made = try Program.run(
            ["sample", "--format", "safe", "--size", "64", "--granules", "1", "--out", scenes.path + "/safe"])
        let product = made.output.trimmingCharacters(in: .whitespacesAndNewlines)
        let words = [
            "run", product, "--out", scenes.out, "--store", scenes.path + "/store", "--verify-inputs",
        ]
        let sound = try Program.run(words)
        expectTrue(sound.code == 0 && sound.errorOutput.contains("3 of 3 input files"))
        Program.remove(scenes.out)
        let files = try FileManager.default.subpathsOfDirectory(atPath: product)
        let band = try unwrap(files.first { $0.hasSuffix("_B08_10m.jp2") })
        var bytes = try Data(contentsOf: URL(filePath: "\(product)/\(band)"))
        bytes[bytes.count * 3 / 4] ^= 1
        try bytes.write(to: URL(filePath: "\(product)/\(band)"))
        try expectRefusal(words, "_B08_10m.jp2 is damaged: its SHA3-256 is ", "download the product again")
        try expectRefusal(["plan"] + words[1...1] + ["--verify-inputs"], "_B08_10m.jp2 is damaged")
    }
}
