import Testing

@testable import Raster

@Suite struct StoreEndpointTests {
    @Test(arguments: [
        ([:], [:]),
        (["AWS_S3_ENDPOINT": "s3.example.org"], [:]),
        (["AWS_S3_ENDPOINT": "https://s3.example.org/"], ["AWS_S3_ENDPOINT": "s3.example.org"]),
        (
            ["AWS_S3_ENDPOINT": "http://minio:9000"],
            ["AWS_S3_ENDPOINT": "minio:9000", "AWS_HTTPS": "NO"]
        ),
        (
            ["AWS_ENDPOINT_URL": "http://127.0.0.1:9000", "AWS_HTTPS": "YES"],
            ["AWS_S3_ENDPOINT": "127.0.0.1:9000", "AWS_VIRTUAL_HOSTING": "FALSE"]
        ),
        (["AWS_S3_ENDPOINT": "10.0.0.7:9000"], ["AWS_VIRTUAL_HOSTING": "FALSE"]),
        (["AWS_S3_ENDPOINT": "10.0.0.7:9000", "AWS_VIRTUAL_HOSTING": "TRUE"], [:]),
    ])
    func aStoreIsFoundAsItsUsersWriteIt(_ variables: [String: String], _ options: [String: String]) {
        #expect(StoreEndpoint.options(variables) == options)
    }
}
