import Basics
import Foundation
import HTTP
import Requests

/// Configures a provider of satellite scenes: the URL of its STAC API, and how its files are authorised.
public struct SceneService: Hashable, Sendable {
    /// The authorisation that the asset files need.
    public enum Access: String, Hashable, Sendable {
        /// The files need no signature.
        case open
        /// Each Azure Blob Storage container needs a token, which the service issues to anyone.
        case containerTokens
        /// The files need S3 access keys.
        case storageKeys
        /// The service issues signed URLs for each item.
        case signedItems
    }

    /// The name by which users select the service.
    public var name: String
    /// The landing page of its STAC API.
    public var url: String
    /// The default collections, with Sentinel-2 surface reflectance, in order of preference.
    public var collections: [String] = []
    public var access = Access.open
    /// The URL of the token endpoint or of the object storage, or nil if neither is needed.
    public var files: String?
    /// A file with a token for its API, and for files on the same server.
    public var tokenFile: String?
    /// How the token is sent.
    public var tokenForm = TokenForm.bearer
    /// Additional file hosts that may receive the token.
    public var tokenHosts: [String] = []
    /// The file server's limit on concurrent requests, if one is known.
    public var connections: Int?
    /// The limit on the concurrent requests of all nodes together for its files, if there is one.
    public var clusterConnections: Int?

    /// A service with an open API and open files.
    public init(name: String, url: String) {
        self.name = name
        self.url = url
    }

    /// The services that are available without configuration.
    public static let builtIn: [SceneService] = [
        service(
            "earth-search", "https://earth-search.aws.element84.com/v1",
            ["sentinel-2-c1-l2a", "sentinel-2-l2a"]),
        service(
            "planetary-computer", "https://planetarycomputer.microsoft.com/api/stac/v1", ["sentinel-2-l2a"],
            .containerTokens, "https://planetarycomputer.microsoft.com/api/sas/v1/token"),
        service(
            "cdse", "https://stac.dataspace.copernicus.eu/v1", ["sentinel-2-l2a"], .storageKeys,
            "https://eodata.dataspace.copernicus.eu", connections: 4, clusterConnections: 4),
        service(
            SceneQuery.earthDaily, "https://api.earthdaily.com/platform/v1/stac", ["sentinel-2-c1-l2a"],
            .signedItems, nil),
    ]

    private static func service(
        _ name: String, _ url: String, _ collections: [String], _ access: Access = .open,
        _ files: String? = nil, connections: Int? = nil, clusterConnections: Int? = nil
    ) -> SceneService {
        var service = SceneService(name: name, url: url)
        service.collections = collections
        service.access = access
        service.files = files
        service.connections = connections
        service.clusterConnections = clusterConnections
        return service
    }

    /// The URL without credentials, in lower case.
    fileprivate var plainURL: String {
        var address = url
        _ = ServiceKey(takenFrom: &address)
        return address.lowercased()
    }

    /// Whether the service has credentials, either in a token file or in its URL.
    var hasKey: Bool {
        var address = url
        return tokenFile != nil || !ServiceKey(takenFrom: &address).isEmpty
    }

    /// The advice to give when the service rejects or demands credentials.
    var keyRemedy: String {
        if access == .signedItems { return "check EDS_CLIENT_ID and EDS_SECRET" }
        if let tokenFile {
            return "check the token in \(tokenFile), and the setting sources.\(name).token_as"
        }
        return hasKey
            ? "check the key in its URL"
            : "if the service needs a key, set token_file and token_as in the sources section of the "
                + "settings"
    }

    /// The start of the names of the variables that hold the keys of its object storage.
    var variablePrefix: String { String(name.uppercased().map { $0.isLetter || $0.isNumber ? $0 : "_" }) }

    /// Host and port of the object storage or, without one, of the API.
    public var fileHost: String? {
        let address = access == .storageKeys ? files ?? url : url
        return URLComponents(string: address).flatMap { parts in
            parts.host.map { host in parts.port.map { "\(host):\($0)" } ?? host }
        }
    }

    /// Returns the asset keys of bands in the default collections, or nothing if the keys are unknown.
    func assets(of bands: Set<String>?) -> [String] {
        guard let bands else { return [] }
        let codes: [String: String] = [
            "coastal": "B01", "blue": "B02", "green": "B03", "red": "B04", "rededge1": "B05",
            "rededge2": "B06", "rededge3": "B07", "nir": "B08", "nir08": "B8A", "nir09": "B09",
            "swir16": "B11", "swir22": "B12", "scl": "SCL",
        ]
        switch name {
        case "earth-search": return bands.sorted()
        case "planetary-computer": return bands.compactMap { codes[$0] }.sorted()
        default: return []
        }
    }
}

/// The services that this machine knows.
public struct ServiceList: Hashable, Sendable {
    public private(set) var services: [SceneService]

    /// - Parameter services: services with unique names.
    public init(_ services: [SceneService] = SceneService.builtIn) { self.services = services }

    /// Returns `clusterConnections` for each service, and the lowest value for each file host.
    ///
    /// An unchanged built-in service counts only if its keys are in the environment. Its default would
    /// otherwise override a higher limit on the node that has the keys.
    public func clusterConnections(environment: [String: String]) -> [String: Int] {
        services.reduce(into: [:]) { limits, service in
            guard let limit = service.clusterConnections else { return }
            let lacksKeys =
                service.access == .storageKeys
                && environment["\(service.variablePrefix)_ACCESS_KEY_ID", default: ""].isEmpty
            if lacksKeys, SceneService.builtIn.contains(service) { return }
            limits[SceneQuery.archive(of: service.name)] = limit
            if let host = service.fileHost?.lowercased() { limits[host] = min(limit, limits[host] ?? limit) }
        }
    }

    /// A service by its name, or by the address of its API.
    ///
    /// - Throws: `RequestError` that lists the names there are.
    public func service(_ text: String) throws -> SceneService {
        if let named = services.first(where: { $0.name == text.lowercased() || $0.name == text }) {
            return named
        }
        if text.contains("://") {
            // Credentials in the URL must not appear in messages.
            let whole = String(text.drop { $0 == " " })
            var address = whole
            let key = ServiceKey(takenFrom: &address)
            // The prefix alone would give the token of https://stac.org to https://stac.org.example.com.
            let sameServer = services.filter { HTTPOrigin($0.url)?.url == HTTPOrigin(address)?.url }
            if var known = sameServer.first(where: { address.lowercased().hasPrefix($0.plainURL) }) {
                if !key.isEmpty { known.url = whole }
                return known
            }
            return SceneService(name: address, url: whole)
        }
        let near = NameSuggestions.of(text, among: services.map(\.name))
        throw RequestError(
            "unknown service \(RequestError.quoted(text)); "
                + (near.isEmpty ? "use one of" : "did you mean \(near[0])? Use one of")
                + " \(services.map(\.name).joined(separator: ", ")), or the URL of any STAC API"
        )
    }
}
