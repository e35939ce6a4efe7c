import TestSupport
import Testing

@testable import Basics
@testable import Files

/// Tests merging nearby byte ranges of a remote file into single HTTP requests.
struct ServerRangeTests {
    private func part(_ bytes: Range<Int>, of name: String = "a") -> ServerRange {
        ServerRange(access: SourceAccess("/vsicurl/https://example.org/\(name).tif"), bytes: bytes)
    }

    @Test func neighboursAreOneRequest() {
        expectEqual(
            ServerRange.joined([part(5000..<9000), part(0..<10, of: "b"), part(100..<5000)]),
            [part(100..<9000), part(0..<10, of: "b")])
    }

    /// Writers leave a few bytes between blocks. Bridging larger gaps would waste bandwidth.
    @Test func distantRangesAreNotMerged() {
        let (gap, end) = (ServerRange.maxGap, 100 + ServerRange.maxGap)
        expectEqual(ServerRange.joined([part(0..<100), part(end..<end + 50)]), [part(0..<end + 50)])
        let far = [part(0..<100), part(end + 1..<end + 50 + gap)]
        expectEqual(ServerRange.joined(far), far)
    }

    @Test func aRequestHasABound() {
        let half = ServerRange.maxMergedBytes / 2
        let blocks = (0..<4).map { part($0 * half..<($0 + 1) * half) }
        expectEqual(ServerRange.joined(blocks), [part(0..<2 * half), part(2 * half..<4 * half)])
        let large = [part(0..<5 * half)]
        expectEqual(ServerRange.joined(large), large)
    }

    @Test(arguments: [
        ("/vsicurl/https://user:key@Example.org:81/a?b=c://d", "example.org:81"),
        ("/vsicurl/http://127.0.0.1:8080/a.tif", "127.0.0.1:8080"), ("/vsis3/bucket/a/b.tif", "vsis3/bucket"),
    ])
    func aPathTellsItsHost(path: String, host: String) {
        expectEqual(Location(path).host, host)
        #expect(Location(path).isAtServer)
    }

    @Test(arguments: ["/data/a.tif", "a.tif", "/vsipeer/5f1c/data/a.tif", "/vsizip//data/a.zip/b.tif"])
    func aFileOnADiskIsAtNoServer(path: String) { #expect(!Location(path).isAtServer) }
}
