import CGDAL
import Foundation
import Requests
import TestSupport
import Testing

@testable import Files

/// Tests reading coarse resolutions from the overviews of source GeoTIFFs.
struct OverviewLevelsTests {
    /// Writes a scene of one band of 1024 × 1024 pixels, with overviews of 2, 4 and 8 pixels.
    private func scene(_ trial: TrialJob, overviews method: String?) throws {
        let hills = TinyBand(columns: 1024, rows: 1024) { x, y in
            let noise = (x * 7919 + y * 31_337 + x * y % 4099) % 400
            return x < 16 ? 0 : 3000 + 1500 * sin(Double(x) / 40) * cos(Double(y) / 55) + Double(noise)
        }
        let folder = try trial.scene("a", ["B08": hills])
        let source = try unwrap(GDALOpen(folder + "/B08.tif", GA_ReadOnly))
        let options = ["COMPRESS=DEFLATE", "PREDICTOR=2", "TILED=YES", "BLOCKXSIZE=256", "BLOCKYSIZE=256"]
        let copy = StringList.with(options) {
            GDALCreateCopy(GDALGetDriverByName("GTiff"), folder + "/copy.tif", source, 0, $0, nil, nil)
        }
        let written = try unwrap(copy)
        GDALClose(source)
        expectEqual(GDALSetRasterNoDataValue(GDALGetRasterBand(written, 1), 0), CE_None)
        if let method {
            expectEqual(GDALBuildOverviews(written, method, 3, [2, 4, 8], 0, nil, nil, nil), CE_None)
        }
        GDALClose(written)
        try FileManager.default.removeItem(atPath: folder + "/B08.tif")
        try FileManager.default.moveItem(atPath: folder + "/copy.tif", toPath: folder + "/B08.tif")
        trial.setFormula("nir")
        trial.request.offset = 0
    }

    @Test(arguments: [20.0, 40, 160]) func averagedOverviewsMatchDownsampling(resolution: Double) throws {
        let trial = try TrialJob().unmasked
        try scene(trial, overviews: "AVERAGE")
        trial.request.resolution = resolution
        let exact = try trial.run(into: "exact").values()
        trial.request.averaging = .overviews
        let near = try trial.run(into: "near").values()
        try #require(exact.count == near.count)
        #expect(zip(exact, near).allSatisfy { $0.isNaN == $1.isNaN && ($0.isNaN || abs($0 - $1) < 0.0002) })
    }

    /// QGIS writes external overviews, whose blocks are not in the band's file.
    @Test func overviewsBesideAFileAreNotRead() throws {
        let trial = try TrialJob().unmasked
        try scene(trial, overviews: nil)
        let band = try unwrap(GDALOpen(trial.folder + "/a/B08.tif", GA_ReadOnly))
        expectEqual(GDALBuildOverviews(band, "NEAREST", 2, [2, 4], 0, nil, nil, nil), CE_None)
        GDALClose(band)
        trial.request.resolution = 20
        let exact = try trial.run(into: "exact").values()
        trial.request.averaging = .overviews
        #expect(equal(try trial.run(into: "near").values(), exact, tolerance: 0))
    }

    /// Nearest-neighbour overviews differ from the mean of all samples, which reveals their use.
    @Test func overviewsAreUsedOnlyOnRequest() throws {
        let trial = try TrialJob().unmasked
        try scene(trial, overviews: "NEAREST")
        trial.request.resolution = 20
        let exact = try trial.run(into: "exact").values()
        trial.request.averaging = .wavelet
        #expect(equal(try trial.run(into: "wavelet").values(), exact, tolerance: 0))
        trial.request.averaging = .overviews
        let near = try trial.run(into: "near").values()
        #expect(zip(exact, near).contains { abs($0 - $1) > 0.005 })
    }
}
