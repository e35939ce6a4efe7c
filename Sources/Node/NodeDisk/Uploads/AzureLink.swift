package import Foundation
import ObjectStorage
import Sodium

/// Creates signed download URLs for files in object storage.
extension StoreFolder {
    /// Returns a URL that lets anyone read one file for the given time.
    ///
    /// - Throws: `StoreFailure` when the credentials cannot sign.
    package func signedLink(to file: [String], from now: Date, seconds: Int) throws -> String {
        let link = try link(to: file, seconds: seconds)
        guard isAzure else { return link }
        guard let (account, text) = azureKey, let key = Data(base64Encoded: text) else {
            throw StoreFailure(
                "signed download links need the Azure account key; include AccountKey in "
                    + "AZURE_STORAGE_CONNECTION_STRING, or set outputs.url to use unsigned links")
        }
        return AzureLink(account: account, key: Array(key)).signed(link, from: now, seconds: seconds)
    }
}

/// Signs Azure Blob Storage URLs with a service shared access signature for one blob
/// (https://learn.microsoft.com/rest/api/storageservices/create-service-sas), in the form of 2012-02-12.
struct AzureLink {
    let account: String
    let key: [UInt8]

    private static let version = "2012-02-12"

    /// - Parameter link: a URL whose path is container and blob. Emulators put the account first.
    func signed(_ link: String, from begin: Date, seconds: Int) -> String {
        // The validity starts early to allow for clock skew.
        let times = [begin - 300, begin + Double(seconds)].map { $0.formatted(.iso8601) }
        let parts = URLComponents(string: link)
        var path = parts?.path ?? ""
        if parts?.host?.hasPrefix(account + ".") != true, path.hasPrefix("/\(account)/") {
            path = String(path.dropFirst(account.count + 1))
        }
        let text = ["r", times[0], times[1], "/\(account)\(path)", "", Self.version].joined(separator: "\n")
        let code = Data(SHA256.authenticate(Array(text.utf8), key: key)).base64EncodedString()
        let query = [
            ("sv", Self.version), ("sr", "b"), ("sp", "r"), ("st", times[0]), ("se", times[1]), ("sig", code),
        ].map { name, value in
            name + "="
                + value.replacing("+", with: "%2B").replacing("/", with: "%2F").replacing("=", with: "%3D")
                .replacing(":", with: "%3A")
        }
        return link + "?" + query.joined(separator: "&")
    }
}
