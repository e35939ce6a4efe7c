import Basics
import Foundation
import HTTP

/// Reduces a URL to the form used in the list of hosts that may receive credentials:
/// `https://archive.example.org`, `ftp://archive.example.org`, or `s3://bucket`.
package enum CredentialHost {
    /// Returns the server of a URL or a GDAL path, also inside an archive or a subdataset name. Returns nil
    /// for a local file, and for an address that libcurl might read differently.
    package static func of(_ address: String) -> String? {
        guard !Location(address).isAbsoluteLocal else { return nil }
        let location = Location(fileOf: address).uncached.unwrapping(
            [.zip, .tar, .gzip, .web], andBraces: true)
        if let store = location.store { return ofURL("\(store.rawValue)://\(location.name)") }
        return location.isVirtual ? location.urlOption.flatMap(ofURL) : ofURL(location.path)
    }

    /// Reads an entry of the settings, in which a host without a scheme means HTTPS.
    package static func ofSetting(_ text: String) -> String? {
        ofURL(text.contains("://") ? text : "https://" + text)
    }

    private static func ofURL(_ url: String) -> String? {
        let parts = url.utf8.split(maxSplits: 3, omittingEmptySubsequences: false) { $0 == UInt8(ascii: "/") }
        guard parts.count > 2, parts[1].isEmpty else { return nil }
        let scheme = String(decoding: parts[0], as: UTF8.self).lowercased()
        let authority = parts[2].prefix { !scheme.hasPrefix("http") || !"?#".utf8.contains($0) }
        let host =
            authority.firstIndex(of: UInt8(ascii: "@")).map { authority[$0...].dropFirst() } ?? authority
        guard !host.isEmpty, !authority.contains(where: "\\?#".utf8.contains),
            host.allSatisfy({ isalnum(Int32($0)) != 0 || ".-_:[]".utf8.contains($0) })
        else { return nil }
        let server = "\(scheme)//\(String(decoding: host, as: UTF8.self))"
        let nonHTTPSchemes = ["ftp:"] + Location.Store.allCases.map { $0.rawValue + ":" }
        return nonHTTPSchemes.contains(scheme) ? server.lowercased() : HTTPOrigin(server)?.url
    }
}
