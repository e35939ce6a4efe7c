import Foundation

/// Translates the endpoint URL of an S3-compatible store into GDAL's options, which accept no URL scheme.
enum StoreEndpoint {
    /// Returns GDAL's options for an environment. Options other than the endpoint are omitted if already set.
    static func options(_ environment: [String: String]) -> [String: String] {
        let names = ["AWS_S3_ENDPOINT", "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"]
        guard let written = names.lazy.compactMap({ environment[$0] }).first(where: { !$0.isEmpty }) else {
            return [:]
        }
        let hasScheme = written.contains("://")
        guard let parts = URLComponents(string: hasScheme ? written : "https://\(written)"),
            let host = parts.host
        else { return [:] }
        var options: [String: String] = [:]
        if hasScheme || environment["AWS_S3_ENDPOINT"] == nil {
            options["AWS_S3_ENDPOINT"] =
                (parts.port.map { "\(host):\($0)" } ?? host) + (parts.path == "/" ? "" : parts.path)
            if parts.scheme?.lowercased() == "http" { options["AWS_HTTPS"] = "NO" }
        }
        // A bucket name cannot be a subdomain of an IP address.
        let isIPAddress = host.contains(":") || host.allSatisfy { $0.isNumber || $0 == "." }
        if isIPAddress || host == "localhost" { options["AWS_VIRTUAL_HOSTING"] = "FALSE" }
        return options.filter { $0.key == "AWS_S3_ENDPOINT" || environment[$0.key] == nil }
    }
}
