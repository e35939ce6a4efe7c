import TestSupport
import Testing

@testable import ObjectStorage

/// Tests parsing of object storage URLs (S3, Azure, Google) and their conversion to GDAL paths.
struct StoreAddressTests {
    /// Each case holds a folder as the user writes it, the GDAL path of a file in it, and that file's URL.
    @Test(arguments: [
        ["s3://bucket/mosaics", "/vsis3/bucket/mosaics/a.tif", "s3://bucket/mosaics/a.tif"],
        ["/vsis3/bucket/mosaics/", "/vsis3/bucket/mosaics/a.tif", "s3://bucket/mosaics/a.tif"],
        ["s3://bucket", "/vsis3/bucket/a.tif", "s3://bucket/a.tif"],
        ["az://box/x/y", "/vsiaz/box/x/y/a.tif", "az://box/x/y/a.tif"],
        ["abfs://lake/x", "/vsiadls/lake/x/a.tif", "abfs://lake/x/a.tif"],
        [
            "abfss://lake@team.dfs.core.windows.net/x", "/vsiadls/lake/x/a.tif",
            "abfs://lake@team.dfs.core.windows.net/x/a.tif",
        ],
        ["gs://bucket/x", "/vsigs/bucket/x/a.tif", "gs://bucket/x/a.tif"],
        ["file:///mnt/team", "/mnt/team/a.tif", "file:///mnt/team/a.tif"],
    ]) func isReadAsUsersWriteIt(_ texts: [String]) throws {
        #expect(StoreAddress.isMeant(by: texts[0]))
        let store = try StoreAddress(texts[0])
        expectEqual(store.path(of: ["a.tif"]), texts[1])
        expectEqual(store.address(of: ["a.tif"]), texts[2])
        expectEqual(store.names(to: texts[2]), ["a.tif"])
    }

    @Test(arguments: [
        "http://bucket/x", "s3://", "s3://key:password@bucket/x", "az://box/x?sig=password",
        "s3://bucket/../x",
        "/vsis3/bucket/%2e%2e/x", "/vsizip/vsis3/a.zip", "/vsicurl/http://a/b", "file:///",
    ])
    func refusesInvalidURLsWithoutEchoingPasswords(_ text: String) {
        do {
            Issue.record("taken: \(try StoreAddress(text))")
        } catch {
            #expect(!"\(error)".contains("password"))
        }
    }

    /// URLs that others write into a database are opened only if they are inside the store's folder.
    @Test(arguments: [
        "s3://bucket/other/a.tif", "s3://bucket/mosaics", "s3://bucket/mosaics/../other/a.tif",
        "s3://bucket/mosaics2/a.tif", "s3://another/mosaics/a.tif", "gs://bucket/mosaics/a.tif",
        "/etc/passwd", "/vsizip//vsis3/bucket/mosaics/a.zip/a.tif", "https://bucket/mosaics/a.tif", "",
    ])
    func leadsToNothingBesideItsFolder(_ address: String) throws {
        try expectEqual(StoreAddress("s3://bucket/mosaics").names(to: address), nil)
    }

    /// Each case holds the store's error text, the URL, and what our error message must mention.
    @Test(arguments: [
        ["InvalidAccessKeyId", "s3://bucket/x", "AWS_ACCESS_KEY_ID"],
        ["AccessDenied", "s3://bucket/x", "grant s3:PutObject"],
        ["NoSuchBucket", "s3://bucket/x", "no bucket bucket"],
        ["AuthenticationFailed", "az://box/x", "AZURE_STORAGE_CONNECTION_STRING"],
        ["AuthorizationPermissionMismatch", "abfs://box/x", "Storage Blob Data Contributor"],
        ["GS_SECRET_ACCESS_KEY not defined", "gs://bucket/x", "GOOGLE_APPLICATION_CREDENTIALS"],
        ["Could not connect to server", "gs://bucket/x", "check the connection"],
    ]) func saysWhatIsMissing(_ texts: [String]) throws {
        let failure = StoreFailure(texts[0], try StoreAddress(texts[1]))
        #expect(failure.description.contains(texts[2]), "\(failure)")
    }
}
