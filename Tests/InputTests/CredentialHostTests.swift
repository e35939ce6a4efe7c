import TestSupport
import Testing

@testable import Files

/// Tests which server a URL or GDAL path contacts, and so whether a node may send its credentials there.
struct CredentialHostTests {
    @Test(arguments: [
        "https://a.example/x.tif", "HTTPS://A.example:443?x", "/vsicurl/https://ann:word@a.example/x",
        "/vsizip/{/vsicurl/https://a.example/x.zip}/y.tif",
        "/vsicurl?use_head=no&url=https%3A%2F%2Fa.example/x",
        "NETCDF:\"/vsicurl/https://a.example/x.nc\":rain", "https://b.example@a.example/x",
        "https://a.example/https://b.example/", "https://a.example#@b.example/",
    ])
    func everySpellingNamesTheServerThatIsContacted(address: String) {
        expectEqual(CredentialHost.of(address), "https://a.example")
    }

    @Test(arguments: [
        "/data/https://a.example/x.tif", "https://b.example\\@a.example/", "https://x@b.example@a.example/",
        "/vsicurl?proxy=b.example&url=https://a.example/",
        "/vsicurl?url=https://a.example/&url=https://b.example/",
        "/vsis3/b#a/x", "/vsimem/a/x",
    ])
    func ambiguousAddressesNameNoServer(address: String) { expectEqual(CredentialHost.of(address), nil) }

    @Test func schemeAndPortBelongToTheServer() {
        let credentials = NodeCredentials(configuredHosts: [
            "https://a.example", "http://b.example", "gs://c",
        ])
        #expect(["https://a.example/x", "https://b.example/x", "/vsigs/c/x"].allSatisfy(credentials.allows))
        let others = [
            "http://a.example/x", "https://a.example:8443/x", "https://a.example.b.example/", "s3://c/x",
        ]
        #expect(!others.contains(where: credentials.allows))
    }
}
