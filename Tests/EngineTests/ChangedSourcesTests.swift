import CGDAL
import Foundation
import Requests
import TestSupport
import Testing

@testable import Engine

/// Tests that cached task results are not reused after a source file changes, even if its name and size stay.
struct ChangedSourcesTests {
    private func flat(_ value: Double) -> TinyBand { TinyBand(columns: 64, rows: 64) { _, _ in value } }

    /// The change is detected even within the same second.
    @Test func aRewrittenFileInvalidatesCachedTasks() throws {
        let trial = try TrialJob().unmasked
        trial.setFormula("nir")
        for value in [1000.0, 2000, 3000, 4000] {
            trial.request.scenes = []
            try trial.scene("a", ["B08": flat(value)])
            try expectEqual(trial.run().values()[0], Float(value) * 1e-4)
        }
    }

    /// The pixels could come from either version of the file, so they are neither used nor cached.
    @Test func aFileThatChangesWhileItIsReadGivesNoPixels() throws {
        let trial = try TrialJob().unmasked
        trial.setFormula("nir")
        let path = try trial.scene("a", ["B08": flat(1000)]) + "/B08.tif"
        let outcome = try trial.run(stop: {
            // The job calls this before each block, when the file is planned and may be open.
            #expect(throws: Never.self) { try flat(2000).write(path) }
            return false
        })
        expectEqual(outcome.summary.failures.first?.contains("changed"), true)
        #expect(try outcome.reasons().allSatisfy { $0 == .readFailed })
        try expectEqual(trial.run().values()[0], Float(2000) * 1e-4)
    }

    /// The size and modification time of a VRT, nested or not, say nothing about the pixels it refers to.
    @Test(arguments: [nil, "inner.vrt", "inner.xml"])
    func aVRTChangesWithTheFilesThatItNames(inner: String?) throws {
        let trial = try TrialJob().unmasked
        trial.setFormula("nir")
        try flat(1000).write("\(trial.folder)/nir.tif")
        if let inner {
            try virtual("nir.tif").write(
                toFile: "\(trial.folder)/\(inner)", atomically: true, encoding: .utf8)
        }
        let outer = "\(trial.folder)/outer.vrt"
        try virtual(inner ?? "nir.tif").write(toFile: outer, atomically: true, encoding: .utf8)
        trial.request.scenes = [outer]
        trial.request.bands = ["nir": 1]
        trial.request.offset = 0
        let first = try trial.run()
        try expectEqual(first.values()[0], Float(1000) * 1e-4)
        try expectEqual(trial.run().summary.tasksReused, 1)
        try flat(2000).write("\(trial.folder)/nir.tif")
        try expectEqual(trial.run().values()[0], Float(2000) * 1e-4)
    }

    /// ENVI's headers say how the samples beside them are to be read: here, which byte comes first.
    @Test func aHeaderBesideARasterIsAPartOfIt() throws {
        let trial = try TrialJob().unmasked
        trial.setFormula("nir")
        let path = "\(trial.folder)/nir.img"
        let samples = (0..<64 * 64).flatMap { _ -> [UInt8] in [232, 3] }
        try Data(samples).write(to: URL(filePath: path))
        trial.request.scenes = [path]
        trial.request.bands = ["nir": 1]
        trial.request.offset = 0
        for (order, value) in [(0, 1000), (1, 59395)] {
            let header = """
                ENVI
                samples = 64\nlines = 64\nbands = 1\ndata type = 12\ninterleave = bsq\nbyte order = \(order)
                map info = {UTM, 1, 1, 600000, 5100000, 10, 10, 33, North, WGS-84}
                """
            try header.write(
                toFile: "\(trial.folder)/nir.hdr", atomically: true, encoding: .utf8)
            try expectEqual(trial.run().values()[0], Float(value) * 1e-4)
        }
    }

    /// Zip timestamps have a resolution of two seconds, so the old and new members have the same one here.
    @Test func aRepackedZipInvalidatesCachedTasks() throws {
        let trial = try TrialJob().unmasked
        trial.setFormula("nir")
        trial.request.scenes = ["/vsizip/\(trial.folder)/a.zip/nir.tif"]
        trial.request.bands = ["nir": 1]
        trial.request.offset = 0
        for value in [1000.0, 2000] {
            let plain = "\(trial.folder)/nir.tif"
            try flat(value).write(plain)
            let bytes = try Data(contentsOf: URL(filePath: plain))
            VSIUnlink("\(trial.folder)/a.zip")
            let member = try unwrap(VSIFOpenL(trial.request.scenes[0], "wb"))
            _ = bytes.withUnsafeBytes { VSIFWriteL($0.baseAddress, 1, $0.count, member) }
            VSIFCloseL(member)
            try expectEqual(trial.run().values()[0], Float(value) * 1e-4)
        }
    }

    private func virtual(_ name: String) -> String {
        """
        <VRTDataset rasterXSize="64" rasterYSize="64"><SRS>EPSG:32633</SRS>
        <GeoTransform>600000, 10, 0, 5100000, 0, -10</GeoTransform>
        <VRTRasterBand dataType="UInt16" band="1"><SimpleSource>
        <SourceFilename relativeToVRT="1">\(name)</SourceFilename><SourceBand>1</SourceBand>
        </SimpleSource></VRTRasterBand></VRTDataset>
        """
    }
}
