public import Basics

/// A result of a catalogue search. The job stores enough to plan and display the scene without searching
/// again. URLs are stored unsigned.
public struct FoundScene: Codable, Hashable, Sendable {
    public var id: String
    public var collection: String
    /// The catalogue service that listed the scene, unless it is the search's first one.
    public var service: String?
    public var sensor: Scene.Sensor
    /// The satellite whose band numbering applies, if known.
    public var satellite: String?
    /// The name of the satellite product, if it does not follow from `sensor` or `satellite`.
    public var product: String?
    /// The processing level, such as `L2A`.
    public var level: String?
    /// The time of the acquisition, as the catalogue writes it.
    public var datetime: SceneTime?
    /// The period that the scene covers, if it is a composite.
    public var period: DateRange?
    /// The cloud cover in percent.
    public var cloudCover: Double?
    /// Sentinel-2 tile, `33TWM`.
    public var tile: String?
    public var datatake: String?
    /// The start of the datastrip, which distinguishes complementary pieces of one datatake.
    public var strip: String?
    /// When it was processed, in seconds since 1970.
    public var generated: Double?
    /// Processing baseline, 5.09.
    public var baseline: Double?
    /// The catalogue says that the radiometric offset is in the samples already.
    public var isOffsetApplied: Bool?
    public var footprint: Footprint?
    /// Warnings about the whole search, which are stored with its first scene.
    public var warnings: [String]?
    /// The bands by common name, with `scl` for the classification.
    public var bands: [String: FoundBand]
    /// The path of a scene that is stored on nodes, which a job reads like a user's path. Remote items have
    /// none.
    public var address: String?
    /// The ids of the nodes that have it at `address`.
    public var nodes: [String]?
    /// The bands at `address`, by common name.
    public var bandNames: [String]?
    /// See `Scene.itemProperties`.
    public var itemProperties: String?

    enum CodingKeys: String, CodingKey {
        case id, collection, service, sensor, satellite, product, level, datetime, period
        case cloudCover = "cloud_cover"
        case tile, datatake, strip, generated, baseline
        case isOffsetApplied = "offset_applied"
        case footprint, warnings, bands, address, nodes
        case bandNames = "band_names"
        case itemProperties = "item_properties"
    }

    /// Creates a scene without bands or further metadata.
    public init(id: String, collection: String, sensor: Scene.Sensor) {
        self.id = id
        self.collection = collection
        self.sensor = sensor
        bands = [:]
    }

    /// Acquisition time in seconds since 1970, UTC. Out of line, because the optimiser of Swift 6.3.1 stops
    /// where other modules inline it.
    @inline(never) public var acquired: Double? { datetime?.seconds }

    /// A key that scenes of one location share: the tile, the Landsat path and row, or the bounding box.
    public var locationKey: String {
        if let tile { return tile }
        if let match = id.firstMatch(
            of: compiled(/(?:^|[_.])(T[0-9]{2}[A-Z]{3}|[0-9]{6}(?=_[0-9]{8}))(?:[_.]|$)/))
        {
            return String(match.1)
        }
        let corners = (footprint?.rings ?? []).flatMap(\.self)
        let ends = [0, 1].flatMap { axis in
            let numbers = corners.enumerated().filter { $0.offset % 2 == axis }.map(\.element)
            return [numbers.min() ?? 0, numbers.max() ?? 0]
        }
        return ends.map { "\(($0 * 10).rounded() / 10)" }.joined(separator: ",")
    }

    /// - Parameter query: the search that found it.
    /// - Throws: `RequestError` if a band is not on a server, because requests and catalogues are untrusted.
    ///   Only scenes found on nodes may have a path.
    func validate(foundBy query: SceneQuery?) throws {
        if let address {
            guard query?.searchesNodes == true else {
                throw RequestError(
                    "the item \(RequestError.quoted(id)) has the path \(RequestError.quoted(address)), but "
                        + "items from a catalogue must use URLs; list the path in `scenes` instead")
            }
            guard Location(address).isAbsoluteLocal, address.utf8.count <= 4096,
                address.allSatisfy(\.isPrintable)
            else {
                throw RequestError("\(RequestError.quoted(address)) is not the path of a scene on a disk")
            }
        }
        for (name, band) in bands {
            guard ServerAddress.isAllowed(band.href) else {
                throw RequestError(
                    "the item \(RequestError.quoted(id)) has \(RequestError.quoted(band.href)) as its band "
                        + "\(name), but items may only refer to files on servers (https://, s3://)")
            }
        }
    }
}

