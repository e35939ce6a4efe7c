public import Foundation
import Sodium

/// Signs GET requests to object storage with AWS Signature Version 4. The signature is sent in header fields,
/// because some stores, such as Copernicus, accept none in the URL. It is valid for any byte range of a file.
public struct S3Signer: Sendable {
    private let key: String
    private let secret: String
    /// The region of the bucket.
    public var region = "default"
    /// Further header fields to sign and send, with names in lower case.
    public var fields: [String: String] = [:]

    /// Takes the access key's id and its secret.
    public init(key: String, secret: String) {
        self.key = key
        self.secret = secret
    }

    /// Returns the header fields for a request, or nil for an invalid URL.
    ///
    /// - Parameter url: its path and query must be `escaped`, and the query sorted by name.
    public func sign(_ url: String, at time: Date = Date()) -> [String: String]? {
        // libcurl leaves the default port out of its Host field.
        guard let parts = URLComponents(string: url), let name = parts.host else { return nil }
        let host =
            parts.port.flatMap { $0 == (parts.scheme == "https" ? 443 : 80) ? nil : "\(name):\($0)" } ?? name
        let stamp: String = time.ISO8601Format().filter { $0.isLetter || $0.isNumber }
        let scope = [String(stamp.prefix(8)), region, "s3", "aws4_request"]
        let empty = Self.hexadecimal(SHA256.hash([]))
        var fields = fields.merging(["x-amz-content-sha256": empty, "x-amz-date": stamp]) { $1 }
        let sorted = fields.merging(["host": host]) { $1 }.sorted { $0.key < $1.key }
        let names = sorted.map(\.key).joined(separator: ";")
        var request = ["GET", parts.percentEncodedPath, parts.percentEncodedQuery ?? ""]
        request += sorted.map { "\($0):\($1)" } + ["", names, empty]
        let digest = Self.hexadecimal(SHA256.hash(Array(request.joined(separator: "\n").utf8)))
        let path = scope.joined(separator: "/")
        let text = ["AWS4-HMAC-SHA256", stamp, path, digest].joined(separator: "\n")
        let signature = Self.hexadecimal(
            (scope + [text]).reduce(Array("AWS4\(secret)".utf8)) {
                SHA256.authenticate(Array($1.utf8), key: $0)
            })
        fields["Authorization"] =
            "AWS4-HMAC-SHA256 Credential=\(key)/\(path), SignedHeaders=\(names), Signature=\(signature)"
        return fields
    }

    /// Percent-encodes everything but letters, digits and `-._~` (RFC 3986).
    public static func escaped(_ text: String, keeping kept: String = "") -> String {
        text.utf8.reduce(into: "") { result, byte in
            let character = Character(Unicode.Scalar(byte))
            let isPlain = character.isASCII && (character.isLetter || character.isNumber)
            result +=
                isPlain || ("-._~" + kept).contains(character)
                ? String(character) : "%" + hexadecimal([byte]).uppercased()
        }
    }

    private static func hexadecimal(_ bytes: [UInt8]) -> String {
        bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
}
