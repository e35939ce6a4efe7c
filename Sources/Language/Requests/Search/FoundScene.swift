/// What a job keeps of a scene that a search found: enough to plan with and to show, so that nobody searches
/// again. Addresses are those of the catalogue, without signatures.
public struct FoundScene: Codable, Hashable, Sendable {
    public var id: String
    public var collection: String
    /// Who listed it, where that is not the search's first service.
    public var service: String?
    public var sensor: Scene.Sensor
    /// Whose band numbers it has, where that is known.
    public var satellite: String?
    /// The name of its profile, where neither `sensor` nor `satellite` tells.
    public var product: String?
    /// `L2A`, …
    public var level: String?
    /// The time of the acquisition, as the catalogue writes it.
    public var datetime: SceneTime?
    /// Of a composite: the period that it was made of.
    public var period: DateRange?
    /// Percent.
    public var cloudCover: Double?
    /// Sentinel-2 tile, `33TWM`.
    public var tile: String?
    public var datatake: String?
    /// The beginning of the data strip: pieces of one datatake that complete each other differ in it.
    public var strip: String?
    /// When it was processed, in seconds since 1970.
    public var generated: Double?
    /// Processing baseline, 5.09.
    public var baseline: Double?
    /// The catalogue says that the offset is in the samples already.
    public var isOffsetApplied: Bool?
    public var footprint: Footprint?
    /// What the search has to say of all scenes; the first one carries it.
    public var warnings: [String]?
    /// By common name, and `scl` for the classification.
    public var bands: [String: FoundBand]
    /// Where it lies on the disks of nodes: a job reads it as if a user had named this path. Servers' items
    /// never have one.
    public var address: String?
    /// The ids of the nodes that have it at `address`.
    public var nodes: [String]?
    /// The bands at `address`, by common name.
    public var bandNames: [String]?

    enum CodingKeys: String, CodingKey {
        case id, collection, service, sensor, satellite, product, level, datetime, period
        case cloudCover = "cloud_cover"
        case tile, datatake, strip, generated, baseline
        case isOffsetApplied = "offset_applied"
        case footprint, warnings, bands, address, nodes
        case bandNames = "band_names"
    }

    /// A scene of which nothing is known yet but its name.
    public init(id: String, collection: String, sensor: Scene.Sensor) {
        (self.id, self.collection, self.sensor) = (id, collection, sensor)
        bands = [:]
    }

    /// Acquisition time in seconds since 1970, UTC. Out of line, because the optimiser of Swift 6.3.1 stops
    /// where other modules inline it.
    @inline(never) public var acquired: Double? { datetime?.seconds }

    /// What scenes of one place have in common: the tile, the path and row of a Landsat, else the rectangle
    /// around the footprint.
    public var place: String {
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
    /// - Throws: `RequestError` when it names a band by anything but an address on a server: a request may
    ///   come from elsewhere, and its scenes from a server that nobody vouches for. Only the nodes' own
    ///   scenes have a path.
    func validate(foundBy query: SceneQuery?) throws {
        if let address {
            guard query?.asksNodes == true else {
                throw RequestError(
                    "the item \(RequestError.quoted(id)) has the path "
                        + "\(RequestError.quoted(address)), which only scenes found on nodes may "
                        + "have; give the path as a scene")
            }
            guard address.hasPrefix("/"), !address.hasPrefix("/vsi"), address.utf8.count <= 4096,
                address.allSatisfy(\.isPrintable)
            else {
                throw RequestError("\(RequestError.quoted(address)) is not the path of a scene on a disk")
            }
        }
        for (name, band) in bands {
            guard ServerAddress.isAllowed(band.href) else {
                throw RequestError(
                    "the item \(RequestError.quoted(id)) has \(RequestError.quoted(band.href)) "
                        + "as \(name), but items may only refer to files on servers (https://, s3://)")
            }
        }
    }
}

/// One band of a found scene: its file on a server, and what the catalogue says of its numbers.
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
    /// What else the catalogue says of its numbers.
    public var facts: BandFacts?
    /// Whether it is in a bucket whose reader pays for the transfer, there alone or also.
    public var isSold: Bool?
    /// Of NetCDF or Zarr: its variable; empty where the catalogue names none.
    public var variable: String?

    enum CodingKeys: String, CodingKey {
        case asset, href, number, scale, offset, nodata, facts, variable
        case isFloat = "float"
        case isSold = "requester_pays"
    }

    /// A band whose numbers nobody has explained.
    public init(asset: String, href: String) { (self.asset, self.href) = (asset, href) }
}

/// A time as a catalogue writes it: `2023-08-15T09:57:57.246000Z`.
public struct SceneTime: Codable, Hashable, Sendable {
    public let text: String
    /// Since 1970, UTC.
    public let seconds: Double

    /// nil for a text that is no time.
    public init?(_ text: String) {
        guard let seconds = Timestamp.seconds(text) else { return nil }
        (self.text, self.seconds) = (text, seconds)
    }

    public init(from decoder: any Decoder) throws {
        let text = try decoder.singleValueContainer().decode(String.self)
        guard let time = SceneTime(text) else {
            throw RequestError("\(RequestError.quoted(text)) is not a time; use 2024-07-01T10:00:00Z")
        }
        self = time
    }

    public func encode(to encoder: any Encoder) throws {
        var value = encoder.singleValueContainer()
        try value.encode(text)
    }
}

/// Which addresses a server's item may name.
public enum ServerAddress {
    private static let schemes: Set<String> = ["https", "http", "s3", "gs"]

    /// Whether it is a file on a server: no path, no other node's file, none of GDAL's own names, and no VRT,
    /// which would name further files.
    public static func isAllowed(_ href: String) -> Bool {
        guard href.utf8.count <= 4096, let colon = href.utf8.prefix(6).firstIndex(of: UInt8(ascii: ":")),
            schemes.contains(href[..<colon].lowercased())
        else { return false }
        var rest = String(href[colon...])
        return rest.withUTF8(isFile)
    }

    /// Looks at `://host/file?query`, byte by byte: searches bring thousands of addresses.
    private static func isFile(_ bytes: UnsafeBufferPointer<UInt8>) -> Bool {
        guard bytes.starts(with: "://".utf8), bytes.count > 3, isHostStart(bytes[3]) else { return false }
        var slash = 0
        var end = bytes.count
        for place in 3..<bytes.count {
            switch bytes[place] {
            case 0...32, 127: return false
            case UInt8(ascii: "?"), UInt8(ascii: "#"): end = min(end, place)
            case UInt8(ascii: "/") where slash == 0 && end == bytes.count: slash = place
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
