package import Basics
import CGDAL
import Foundation

/// Suggests how the user can fix a failed remote read, such as which variable or setting is missing.
package struct ReadRemedy {
    package let path: String
    /// The advice from the service that signed the URL, if any.
    package let remedy: String?
    package let failure: ReadFailure?
    /// The error message of GDAL or the server.
    package let message: String

    package init(path: String, remedy: String?, failure: ReadFailure?, message: String) {
        self.path = path
        self.remedy = remedy
        self.failure = failure
        self.message = message
    }

    /// The advice for a web server that requires credentials.
    static let login =
        "use a signed URL, add a login to ~/.netrc, or set token_file and token_hosts for the catalogue in "
        + "the sources section of the settings"

    static let storeWithoutTLS = "set AWS_HTTPS=NO for a store without TLS"

    private func mentions(_ any: String...) -> Bool {
        any.contains { message.range(of: $0, options: .caseInsensitive) != nil }
    }

    /// Whether libcurl, with OpenSSL or GnuTLS, met a server that does not speak TLS.
    package static func indicatesMissingTLS(_ message: String) -> Bool {
        let phrases = [
            "wrong version number", "packet length too long", "record layer failure", "unknown protocol",
            "unexpected TLS packet", "packet with unexpected length", "no encrypted connection",
        ]
        return phrases.contains { message.range(of: $0, options: .caseInsensitive) != nil }
    }

    /// The advice that ends the error message, or nil if there is no specific one.
    package var text: String? {
        if mentions("certificate") {
            // The advice does not name SSL_CERT_FILE, because the wheel sets that variable itself.
            let isSet = ProcessInfo.processInfo.environment["CURL_CA_BUNDLE"]?.isEmpty == false
            return isSet
                ? "add the server's CA certificate to the file named by CURL_CA_BUNDLE"
                : "give the server's CA certificate with CURL_CA_BUNDLE=FILE, or install ca-certificates"
        }
        if mentions("Invalid dataType") {
            return "this GDAL lacks the data type of the VRT, so give the GeoTIFF that the VRT refers to"
        }
        let isBucket = Location(path).uncached.store == .s3
        if Self.indicatesMissingTLS(message) {
            return isBucket
                ? Self.storeWithoutTLS : "use http:// for a server without TLS"
        }
        guard failure?.isRefusal == true else { return nil }
        if let remedy { return remedy }
        if !isBucket, let withheld = NodeCredentials.remedy(for: path) { return withheld }
        guard isBucket else {
            return Location(path).fileSystem == .web
                ? Self.login : nil
        }
        return Self.bucket(
            path, hasCredentials: !mentions("No valid AWS credentials", "AWS_SECRET_ACCESS_KEY"))
    }

    /// Returns what to do when a bucket refuses a file.
    static func bucket(_ path: String, hasCredentials: Bool) -> String {
        guard Location(path).uncached.store == .s3 else {
            let name =
                Location(path).store == .google
                ? "GOOGLE_APPLICATION_CREDENTIALS" : "AZURE_STORAGE_CONNECTION_STRING"
            return hasCredentials ? "check the credentials of the store" : "check the path, or set \(name)"
        }
        guard hasCredentials else {
            return
                "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and AWS_REQUEST_PAYER=requester for a "
                + "Requester Pays bucket"
        }
        return CPLGetConfigOption("AWS_REQUEST_PAYER", nil) == nil
            ? "check the AWS keys; for a Requester Pays bucket, set AWS_REQUEST_PAYER=requester"
            : "check the AWS keys, and whether they may read the bucket"
    }
}

extension ReadRemedy {
    /// The remedies for those error codes of S3 that other keys would not cure.
    static let storeCodes = [
        "RequestTimeTooSkewed": "correct the clock of the machine that signs the requests",
        "ExpiredToken": "the temporary credentials have expired; renew them, including AWS_SESSION_TOKEN",
        "InvalidObjectState": "the file is archived; restore it with aws s3api restore-object",
        StoreEndpoint.wrongRegionCode: "set AWS_REGION to the region of the bucket",
    ]
}
