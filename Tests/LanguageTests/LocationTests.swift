import Basics
import TestSupport
import Testing

/// Tests `Location`, which parses local paths, URLs and GDAL virtual paths.
struct LocationTests {
    @Test(arguments: [
        ("https://a.example/x?y", "/vsicurl/https://a.example/x?y"), ("s3://b/x", "/vsis3/b/x"),
        ("gs://b/x", "/vsigs/b/x"), ("az://b/x", "/vsiaz/b/x"), ("abfs://b/x", "/vsiadls/b/x"),
    ])
    func urlsAndPathsConvertBothWays(url: String, path: String) {
        expectEqual(Location(url: url)?.path, path)
        expectEqual(Location(path).spelling, url)
    }

    @Test(arguments: ["ftp://a.example/x", "file://x", "file:///%zz", "/data/s3://b", ""])
    func otherURLsAreRefused(text: String) { #expect(Location(url: text) == nil) }

    @Test(arguments: ["/vsimem/a", "/vsisparse//a", "/vsizip//vsis3/b/a.zip/c", "file:///%76simem/a"])
    func virtualFilesAreNotLocal(text: String) {
        let location = Location(url: text) ?? Location(text)
        expectTrue(location.isVirtual && !location.isOnDisk)
        expectEqual(location.localFile, nil)
        #expect(location.onPeer("5f1c") == nil)
    }

    @Test(arguments: ["/data/a.ZIP", "/vsizip//data/a.ZIP/b.tar", "/vsizip/{/data/a.ZIP}/b.tif"])
    func peersReachLocalFiles(path: String) throws {
        expectEqual(Location(path).localFile, "/data/a.ZIP")
        let remote = try unwrap(Location(path).onPeer("5f1c@3"))
        expectEqual(remote.peer?.node, "5f1c")
        expectEqual(remote.peer?.path, path)
        expectEqual(Location.restoringPaths(in: remote.path), path)
    }

    @Test func deepNestingNeedsNoRecursion() {
        expectEqual(Location(String(repeating: "/vsizip/", count: 50_000) + "/a.zip/b").localFile, "/a.zip")
    }

    @Test func archivesInBucketsAreReadThroughTheCache() {
        let cached = Location("/vsizip/{/vsis3/b/a.zip}/c").cached
        expectEqual(cached.archive, "/vsikept/s3/b/a.zip")
        expectEqual(cached.uncached.path, "/vsizip/{/vsis3/b/a.zip}/c")
        #expect(!Location("/vsikept/zip//data/a.zip").isCached)
    }
}
