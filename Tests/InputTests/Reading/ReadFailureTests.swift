import CGDAL
import Foundation
import TestSupport
import Testing

@testable import Basics
@testable import Files
@testable import Formats

/// Tests the classification of GDAL errors into kinds of read failure, transient or permanent.
struct ReadFailureTests {
    @Test(arguments: [
        (403, ReadFailure.refused(status: 403), false), (404, .absent, false),
        (410, .absent, false), (429, .unreachable, true), (503, .unreachable, true),
    ])
    func theHTTPStatusDeterminesTheFailure(status: Int, failure: ReadFailure, isTransient: Bool) {
        let captured = GDALRuntime.capturing {
            raiseGDALError(CPLE_HttpResponse, "HTTP response code: \(status)")
        }
        expectEqual(captured.failure, failure)
        expectEqual(captured.failure?.isTransient, isTransient)
    }

    @Test func theFirstErrorWithAKnownCauseCounts() {
        let captured = GDALRuntime.capturing {
            raiseGDALError(CPLE_AppDefined, "TIFFReadDirectory: something")
            raiseGDALError(CPLE_AWSAccessDenied, "no")
            raiseGDALError(CPLE_AppDefined, "TIFFFillTile: Read error at row 0")
        }
        expectTrue(captured.failure == .refused(status: 403) && captured.message == "no")
        let vague = GDALRuntime.capturing { raiseGDALError(CPLE_AppDefined, "TIFFFillTile: Read error") }
        expectTrue(vague.failure == nil && vague.message == "TIFFFillTile: Read error")
        expectEqual(GDALRuntime.capturing {}.message, nil)
    }

    /// An error from which GDAL has recovered is not reported.
    @Test func errorsThatGDALResetsAreForgotten() {
        let captured = GDALRuntime.capturing {
            raiseGDALError(CPLE_AppDefined, "first try")
            CPLErrorReset()
        }
        expectTrue(captured.message == nil && captured.failure == nil)
    }

    @Test(arguments: [ReadFailure.absent, .refused(status: 403), .changed, .damaged, .unreachable])
    func aPeersFailureGoesThroughGDAL(_ failure: ReadFailure) {
        let error = RasterError("cannot read /data/a.tif of node 5f1c: why; do this", failure)
        let captured = GDALRuntime.capturing {
            PluginFile.report(error)
            raiseGDALError(CPLE_OpenFailed, "`/vsipeer/5f1c@2/data/a.tif' does not exist in the file system")
        }
        expectEqual(captured.pluginError, error)
    }

    @Test func messagesNameAPeersFileByItsOwnAddress() {
        let captured = GDALRuntime.capturing {
            raiseGDALError(CPLE_OpenFailed, "/vsizip//vsipeer/5f1c@2/data/a.zip/B04.tif: no such tile")
        }
        expectEqual(captured.message, "/vsizip//data/a.zip/B04.tif: no such tile")
    }

    @Test func filesOnDisksFailByTheirState() throws {
        let path = NSTemporaryDirectory() + "arbutus-\(UUID().uuidString).tif"
        let absent = #expect(throws: RasterError.self) { try Dataset(opening: path) }
        expectEqual(absent?.failure, .absent)
        try Data("no raster".utf8).write(to: URL(filePath: path))
        defer { unlink(path) }
        let damaged = #expect(throws: RasterError.self) { try Dataset(opening: path) }
        expectEqual(damaged?.failure, .damaged)
    }

    private func raiseGDALError(_ number: Int32, _ words: String) {
        words.withCString { text in
            withVaList([text]) { CPLErrorV(CE_Failure, CPLErrorNum(number), "%s", $0) }
        }
    }
}
