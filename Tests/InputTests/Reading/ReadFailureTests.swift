import CGDAL
import Foundation
import Mosaic
import Testing

@testable import Raster

@Suite struct ReadFailureTests {
    @Test(arguments: [
        (403, ReadFailure.refused(status: 403), false, false), (404, .absent, false, false),
        (410, .absent, false, false), (429, .unreachable, true, true), (503, .unreachable, true, true),
    ])
    func aServersAnswerDecidesWhatFollows(status: Int, failure: ReadFailure, passes: Bool, isTriedAgain: Bool)
    {
        let heard = GDALRuntime.capturing { complain(CPLE_HttpResponse, "HTTP response code: \(status)") }
        #expect(heard.failure == failure)
        #expect(heard.failure?.passes == passes && heard.failure?.isWorthAnotherTry == isTriedAgain)
    }

    @Test func theFirstComplaintThatTellsWhyCounts() {
        let heard = GDALRuntime.capturing {
            complain(CPLE_AppDefined, "TIFFReadDirectory: something")
            complain(CPLE_AWSAccessDenied, "no")
            complain(CPLE_AppDefined, "TIFFFillTile: Read error at row 0")
        }
        #expect(heard.failure == .refused(status: 403) && heard.message == "no")
        let vague = GDALRuntime.capturing { complain(CPLE_AppDefined, "TIFFFillTile: Read error") }
        #expect(vague.failure == nil && vague.message == "TIFFFillTile: Read error")
        #expect(GDALRuntime.capturing {}.message == nil)
    }

    /// What GDAL has got over is no error.
    @Test func whatGDALTakesBackIsForgotten() {
        let heard = GDALRuntime.capturing {
            complain(CPLE_AppDefined, "first try")
            CPLErrorReset()
        }
        #expect(heard.message == nil && heard.failure == nil)
    }

    @Test(arguments: [ReadFailure.absent, .refused(status: 403), .changed, .damaged, .unreachable])
    func aPeersFailureGoesThroughGDAL(_ failure: ReadFailure) {
        let error = RasterError("cannot read /data/a.tif of node 5f1c: why; do this", failure)
        let heard = GDALRuntime.capturing {
            PluginFile.say(error)
            complain(CPLE_OpenFailed, "`/vsipeer/5f1c@2/data/a.tif' does not exist in the file system")
        }
        #expect(heard.carried == error)
    }

    @Test func messagesNameAPeersFileByItsOwnAddress() {
        let heard = GDALRuntime.capturing {
            complain(CPLE_OpenFailed, "/vsizip//vsipeer/5f1c@2/data/a.zip/B04.tif: no such tile")
        }
        #expect(heard.message == "/vsizip//data/a.zip/B04.tif: no such tile")
    }

    @Test func filesOnDisksFailByTheirState() throws {
        let path = NSTemporaryDirectory() + "arbutus-\(UUID().uuidString).tif"
        let absent = #expect(throws: RasterError.self) { try Dataset(opening: path) }
        #expect(absent?.failure == .absent)
        try Data("no raster".utf8).write(to: URL(filePath: path))
        defer { unlink(path) }
        let damaged = #expect(throws: RasterError.self) { try Dataset(opening: path) }
        #expect(damaged?.failure == .damaged)
    }

    private func complain(_ number: Int32, _ words: String) {
        words.withCString { text in
            withVaList([text]) { CPLErrorV(CE_Failure, CPLErrorNum(number), "%s", $0) }
        }
    }
}
