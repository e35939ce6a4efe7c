import CGDAL
import Plans
import Requests
import TestSupport
import Testing

@testable import Engine

/// Tests that files which only resemble a known satellite product are not read as that product.
struct LookalikeTests {
    private static func redAndNirFiles(_ pattern: String, pixel: Double = 10, label: String? = nil)
        -> [ProductFile]
    {
        [("B04", 500.0), ("B08", 3500)].map {
            ProductFile(
                pattern.replacing("*", with: $0), [$1], labels: label.map { [$0] } ?? [], type: GDT_UInt16,
                pixel: pixel)
        }
    }

    @Test(arguments: [
        (redAndNirFiles("*.tif", pixel: 463.3127), "its pixels of 463.31 m match another product"),
        (redAndNirFiles("*.tif", pixel: 0.05), "its pixels of 0.05 m are too small"),
        (redAndNirFiles("worldview3_*.tif"), "its name says worldview3"),
        (redAndNirFiles("VNP09GA_*.tif"), "its name says vnp09ga"),
        (redAndNirFiles("*.tif", label: "view zenith angle"), "is described as 'view zenith angle'"),
        ([ProductFile("aster.tif", [1], [2], labels: ["B04", "B08"])], "the file names do not say"),
        (
            ["B3", "B4"].map { ProductFile("LT50350322008110PAC01_\($0).TIF", [90], type: GDALByte) },
            "level 1"
        ),
        (
            ["VV", "VH"].map {
                ProductFile("S1A_IW_GRDH_1SDV_20200101T123456_x_\($0).tif", [90], type: GDT_UInt16)
            }, "do not say"
        ),
    ])
    func aLookalikeIsRefused(_ files: [ProductFile], _ words: String) throws {
        let error = thrownMessage { try TrialJob(files).job() }
        #expect(error.contains(words), "\(error)")
    }

    @Test func aLookalikeHasRawValuesUnlessTheRequestDescribesThem() throws {
        let files = Self.redAndNirFiles("*.tif", pixel: 463.3127)
        let plain = try TrialJob(files, "B08 - B04")
        expectTrue(try plain.run().values() == [3000] && plain.reading?.product == "plain")
        let told = try TrialJob(files)
        told.request.product = "sentinel-2"
        expectTrue(try told.run().values() == [0.75] && told.reading?.evidence == .request)
    }

    @Test func codesAloneStillCountAndTheRunSaysSo() throws {
        let trial = try TrialJob(Self.redAndNirFiles("*.tif", pixel: 120))
        let outcome = try trial.run()
        expectEqual(
            outcome.summary.readAs?.flatMap(\.lines),
            [
                "Sentinel-2 (1 scene, guessed from band codes)"
            ])
        #expect(String(decoding: try outcome.bytes("mosaic.json"), as: UTF8.self).contains("\"band_codes\""))
    }

    /// Over stubble a drone's numbers are as high as Landsat's.
    @Test func numbersAloneMakeNoLandsat() throws {
        let trial = try TrialJob([
            ProductFile("ortho.tif", [8520], [12_780], labels: ["Red", "NIR"], type: GDT_UInt16, pixel: 0.05)
        ])
        #expect(equal(try trial.run().values(), [0.2]))
    }

    @Test func planetsRadianceIsNoReflectance() throws {
        let image = ProductFile(
            "20230701_094512_31_2486_3B_AnalyticMS.tif", [1], [2], [3], [4], type: GDT_UInt16)
        let trial = try TrialJob([image])
        trial.request.scenes[0] += "/" + image.name
        let error = thrownMessage { try trial.job() }
        expectTrue(
            error.contains("the file gives no name for its 4 bands") && error.contains("`bands=red=N,nir=N`"),
            "\(error)")
    }
}
