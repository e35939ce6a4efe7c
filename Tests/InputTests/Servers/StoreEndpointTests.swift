import TestSupport
import Testing

@testable import Files

/// Tests translating the environment variables for an S3 endpoint into GDAL options.
struct StoreEndpointTests {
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
    func commonEndpointSpellingsAreAccepted(_ variables: [String: String], _ options: [String: String]) {
        expectEqual(StoreEndpoint.options(variables), options)
    }
}
