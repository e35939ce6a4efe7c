import CGDAL
import Foundation

/// What a server's refusal means, and what to do about it: names the variable or the setting that is missing.
package struct ReadRemedy {
    let path: String
    /// That of whoever signed the file.
    let remedy: String?
    let failure: ReadFailure?
    /// What GDAL or the server said.
    let words: String

    /// What opens a file at a web server.
    static let login =
        "give a signature in its address, a login in ~/.netrc, or the key of its catalogue "
        + "(token_file and token_hosts below sources in the settings)"

    private func says(_ any: String...) -> Bool {
        any.contains { words.range(of: $0, options: .caseInsensitive) != nil }
    }

    /// Whether libcurl, with OpenSSL or GnuTLS, met a server that does not speak TLS.
    package static func isPlain(_ words: String) -> Bool {
        let signs = [
            "wrong version number", "packet length too long", "record layer failure", "unknown protocol",
            "unexpected TLS packet", "packet with unexpected length",
        ]
        return signs.contains { words.range(of: $0, options: .caseInsensitive) != nil }
    }

    /// The end of a sentence; nil where nothing special is the matter.
    var text: String? {
        if says("certificate") {
            let names = ["CURL_CA_BUNDLE", "SSL_CERT_FILE"]
            let set = names.first { ProcessInfo.processInfo.environment[$0]?.isEmpty == false }
            return set.map { "add the certificate of its authority to the file that \($0) names" }
                ?? "name the certificate of its authority with CURL_CA_BUNDLE=FILE, or install "
                + "ca-certificates"
        }
        let isBucket = ServerPath.plain(path).hasPrefix("/vsis3/")
        if Self.isPlain(words) {
            return isBucket
                ? "set AWS_HTTPS=NO for a store without TLS" : "use http:// for a server without TLS"
        }
        guard failure?.isRefusal == true else { return nil }
        if let remedy { return remedy }
        if !isBucket, let withheld = NodeCredentials.remedy(for: path) { return withheld }
        guard isBucket else {
            return path.hasPrefix("/vsicurl/")
                ? Self.login : nil
        }
        if says("No valid AWS credentials", "AWS_SECRET_ACCESS_KEY") {
            return "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and AWS_REQUEST_PAYER=requester where a "
                + "bucket's reader pays, or AWS_NO_SIGN_REQUEST=YES for a public bucket"
        }
        return CPLGetConfigOption("AWS_REQUEST_PAYER", nil) == nil
            ? "check the AWS keys; where a bucket's reader pays, set AWS_REQUEST_PAYER=requester"
            : "check the AWS keys, and whether they may read the bucket"
    }
}
