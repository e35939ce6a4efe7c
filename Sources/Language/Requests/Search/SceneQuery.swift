/// Scenes that a request wants found: where to look, and for what. The area is the request's own.
public struct SceneQuery: Codable, Hashable, Sendable {
    /// The name of a service that the machine which searches knows, the address of a STAC API, or `nodes`.
    public var stac: String
    /// Further ones, which fill the passes that those before lack; nil: none.
    public var also: [String]?
    /// In the order in which they are preferred; empty: the service's own for Sentinel-2.
    public var collections: [String] = []
    public var datetime: DateRange?
    /// Percent.
    public var maxCloud: Double?
    /// Acquisitions of each tile, at most.
    public var limit: Int?

    /// The service with mosaics of its own, which come before single scenes.
    public static let earthDaily = "earthdaily"
    /// Stands for the scenes on the disks of the cluster's nodes.
    public static let nodes = "nodes"

    /// All that it names, the first one first.
    public var services: [String] { [stac] + (also ?? []) }

    /// Whether it is for the nodes' own scenes, and for no service.
    public var asksNodes: Bool { stac == Self.nodes }

    /// A query for all that the service has in the area.
    public init(stac: String) { self.stac = stac }

    /// The keys of a written query.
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

    /// For people: `earth-search, sentinel-2-l2a, 2024-07-01 to 2024-07-31, at most 20 % clouds`.
    public var sentence: String {
        let clouds = maxCloud.map { "at most \(RequestError.shown($0)) % clouds" }
        return ([stac] + (also ?? []) + collections + [datetime?.sentence, clouds].compactMap { $0 }).joined(
            separator: ", ")
    }

    /// - Throws: `RequestError` for a limit that is no percentage.
    static func check(maxCloud: Double?) throws {
        guard let maxCloud, !(0...100).contains(maxCloud) else { return }
        throw RequestError(
            "a cloud limit of \(RequestError.shown(maxCloud)) is out of range; use 0 to 100 percent")
    }

    /// - Throws: `RequestError` for the first value that no search can have.
    func validate() throws {
        for name in services {
            guard !name.isEmpty, name.utf8.count <= 2048, name.allSatisfy(\.isPrintable) else {
                throw RequestError("the search has no service; give its name, or the address of a STAC API")
            }
        }
        guard services.count == 1 || !services.contains(Self.nodes) else {
            throw RequestError(
                "a search looks on the nodes or in catalogues; choose `stac=nodes` or the others")
        }
        guard Set(services).count == services.count, services.count <= 8 else {
            throw RequestError("the search names a service twice, or more than 8; name each once")
        }
        for name in collections where name.isEmpty || name.utf8.count > 256 || !name.allSatisfy(\.isPrintable)
        {
            throw RequestError("invalid collection name \(RequestError.quoted(name))")
        }
        try Self.check(maxCloud: maxCloud)
        if let limit, limit < 1 {
            throw RequestError(
                "a limit of \(limit) leaves no scenes; use the maximum acquisitions per tile, from 1")
        }
    }
}
