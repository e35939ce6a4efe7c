import Foundation
import TestSupport
import Testing

@testable import Requests

/// Tests that the signature of a signed URL is stripped from the identity of a source file.
struct SourceFileTests {
    @Test(arguments: [
        // This is an Azure signature, as Planetary Computer issues it.
        "st=2026-12-20T22%3A05%3A10Z&se=2026-12-21T22%3A50%3A10Z&sp=rl&sv=2024-05-04&sr=c&skoid=9c&sktid=72"
            + "&skt=2026-12-21T00%3A00%3A00Z&ske=2026-12-28T00%3A00%3A00Z&sks=b&skv=2024-05-04&sig=a/b%3D",
        "X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=K%2F20261221&X-Amz-Date=20261221T000000Z"
            + "&X-Amz-Expires=3600&X-Amz-SignedHeaders=host&X-Amz-Signature=0f",
        "AWSAccessKeyId=K&Expires=1798000000&Signature=s%3D",
        "Policy=p__&Signature=s&Key-Pair-Id=K", "Expires=1798000000&Signature=s&Key-Pair-Id=K",
        "X-Goog-Algorithm=GOOG4-RSA-SHA256&X-Goog-Expires=900&X-Goog-Signature=0f",
        "GoogleAccessId=a%40b&Expires=1798000000&Signature=s",
    ])
    func signatureParametersAreStripped(_ query: String) {
        let plain = "/vsicurl/https://host/a/B04.tif"
        expectEqual(SourceFile(address: "\(plain)?\(query)").address, plain)
        expectEqual(SourceFile(address: "\(plain)?id=7&\(query)&v=2").address, "\(plain)?id=7&v=2")
        expectEqual(
            SourceFile(address: "/vsizip/{/vsicurl/https://host/a.zip?\(query)}/B04.jp2").address,
            "/vsizip/{/vsicurl/https://host/a.zip}/B04.jp2")
    }

    /// Stripping any other parameter could give two different files the same identity.
    @Test(arguments: [
        "/vsicurl/https://host/get?sr=7&st=2", "/vsicurl/https://host/get?Expires=5&Policy=free",
        "/vsicurl/https://host/get?X-Amz-Date=1", "/vsicurl/https://host/get?signal=5&name=a%26sig%3D1",
        "/vsicurl/https://host/get?", "/vsicurl/https://host/a#?sig=1", "/data/what?sig=1/B04.tif",
        "/vsis3/bucket/key?sig=1", "NETCDF:\"/data/a.nc\":red",
    ])
    func everythingElseBelongsToTheAddress(_ address: String) {
        expectEqual(SourceFile(address: address).address, address)
    }

    /// Plans that were stored with a signature keep the keys of their finished tasks.
    @Test func whatIsStoredStaysAsItIs() throws {
        var file = SourceFile(address: "", size: 5, version: "1")
        file.address = "/vsicurl/https://host/a.tif?sig=1"
        let stored = try JSONEncoder().encode(file)
        try expectEqual(JSONDecoder().decode(SourceFile.self, from: stored), file)
    }
}
