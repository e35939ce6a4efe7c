import Foundation
import Raster

/// Why a store does not take or give a file, as the end of a sentence: what is wrong, and what to do.
public struct StoreFailure: Error, Equatable, Sendable, CustomStringConvertible {
    public let description: String

    /// A failure of another kind than the store's own.
    public init(_ description: String) { self.description = description }

    /// - Parameter words: what GDAL said, with the answer of the store in it.
    init(_ words: String, _ address: StoreAddress) {
        let help = StoreHelp(address)
        func says(_ any: String...) -> Bool {
            any.contains { words.range(of: $0, options: .caseInsensitive) != nil }
        }
        if ReadRemedy.isPlain(words) {
            self.init("the store does not speak TLS; set \(help.plain), or correct its address")
        } else if says("HTTP request to an HTTPS", "HTTP request was sent to HTTPS") {
            self.init("the store speaks TLS alone; remove \(help.plain)")
        } else if says("certificate") {
            self.init(
                "the certificate of the store is not trusted; name that of its authority with "
                    + "CURL_CA_BUNDLE=FILE")
        } else if says("NoSuchBucket", "ContainerNotFound", "FilesystemNotFound", "bucket does not exist") {
            self.init("there is no \(help.place) \(address.bucket); create it, or correct outputs.store")
        } else if says("AccessDenied", "AuthorizationPermissionMismatch", "AuthorizationFailure") {
            self.init("the credentials lack a permission; grant \(help.permission)")
        } else if says(
            "InvalidAccessKeyId", "SignatureDoesNotMatch", "AuthenticationFailed", "ExpiredToken",
            "InvalidToken")
        {
            self.init("the store rejected the credentials; check \(help.variables)")
        } else if says("not defined", "no valid", "credentials not", "Missing", "not configured") {
            self.init("there are no credentials; set \(help.variables)")
        } else if says("403", "Forbidden") {
            self.init(
                "the store rejected the credentials; check \(help.variables), and that they have "
                    + help.permission)
        } else {
            let reason = words.isEmpty ? "the connection broke" : Self.withoutCredentials(words).asReason
            let isPlain = ProcessInfo.processInfo.environment["AWS_HTTPS"] != nil && address.kind == .s3
            self.init(
                "\(reason); check the connection to the store"
                    + (isPlain ? ", and whether AWS_HTTPS fits it" : ""))
        }
    }

    /// The text without values of variables that hold credentials: stores repeat some in their answers.
    private static func withoutCredentials(_ text: String) -> String {
        let environment = ProcessInfo.processInfo.environment
        return StoreHelp.secret.compactMap { environment[$0] }.filter { !$0.isEmpty }.reduce(text) {
            $0.replacing($1, with: "…")
        }
    }
}

/// What operators need for one kind of store.
private struct StoreHelp {
    /// What the store calls the top of an address.
    let place: String
    let variables: String
    let permission: String
    /// What makes GDAL speak plain HTTP to it.
    var plain: String {
        place == "bucket"
            ? "AWS_HTTPS=NO" : "DefaultEndpointsProtocol=http in AZURE_STORAGE_CONNECTION_STRING"
    }

    static let secret = [
        "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AZURE_STORAGE_CONNECTION_STRING",
        "AZURE_STORAGE_ACCESS_KEY", "AZURE_STORAGE_ACCESS_TOKEN", "AZURE_STORAGE_SAS_TOKEN",
        "GS_ACCESS_KEY_ID", "GS_SECRET_ACCESS_KEY",
    ]

    init(_ address: StoreAddress) {
        switch address.kind {
        case .s3:
            place = "bucket"
            variables = "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE"
            permission = "s3:PutObject and s3:GetObject"
        case .azure, .dataLake:
            place = address.kind == .azure ? "container" : "file system"
            variables =
                "AZURE_STORAGE_CONNECTION_STRING, or AZURE_STORAGE_ACCOUNT and AZURE_STORAGE_ACCESS_KEY"
            permission = "the role Storage Blob Data Contributor"
        case .google:
            place = "bucket"
            variables =
                "GOOGLE_APPLICATION_CREDENTIALS, or GS_ACCESS_KEY_ID and GS_SECRET_ACCESS_KEY"
            permission = "the role Storage Object User"
        case .folder:
            (place, variables) = ("folder", "the node's user")
            permission = "write permission for the node's user"
        }
    }
}
