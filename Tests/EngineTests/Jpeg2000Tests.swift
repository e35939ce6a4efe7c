import CGDAL
import Foundation
import Requests
import TestSupport
import Testing

@testable import Basics
@testable import Files
@testable import Projection

/// Tests jobs on JPEG 2000 scenes, as ESA ships them: HTTP range requests and reduced resolutions.
struct Jpeg2000Tests {
    /// Writes a scene of one band of 1024 × 1024 pixels in 16 tiles.
    private func scene(_ name: String, _ trial: TrialJob, _ options: String...) throws {
        let hills = TinyBand(columns: 1024, rows: 1024) { x, y in
            // Sixteen columns at the left edge are nodata.
            let noise = (x * 7919 + y * 31_337 + x * y % 4099) % 400
            return x < 16 ? 0 : 3000 + 1500 * sin(Double(x) / 40) * cos(Double(y) / 55) + Double(noise)
        }
        let folder = try trial.scene(name, ["B08": hills])
        let source = try unwrap(GDALOpen(folder + "/B08.tif", GA_ReadOnly))
        defer { GDALClose(source) }
        let list = ["QUALITY=100", "REVERSIBLE=YES", "BLOCKXSIZE=256", "BLOCKYSIZE=256"] + options
        let copy = StringList.with(list) {
            GDALCreateCopy(GDALGetDriverByName("JP2OpenJPEG"), folder + "/B08.jp2", source, 0, $0, nil, nil)
        }
        let written = try unwrap(copy)
        GDALClose(written)
        try FileManager.default.removeItem(atPath: folder + "/B08.tif")
    }

    /// Returns the HTTP requests made to read a window of four tiles from a remote file.
    private func requests(_ options: String) throws -> [MockServer.Request] {
        let trial = try TrialJob().unmasked
        try scene("a", trial, options)
        trial.setFormula("nir")
        trial.request.offset = 0
        let place = try CoordinateTransform(from: CRS("EPSG:32633"), to: CRS("EPSG:4326"))
        let box = try place.bounds(
            of: Bounds(left: 603_000, bottom: 5_096_000, right: 604_000, top: 5_097_000))
        trial.request.area = Area(west: box.left, south: box.bottom, east: box.right, north: box.top)
        let local = try trial.run(into: "local")
        let server = try MockServer(serving: trial.folder)
        trial.request.scenes = [server.address + "/a/B08.jp2"]
        let remote = try trial.run(into: "remote")
        try expectEqual(remote.values(), local.values())
        return server.requests
    }

    @Test func aWindowOfAServersFileTakesFewRequests() throws {
        let told = try requests("TLM=YES")
        let untold = try requests("TLM=NO")
        // The first request fetches the header, the second the tiles.
        expectEqual(told.map(\.method), ["GET", "GET"])
        #expect(untold.count > told.count)
    }

    /// Compares reduced wavelet levels with downsampling of all samples, at factors of two and more.
    @Test(arguments: [20.0, 40, 60]) func theWaveletIsCloseToAllSamples(resolution: Double) throws {
        let trial = try TrialJob().unmasked
        try scene("a", trial, "RESOLUTIONS=6")
        trial.setFormula("nir")
        trial.request.offset = 0
        trial.request.resolution = resolution
        let exact = try trial.run(into: "exact").values()
        trial.request.averaging = .wavelet
        let near = try trial.run(into: "near").values()
        try #require(exact.count == near.count)
        let differences = zip(exact, near).filter { !$0.isNaN && !$1.isNaN }.map { abs($0 - $1) }
        #expect(zip(exact, near).allSatisfy { !$0.isNaN || $1.isNaN })
        #expect(differences.count > exact.count * 9 / 10)
        #expect(differences.allSatisfy { $0 < 0.02 })
    }
}
