public import Basics

/// The parameters of a catalogue search for scenes. The area comes from the enclosing request.
public struct SceneQuery: Codable, Hashable, Sendable {
    /// The name of a configured service, the URL of a STAC API, or `nodes`.
    public var stac: String
    /// Fallback services, which supply the acquisitions that earlier ones lack.
    public var also: [String]?
    /// The collections in order of preference. The default is the service's Sentinel-2 collections.
    public var collections: [String] = []
    public var datetime: DateRange?
    /// The maximum cloud cover in percent.
    public var maxCloud: Double?
    /// The maximum number of acquisitions per tile.
    public var limit: Int?
    /// What the search is for. Planning sets it, and requests do not store it.
    public var scope = Scope.job

    /// The purpose of a search.
    public enum Scope: String, Codable, Sendable {
        /// It finds all scenes of a job, and fails if there are none or too many.
        case job
        /// It finds all scenes in a part of a job's area, where there may be none.
        case part
        /// It finds a few scenes, if there are any.
        case sample
    }

    /// The EarthDaily service, whose ready-made mosaics are preferred to single scenes.
    public static let earthDaily = "earthdaily"
    /// The service name that searches the disks of the cluster's nodes.
    public static let nodes = "nodes"

    /// All services in order of preference.
    public var services: [String] { [stac] + (also ?? []) }

    /// Whether the query searches the nodes' disks.
    public var searchesNodes: Bool { stac == Self.nodes }

    /// Returns the name under which all nodes count their requests for the files of a service (Permits.md).
    ///
    /// - Parameter service: the name of a service, or the URL of its API.
    public static func archive(of service: String) -> String {
        service.contains("://") ? Location(service).host : "catalogue \(service.lowercased())"
    }

    /// A query for all that the service has in the area.
    public init(stac: String) { self.stac = stac }

    /// The keys in JSON and YAML.
    public enum CodingKeys: String, CodingKey, CaseIterable {
        case stac, also, collections, datetime
        case maxCloud = "max_cloud"
        case limit
    }

    /// - Throws: `RequestError` for an unknown key, `DecodingError` for a missing or mistyped one.
    public init(from decoder: any Decoder) throws {
        try refuseUnknownKeys(decoder, allowed: CodingKeys.allCases, of: "search")
        let keys = try decoder.container(keyedBy: CodingKeys.self)
        stac = try keys.decode(String.self, forKey: .stac)
        also = try keys.decodeIfPresent([String].self, forKey: .also)
        collections = try keys.decodeIfPresent([String].self, forKey: .collections) ?? []
        datetime = try keys.decodeIfPresent(DateRange.self, forKey: .datetime)
        maxCloud = try keys.decodeIfPresent(Double.self, forKey: .maxCloud)
        limit = try keys.decodeIfPresent(Int.self, forKey: .limit)
    }

    /// The display text: `earth-search, sentinel-2-l2a, 2024-07-01 to 2024-07-31, at most 20 % clouds`.
    public var sentence: String {
        let clouds = maxCloud.map { "at most \(RequestError.formatted($0)) % clouds" }
        return (services + collections + [datetime?.sentence, clouds].compactMap { $0 }).joined(
            separator: ", ")
    }

    /// - Throws: `RequestError` if the limit is not a valid percentage.
    static func check(maxCloud: Double?) throws {
        guard let maxCloud, !(0...100).contains(maxCloud) else { return }
        throw RequestError(
            "a cloud limit of \(RequestError.formatted(maxCloud)) is out of range; use 0 to 100 percent")
    }

    /// - Throws: `RequestError` for the first value that no search can have.
    func validate() throws {
        for name in services {
            guard !name.isEmpty, name.utf8.count <= 2048, name.allSatisfy(\.isPrintable) else {
                throw RequestError("the search has no service; give its name, or the URL of a STAC API")
            }
        }
        guard services.count == 1 || !services.contains(Self.nodes) else {
            throw RequestError(
                "a search runs either on the nodes or in catalogues, not both; use `stac=nodes` alone, or "
                    + "only catalogues"
            )
        }
        guard Set(services).count == services.count, services.count <= 8 else {
            throw RequestError(
                "the search names a service twice, or more than 8 services; list at most 8, without "
                    + "duplicates")
        }
        for name in collections where name.isEmpty || name.utf8.count > 256 || !name.allSatisfy(\.isPrintable)
        {
            throw RequestError("invalid collection name \(RequestError.quoted(name))")
        }
        try Self.check(maxCloud: maxCloud)
        if let limit, limit < 1 {
            throw RequestError(
                "a limit of \(limit) leaves no scenes; give the maximum number of acquisitions per tile, "
                    + "at least 1"
            )
        }
    }
}
