import Foundation
import HTTP

/// Names the server behind an address, as lists of credential hosts have it: `https://archive.example.org`,
/// `ftp://archive.example.org`, or `s3://bucket`.
package enum CredentialHost {
    /// Returns the server of a URL or a GDAL path, also inside an archive or a subdataset name. Returns nil
    /// for a local file, and for an address that libcurl might read differently.
    package static func of(_ address: String) -> String? {
        guard strstr(address, "://") != nil || strstr(address, "/vsi") != nil else { return nil }
        var path = ServerPath.plain(SubdatasetName(address)?.file ?? address)[...]
        while let wrapper = ["/vsizip/", "/vsitar/", "/vsigzip/", "{", "/vsicurl/"].first(
            where: path.hasPrefix)
        {
            path = path.dropFirst(wrapper.count)
        }
        if path.hasPrefix("/vsicurl?") {
            return url(inOptions: path.dropFirst("/vsicurl?".count)).flatMap(ofURL)
        }
        guard path.hasPrefix("/vsi"), let slash = path.dropFirst().firstIndex(of: "/") else {
            return ofURL(String(path))
        }
        return ofURL(path[..<slash].dropFirst("/vsi".count) + ":/" + path[slash...])
    }

    /// Reads an entry of the settings, in which a host without a scheme means HTTPS.
    package static func ofSetting(_ text: String) -> String? {
        ofURL(text.contains("://") ? text : "https://" + text)
    }

    private static func ofURL(_ url: String) -> String? {
        let parts = url.utf8.split(maxSplits: 3, omittingEmptySubsequences: false) { $0 == 0x2F }
        guard parts.count > 2, parts[1].isEmpty else { return nil }
        let scheme = String(decoding: parts[0], as: UTF8.self).lowercased()
        let authority = parts[2].prefix { !scheme.hasPrefix("http") || !"?#".utf8.contains($0) }
        let host = authority.firstIndex(of: 0x40).map { authority[$0...].dropFirst() } ?? authority
        guard !host.isEmpty, !authority.contains(where: "\\?#".utf8.contains),
            host.allSatisfy({ isalnum(Int32($0)) != 0 || ".-_:[]".utf8.contains($0) })
        else { return nil }
        let server = "\(scheme)//\(String(decoding: host, as: UTF8.self))"
        let others = ["ftp:", "s3:", "gs:", "az:", "adls:", "oss:", "swift:"]
        return others.contains(scheme) ? server.lowercased() : HTTPOrigin(server)?.url
    }

    /// Returns nil if another option, such as `proxy`, could divert the request.
    static func url(inOptions text: Substring) -> String? {
        let harmless = ["use_head=", "max_retry=", "retry_delay=", "list_dir=", "empty_dir="]
        let options = text.components(separatedBy: "&").filter { !harmless.contains(where: $0.hasPrefix) }
        guard options.count == 1, options[0].hasPrefix("url=") else { return nil }
        return options[0].dropFirst("url=".count).removingPercentEncoding
    }
}
