import Basics
import Foundation
import HTTP
import Scenes

/// Signs the `s3://` files of a catalogue with the keys of its object storage.
struct StorageKeys: SceneSigner {
    var signer: S3Signer
    /// The URL of the storage, such as `https://eodata.dataspace.copernicus.eu`.
    let endpoint: String
    /// The advice to give if the storage rejects the keys.
    var remedy: String?
    /// Servers accept a signature for 15 minutes. It is renewed sooner, to allow for clock skew.
    private static let lifetime = 300.0

    func sign(_ file: FoundFile, isRefused: Bool) throws -> SignedAddress {
        guard let match = file.href.wholeMatch(of: /s3:\/\/([^\/]+\/.+)/) else {
            return SignedAddress(url: file.href)
        }
        let path = S3Signer.escaped(match.1.removingPercentEncoding ?? String(match.1), keeping: "/")
        let url = endpoint.replacing(/\/+$/, with: "") + "/" + path
        guard let fields = signer.sign(url) else {
            throw ServiceError("\(RequestError.quoted(url)) is not an object storage URL; correct it")
        }
        var signed = SignedAddress(url: url, ends: Date() + Self.lifetime)
        signed.fields = fields
        signed.remedy = remedy
        return signed
    }
}
