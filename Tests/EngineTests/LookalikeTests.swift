import CGDAL
import Mosaic
import Testing

@testable import Engine

/// The other half of `ConventionTests`: what only looks like a product is not read as one.
@Suite struct LookalikeTests {
    private static func coded(_ pattern: String, pixel: Double = 10, label: String? = nil) -> [ProductFile] {
        [("B04", 500.0), ("B08", 3500)].map {
            ProductFile(
                pattern.replacing("*", with: $0), [$1], labels: label.map { [$0] } ?? [], type: GDT_UInt16,
                pixel: pixel)
        }
    }

    @Test(arguments: [
        (coded("*.tif", pixel: 463.3127), "its pixels of 463.31 m are those of another product"),
        (coded("*.tif", pixel: 0.05), "its pixels of 0.05 m are too small"),
        (coded("worldview3_*.tif"), "its name says worldview3"),
        (coded("VNP09GA_*.tif"), "its name says vnp09ga"),
        (coded("*.tif", label: "view zenith angle"), "is described as 'view zenith angle'"),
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
        let error = sentence { try Trial(files).job() }
        #expect(error.contains(words), "\(error)")
    }

    @Test func itsBandsArePlainNumbersOrWhatTheRequestSays() throws {
        let files = Self.coded("*.tif", pixel: 463.3127)
        let plain = try Trial(files, "B08 - B04")
        #expect(try plain.run().values() == [3000] && plain.reading?.product == "plain")
        let told = try Trial(files)
        told.request.product = "sentinel-2"
        #expect(try told.run().values() == [0.75] && told.reading?.evidence == .request)
    }

    @Test func codesAloneStillCountAndTheRunSaysSo() throws {
        let trial = try Trial(Self.coded("*.tif", pixel: 120))
        let outcome = try trial.run()
        #expect(
            outcome.summary.readAs?.flatMap(\.lines) == [
                "Sentinel-2 (1 scene, by band codes alone)"
            ])
        #expect(String(decoding: try outcome.bytes("mosaic.json"), as: UTF8.self).contains("\"band_codes\""))
    }

    /// Over stubble a drone's numbers are as high as Landsat's.
    @Test func numbersAloneMakeNoLandsat() throws {
        let trial = try Trial([
            ProductFile("ortho.tif", [8520], [12_780], labels: ["Red", "NIR"], type: GDT_UInt16, pixel: 0.05)
        ])
        #expect(equal(try trial.run().values(), [0.2]))
    }

    @Test func planetsRadianceIsNoReflectance() throws {
        let image = ProductFile(
            "20230701_094512_31_2486_3B_AnalyticMS.tif", [1], [2], [3], [4], type: GDT_UInt16)
        let trial = try Trial([image])
        trial.request.scenes[0] += "/" + image.name
        let error = sentence { try trial.job() }
        #expect(
            error.contains("nothing names its 4 bands") && error.contains("`bands=red=N,nir=N`"), "\(error)")
    }
}
