import Basics
import Files
import Foundation

/// An error from object storage. Its description completes an error message with the cause and the remedy.
public struct StoreFailure: Error, Equatable, Sendable, CustomStringConvertible {
    public let description: String

    /// Creates a failure that the storage service did not report itself.
    public init(_ description: String) { self.description = description }

    /// - Parameters:
    ///   - message: the reason that the store or GDAL gave.
    ///   - isReadable: the store accepts the credentials for reading.
    init(_ message: String, _ address: StoreAddress, isReadable: Bool = false) {
        let help = StoreHelp(address)
        func mentions(_ any: String...) -> Bool {
            any.contains { message.range(of: $0, options: .caseInsensitive) != nil }
        }
        if ReadRemedy.indicatesMissingTLS(message) {
            self.init("the store does not support TLS; set \(help.plainHTTPSetting), or correct its URL")
        } else if mentions("HTTP request to an HTTPS", "HTTP request was sent to HTTPS") {
            self.init("the store requires TLS; remove \(help.plainHTTPSetting)")
        } else if mentions("certificate") {
            self.init(
                "the certificate of the store is not trusted; specify its CA certificate with "
                    + "CURL_CA_BUNDLE=FILE"
            )
        } else if mentions("NoSuchBucket", "ContainerNotFound", "FilesystemNotFound", "bucket does not exist")
        {
            self.init("there is no \(help.bucketTerm) \(address.bucket); create it, or correct outputs.store")
        } else if isReadable {
            self.init(
                "the store is reachable, but did not accept the file; grant \(help.permission), and check "
                    + "that "
                    + "the \(help.bucketTerm) \(address.bucket) exists and has free space"
            )
        } else if mentions("AccessDenied", "AuthorizationPermissionMismatch", "AuthorizationFailure") {
            self.init("the credentials lack a permission; grant \(help.permission)")
        } else if mentions(
            "InvalidAccessKeyId", "SignatureDoesNotMatch", "AuthenticationFailed", "ExpiredToken",
            "InvalidToken")
        {
            self.init("the store rejected the credentials; check \(help.variables)")
        } else if mentions("not defined", "no valid", "credentials not", "Missing", "not configured") {
            self.init("there are no credentials; set \(help.variables)")
        } else if mentions("403", "Forbidden") {
            self.init(
                "the store rejected the credentials; check \(help.variables), and that they have "
                    + help.permission)
        } else {
            let reason = message.isEmpty ? "the connection broke" : Self.withoutCredentials(message).asReason
            let isPlain = ProcessInfo.processInfo.environment["AWS_HTTPS"] != nil && address.store == .s3
            self.init(
                "\(reason); check the connection to the store"
                    + (isPlain ? ", and whether AWS_HTTPS matches its protocol" : ""))
        }
    }

    /// Redacts the values of credential variables, which some stores echo in their responses.
    private static func withoutCredentials(_ text: String) -> String {
        let environment = ProcessInfo.processInfo.environment
        return StoreHelp.secret.compactMap { environment[$0] }.filter { !$0.isEmpty }.reduce(text) {
            $0.replacing($1, with: "…")
        }
    }
}

/// The terms, environment variables and permissions that error messages name for a storage service.
private struct StoreHelp {
    /// The service's term for a bucket.
    let bucketTerm: String
    let variables: String
    let permission: String
    /// The setting that makes GDAL use plain HTTP.
    var plainHTTPSetting: String {
        bucketTerm == "bucket"
            ? "AWS_HTTPS=NO" : "DefaultEndpointsProtocol=http in AZURE_STORAGE_CONNECTION_STRING"
    }

    static let secret = [
        "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AZURE_STORAGE_CONNECTION_STRING",
        "AZURE_STORAGE_ACCESS_KEY", "AZURE_STORAGE_ACCESS_TOKEN", "AZURE_STORAGE_SAS_TOKEN",
        "GS_ACCESS_KEY_ID", "GS_SECRET_ACCESS_KEY",
    ]

    init(_ address: StoreAddress) {
        switch address.store {
        case .s3, .oss, .swift:
            bucketTerm = "bucket"
            variables = "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE"
            permission = "s3:PutObject and s3:GetObject"
        case .azure, .dataLake:
            bucketTerm = address.store == .azure ? "container" : "file system"
            variables =
                "AZURE_STORAGE_CONNECTION_STRING, or AZURE_STORAGE_ACCOUNT and AZURE_STORAGE_ACCESS_KEY"
            permission = "the role Storage Blob Data Contributor"
        case .google:
            bucketTerm = "bucket"
            variables =
                "GOOGLE_APPLICATION_CREDENTIALS, or GS_ACCESS_KEY_ID and GS_SECRET_ACCESS_KEY"
            permission = "the role Storage Object User"
        case nil:
            bucketTerm = "folder"
            variables = "the node's user"
            permission = "write permission for the node's user"
        }
    }
}
