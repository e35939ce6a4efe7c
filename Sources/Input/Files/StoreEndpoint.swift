import CGDAL
import Foundation

/// Translates the endpoint URL of an S3-compatible store into GDAL's options, which accept no URL scheme.
package enum StoreEndpoint {
    static let wrongRegionCode = "IllegalLocationConstraintException"

    /// Amazon's global host serves only the regions that opened before March 2019.
    private static let globalRegions: Set = [
        "us-east-1", "us-east-2", "us-west-1", "us-west-2", "ca-central-1", "sa-east-1", "eu-west-1",
        "eu-west-2", "eu-west-3", "eu-central-1", "eu-north-1", "ap-south-1", "ap-northeast-1",
        "ap-northeast-2", "ap-northeast-3", "ap-southeast-1", "ap-southeast-2",
    ]

    /// Sends GDAL's requests for a bucket to the host of a newer region, unless an endpoint is set.
    ///
    /// - Parameter region: is nil for the region that the environment names.
    package static func useOwnHost(of region: String?, below prefix: String) {
        func option(_ name: String) -> String? {
            VSIGetPathSpecificOption(prefix, name, nil).map { String(cString: $0) }
        }
        guard option("AWS_S3_ENDPOINT") == nil,
            let region = region ?? option("AWS_DEFAULT_REGION") ?? option("AWS_REGION"),
            !region.isEmpty, !globalRegions.contains(region)
        else { return }
        VSISetPathSpecificOption(
            prefix, "AWS_S3_ENDPOINT", "s3.\(region).amazonaws.com" + (region.hasPrefix("cn-") ? ".cn" : ""))
    }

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