/// One band of a search result: its URL and the catalogue's metadata.
public struct FoundBand: Codable, Hashable, Sendable {
    /// The asset's key in the item.
    public var asset: String
    public var href: String
    /// The band's number in the file, from 1; nil: the first, where nothing names one.
    public var number: Int?
    public var scale: Double?
    public var offset: Double?
    public var nodata: Double?
    public var isFloat: Bool?
    /// Further band metadata from the catalogue.
    public var facts: BandFacts?
    /// Whether the file, or an alternative copy, is in a requester-pays bucket.
    public var isRequesterPays: Bool?
    /// The NetCDF or Zarr variable. It is empty if the catalogue names none.
    public var variable: String?

    enum CodingKeys: String, CodingKey {
        case asset, href, number, scale, offset, nodata, facts, variable
        case isFloat = "float"
        case isRequesterPays = "requester_pays"
    }

    /// Creates a band without metadata.
    public init(asset: String, href: String) {
        self.asset = asset
        self.href = href
    }
}

/// A time as a catalogue writes it: `2023-08-15T09:57:57.246000Z`.
public struct SceneTime: Codable, Hashable, Sendable {
    public let text: String
    /// Seconds since 1970, UTC.
    public let seconds: Double

    /// Returns nil for an invalid timestamp.
    public init?(_ text: String) {
        guard let seconds = Timestamp.seconds(text) else { return nil }
        self.text = text
        self.seconds = seconds
    }

    public init(from decoder: any Decoder) throws {
        let text = try decoder.singleValueContainer().decode(String.self)
        guard let time = SceneTime(text) else {
            throw RequestError("\(RequestError.quoted(text)) is not a time; use 2024-07-01T10:00:00Z")
        }
        self = time
    }

    public func encode(to encoder: any Encoder) throws { try text.encode(to: encoder) }
}

/// Restricts the URLs that an item from a remote catalogue may refer to.
public enum ServerAddress {
    private static let schemes: Set<String> = ["https", "http", "s3", "gs"]

    /// Returns whether the URL names a plain file on a server. Local paths, other nodes' files and GDAL's
    /// special names are rejected, as are VRTs, which could refer to further files.
    public static func isAllowed(_ href: String) -> Bool {
        guard href.utf8.count <= 4096, let colon = href.utf8.prefix(6).firstIndex(of: UInt8(ascii: ":")),
            schemes.contains(href[..<colon].lowercased())
        else { return false }
        var rest = String(href[colon...])
        // The schemes of two letters are s3 and gs, whose keys may contain spaces.
        let isBucketKey = href[..<colon].utf8.count == 2
        return rest.withUTF8 { isFile($0, allowsSpaces: isBucketKey) }
    }

    /// Scans `://host/file?query` as bytes for speed, because a search returns thousands of URLs.
    private static func isFile(_ bytes: UnsafeBufferPointer<UInt8>, allowsSpaces: Bool) -> Bool {
        guard bytes.starts(with: "://".utf8), bytes.count > 3, isHostStart(bytes[3]) else { return false }
        var slash = 0
        var end = bytes.count
        for index in 3..<bytes.count {
            switch bytes[index] {
            case 32 where allowsSpaces && slash > 0: break
            case 0...32, 127: return false
            case UInt8(ascii: "?"), UInt8(ascii: "#"): end = min(end, index)
            case UInt8(ascii: "/") where slash == 0 && end == bytes.count: slash = index
            case UInt8(ascii: "@"), UInt8(ascii: "\\"): if slash == 0 { return false }
            default: break
            }
        }
        guard slash > 0, slash + 1 < end else { return false }
        return String(decoding: bytes[max(slash, end - 4)..<end], as: UTF8.self).lowercased() != ".vrt"
    }

    private static func isHostStart(_ byte: UInt8) -> Bool {
        switch byte {
        case 48...57, 65...90, 97...122, UInt8(ascii: "["): true
        default: false
        }
    }
}
