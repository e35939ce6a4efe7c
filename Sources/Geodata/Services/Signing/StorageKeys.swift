import Foundation
import Mosaic
import Scenes
import Sodium

/// Signs files in object storage with keys (AWS Signature Version 4 in the query). The address that comes out
/// is one of HTTPS, good for this file alone; the secret stays here.
struct StorageKeys: SceneSigner {
    let key: String
    let secret: String
    /// The storage's own address: `https://eodata.dataspace.copernicus.eu`.
    let endpoint: String
    var region = "default"
    /// Whether the keys pay for the transfer where the store wants it.
    var pays = false
    /// What to do when the storage refuses the keys.
    var remedy: String?

    /// Long enough for a job of some hours.
    private static let lifetime = 12 * 3600

    func sign(_ file: FoundFile, isRefused: Bool) throws -> SignedAddress {
        guard let match = file.href.wholeMatch(of: /s3:\/\/([^\/]+)\/(.+)/) else {
            return SignedAddress(url: file.href)
        }
        let now = Date()
        let url = try signed("\(endpoint)/\(match.1)/\(match.2)", at: now, seconds: Self.lifetime)
        var signed = SignedAddress(url: url, ends: now + TimeInterval(Self.lifetime))
        signed.remedy = remedy
        return signed
    }

    /// The address with a signature for `GET`.
    func signed(_ address: String, at time: Date, seconds: Int) throws -> String {
        guard let parts = URLComponents(string: address), let scheme = parts.scheme, let host = parts.host
        else {
            throw ServiceError(
                "\(RequestError.quoted(address)) is not an address of object storage; correct it")
        }
        let place = parts.port.map { "\(host):\($0)" } ?? host
        let path = Self.escaped(parts.path, keeping: "/")
        let stamp = Timestamp.text(time.timeIntervalSince1970).filter { $0 != "-" && $0 != ":" }
        let day = String(stamp.prefix(8))
        let scope = "\(day)/\(region)/s3/aws4_request"
        // Names in the order of their bytes.
        let payer = pays ? [("x-amz-request-payer", "requester")] : []
        let query =
            ([
                ("X-Amz-Algorithm", "AWS4-HMAC-SHA256"), ("X-Amz-Credential", "\(key)/\(scope)"),
                ("X-Amz-Date", stamp), ("X-Amz-Expires", "\(seconds)"), ("X-Amz-SignedHeaders", "host"),
            ] + payer).map { "\($0)=\(Self.escaped($1))" }.joined(separator: "&")
        let request = ["GET", path, query, "host:\(place)", "", "host", "UNSIGNED-PAYLOAD"]
        let digest = Self.hexadecimal(SHA256.hash(Array(request.joined(separator: "\n").utf8)))
        let text = ["AWS4-HMAC-SHA256", stamp, scope, digest].joined(separator: "\n")
        let signing = [day, region, "s3", "aws4_request"].reduce(Array("AWS4\(secret)".utf8)) {
            SHA256.authenticate(Array($1.utf8), key: $0)
        }
        let signature = Self.hexadecimal(SHA256.authenticate(Array(text.utf8), key: signing))
        return "\(scheme)://\(place)\(path)?\(query)&X-Amz-Signature=\(signature)"
    }

    /// Everything but letters, digits and `-._~` by its bytes (RFC 3986).
    private static func escaped(_ text: String, keeping kept: String = "") -> String {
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
