import Foundation

/// Where object storage with S3's API is, in the forms in which its users write it: GDAL knows a host alone.
enum StoreEndpoint {
    /// GDAL's options for the variables of a process; those that it sets itself stay as they are.
    static func options(_ environment: [String: String]) -> [String: String] {
        let names = ["AWS_S3_ENDPOINT", "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"]
        guard let written = names.lazy.compactMap({ environment[$0] }).first(where: { !$0.isEmpty }) else {
            return [:]
        }
        let isWhole = written.contains("://")
        guard let parts = URLComponents(string: isWhole ? written : "https://\(written)"),
            let host = parts.host
        else { return [:] }
        var options: [String: String] = [:]
        if isWhole || environment["AWS_S3_ENDPOINT"] == nil {
            options["AWS_S3_ENDPOINT"] =
                (parts.port.map { "\(host):\($0)" } ?? host) + (parts.path == "/" ? "" : parts.path)
            if parts.scheme?.lowercased() == "http" { options["AWS_HTTPS"] = "NO" }
        }
        // A bucket's name before a number is no name.
        let isNumber = host.contains(":") || host.allSatisfy { $0.isNumber || $0 == "." }
        if isNumber || host == "localhost" { options["AWS_VIRTUAL_HOSTING"] = "FALSE" }
        return options.filter { $0.key == "AWS_S3_ENDPOINT" || environment[$0.key] == nil }
    }
}
