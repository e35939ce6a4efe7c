import Basics
import Foundation
import HTTP
import Scenes
import Synchronization
import TestSupport
import Testing

@testable import Services

/// Tests the tokens and URL signatures that give access to catalogues and their files.
@Suite(.tags(.sockets)) struct SigningTests {
    private func file(_ stac: String, _ href: String) -> FoundFile {
        FoundFile(stac: stac, collection: "sentinel-2-l2a", scene: "x", asset: "B04", href: href)
    }

    @Test func aHostThatOnlyBeginsLikeACatalogueDoesNotGetItsToken() throws {
        var lab = SceneService(name: "lab", url: "https://stac.example")
        lab.tokenFile = "lab.token"
        for (url, file) in [
            "https://stac.example/search?a=1": "lab.token", "https://stac.example.other.example?a=1": nil,
            "https://stac.example:81?a=1": nil,
        ] {
            try expectEqual(ServiceList([lab]).service(url).tokenFile, file, "\(url)")
        }
    }

    /// One token is fetched per Azure container, however many files are signed.
    @Test func containersHaveOneToken() async throws {
        let server = try MockServer { request in
            request.target == "/account/container"
                ? .json(#"{"token": "st=1&sig=a%2B", "msft:expiry": "2099-01-01T00:00:00Z"}"#)
                : .init(status: 404)
        }
        let signatures = FileSignatures(SceneSearch("planetary-computer", at: server.address))
        let files = (0..<20).map {
            file("planetary-computer", server.address + "/account/container/\($0)/B04.tif")
        }
        for file in files {
            let signed = try await signatures.sign(file, isRefused: false)
            expectEqual(signed.url, file.href + "?st=1&sig=a%2B")
        }
        expectEqual(server.requests.count, 1)
    }

    /// Users cannot fix a signature from the catalogue, so the error names the token. Expiry is judged by the
    /// server's clock.
    @Test func anExpiredTokenIsReported() async throws {
        let server = try MockServer { _ in
            .init(
                fields: ["Date": "Thu, 11 Jul 2024 12:00:01 GMT"],
                body: Data(#"{"token": "sig=1", "msft:expiry": "2024-07-11T12:00:00Z"}"#.utf8))
        }
        let signatures = FileSignatures(SceneSearch("planetary-computer", at: server.address))
        let file = file("planetary-computer", server.address + "/account/container/B04.tif")
        await #expect {
            try await signatures.sign(file, isRefused: false)
        } throws: {
            "\($0)".hasPrefix(
                "planetary-computer issued a token for account/container that expired on 2024-07-11"
            )
        }
    }

    /// An API key must be sent only for the catalogue's own files.
    @Test(arguments: [TokenForm.bearer, .field("X-Api-Key"), .parameter("api_key")])
    func theKeyOfACatalogueOpensItsFiles(_ form: TokenForm) async throws {
        let key = FileManager.default.temporaryDirectory.appending(path: "arbutus-\(UUID().uuidString)").path
        #expect(FileManager.default.createFile(atPath: key, contents: Data("a b\n".utf8)))
        defer { unlink(key) }
        let search = SceneSearch("mine", at: "http://127.0.0.1:9/v1") {
            ($0.tokenFile, $0.tokenForm, $0.tokenHosts) = (key, form, ["data.example.org"])
        }
        let signatures = FileSignatures(search)
        #expect(!signatures.isOpen("mine"))
        for href in ["http://127.0.0.1:9/B04.tif", "https://data.example.org/B04.tif?v=1"] {
            let signed = try await signatures.sign(file("mine", href), isRefused: false)
            switch form {
            case .bearer: expectTrue(signed.url == href && signed.fields == ["Authorization": "Bearer a b"])
            case .field: expectTrue(signed.url == href && signed.fields == ["X-Api-Key": "a b"])
            case .parameter:
                expectEqual(signed.url, href + (href.contains("?") ? "&" : "?") + "api_key=a%20b")
                expectEqual(signed.fields, nil)
            }
        }
        let other = try await signatures.sign(
            file("mine", "https://other.example.org/B04.tif"), isRefused: false)
        expectEqual(other, SignedAddress(url: "https://other.example.org/B04.tif"))
    }

    @Test func tokensAreForBlobStorageAlone() async throws {
        let service = SceneService.builtIn[1]
        let tokens = ContainerTokens(
            Catalogue(service: service, http: fastRetryClient()),
            at: "https://planetarycomputer.microsoft.com/api/sas/v1/token")
        expectEqual(
            tokens.container(of: "https://sentinel2l2a01.blob.core.windows.net/sentinel2-l2/06/B04.tif"),
            "sentinel2l2a01/sentinel2-l2")
        expectEqual(tokens.container(of: "https://files.example.org/a/b/c.tif"), nil)
        expectEqual(tokens.container(of: "https://a.blob.core.windows.net/b/c.tif?sig=1"), nil)
    }

    /// The example of Amazon's documentation ("Authenticating Requests: Using Query Parameters").
    @Test func signaturesForObjectStorageAreThoseOfTheStandard() throws {
        var keys = S3Signer(
            key: "AKIAIOSFODNN7EXAMPLE", secret: "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY")
        (keys.region, keys.fields) = ("us-east-1", ["range": "bytes=0-9"])
        let time = Date(timeIntervalSince1970: try unwrap(Timestamp.seconds("2013-05-24")))
        let fields = keys.sign("https://examplebucket.s3.amazonaws.com:443/test.txt", at: time)
        expectEqual(
            fields?["Authorization"],
            "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request, "
                + "SignedHeaders=host;range;x-amz-content-sha256;x-amz-date, "
                + "Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41")
    }

    @Test func keysMayPayInTheirRegion() async throws {
        let search = SceneSearch(
            "cdse", at: "https://s3.eu-west-1.amazonaws.com",
            environment: [
                "CDSE_ACCESS_KEY_ID": "k", "CDSE_SECRET_ACCESS_KEY": "s", "AWS_REQUEST_PAYER": "requester",
            ])
        let signed = try await FileSignatures(search).sign(file("cdse", "s3://a/b.tif"), isRefused: false)
        #expect(try unwrap(signed.ends) <= Date() + 300)
        let authorization = try unwrap(signed.fields?["Authorization"])
        expectTrue(
            authorization.contains("/eu-west-1/s3/") && authorization.contains(";x-amz-request-payer,"))
        expectEqual(signed.fields?["x-amz-request-payer"], "requester")
    }

    @Test func storageNeedsItsOwnKeys() throws {
        let search = SceneSearch(
            "cdse", at: "http://127.0.0.1:9",
            environment: ["AWS_SECRET_ACCESS_KEY": "a", "CDSE_ACCESS_KEY_ID": "k"])
        #expect {
            try FileSignatures(search).check("cdse")
        } throws: {
            "\($0)".hasPrefix("the files of cdse need CDSE_SECRET_ACCESS_KEY, which ")
        }
    }

    @Test func aLeaseIsRenewedBeforeItsEndAndAfterAFailure() async throws {
        let lease = Lease<Int>()
        let asked = Mutex(0)
        @Sendable func renew() throws -> (value: Int, ends: Date) {
            let count = asked.withLock { count in
                count += 1
                return count
            }
            if count == 1 { throw ServiceError("no token yet") }
            return (count, Date(timeIntervalSince1970: 1000))
        }
        func value(at seconds: Double, isRefused: Bool = false) async throws -> Int {
            let now = Date(timeIntervalSince1970: seconds)
            return try await lease.value(of: "a", isRefused: isRefused, now: now) { try renew() }.value
        }
        await #expect(throws: ServiceError.self) { try await value(at: 0) }
        try await expectEqual(value(at: 0), 2)
        try await expectEqual(value(at: 699), 2)
        try await expectEqual(value(at: 20, isRefused: true), 2)
        try await expectEqual(value(at: 40, isRefused: true), 3)
        try await expectEqual(value(at: 701), 4)
    }
}
