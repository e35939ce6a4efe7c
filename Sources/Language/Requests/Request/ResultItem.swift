public import Basics

/// The decoded `mosaic.json` of a finished job: a STAC item whose assets are the output files.
///
/// Only the assets are required, because each release writes a different set of the other members.
public struct ResultItem {
    /// One output in one period of a time series.
    public struct PeriodMosaic {
        public let name: String
        public let index: String
        public let period: String
        /// A mosaic without valid pixels has no file.
        public let href: String?
        public let start: String?
        public let end: String?
    }

    /// An output file.
    public struct Asset {
        public let href: String
        public let title: String?
        public let roles: [String]?
        public let bands: [Band]?
        public let size: Int?
        public let checksum: String?
        /// Whether the file holds a function's variable without time.
        public let isTimeless: Bool

        /// The path relative to the output folder.
        public var file: String { String(href.trimmingPrefix("./")) }
        /// Whether the file is a GeoTIFF, or the VRT that joins the files of a split mosaic.
        public var isRaster: Bool { href.hasSuffix(".tif") || href.hasSuffix(".vrt") }
    }

    /// A band of an output raster.
    public struct Band {
        public let name: String
        /// The whole STAC band object.
        public let json: Json

        /// What the job has recorded about the values.
        public var meaning: BandMeaning { BandMeaning(recordedIn: json) }

        /// The minimum and the maximum, if the band has valid pixels.
        public var extremes: [Double] {
            ["minimum", "maximum"].compactMap { json["statistics"]?[$0]?.number }
        }
    }

    /// The property that lists the files that are not assets, each with its checksum.
    public static let sideFilesKey = "arbutus:side_files"

    /// The property that lists the values of the area statistics.
    public static let areaStatisticsKey = "arbutus:area_statistics"

    /// The property that is present if some pixels are nodata because their scenes could not be read.
    public static let gapsKey = "arbutus:has_gaps"
    /// The relation of the links to the jobs whose results were inputs.
    public static let inputRelation = "arbutus:input"

    public private(set) var assets: [String: Asset] = [:]
    private let json: Json
    private var properties: Json? { json["properties"] }

    /// Returns nil if the bytes are not a STAC item. Callers report that with the name of the file.
    public init?(parsing bytes: some Sequence<UInt8>) {
        guard let json = try? Json(Array(bytes)) else { return nil }
        self.init(json)
    }

    /// Returns nil if the document is not a STAC item.
    public init?(_ json: Json) {
        guard let members = json["assets"]?.fields else { return nil }
        self.json = json
        for (key, asset) in members {
            guard let href = asset["href"]?.string else { return nil }
            assets[key] = Asset(
                href: href, title: asset["title"]?.string, roles: asset["roles"]?.array?.compactMap(\.string),
                bands: asset["bands"]?.array?.compactMap { band in
                    band["name"]?.string.map { Band(name: $0, json: band) }
                },
                size: Self.integer(asset["file:size"]), checksum: asset["file:checksum"]?.string,
                isTimeless: asset["arbutus:timeless"] != nil)
        }
    }

    /// Whether Arbutus wrote the item. Other programs may use the same file name.
    public var isFromArbutus: Bool { properties?["processing:software"]?["arbutus"] != nil }
    /// The release that wrote the item.
    public var version: String? { properties?["processing:software"]?["arbutus"]?.string }
    /// Whether the job was partial.
    public var hasGaps: Bool { properties?[Self.gapsKey] != nil }
    /// The title of the job.
    public var title: String? { properties?["title"]?.string }
    /// Whether the job has read only some months of each year.
    public var isSeasonal: Bool { properties?["arbutus:time"]?.string?.hasPrefix("months") == true }
    /// The time of the first scene.
    public var start: String? { properties?[first: "datetime", "start_datetime"]?.string }
    /// The time of the last scene.
    public var end: String? { properties?["end_datetime"]?.string }

    /// The time range as the name of a period, or `all` if no scene had a date.
    public var days: String {
        guard let start, let end, !end.hasPrefix("9999") else { return "all" }
        return "\(start.prefix(10))_\(end.prefix(10))"
    }

    /// The location and the ID of each input scene.
    public var links: [(href: String, title: String?)] {
        (json["links"]?.array ?? []).filter { $0["rel"]?.string != Self.inputRelation }.map {
            ($0["href"]?.string ?? "", $0["title"]?.string)
        }
    }

    /// The checksums of the files that are not assets, by file name.
    public var sideFiles: [String: String]? {
        properties?[Self.sideFilesKey]?.fields?.reduce(into: [:]) { $0[$1.key] = $1.value.string }
    }

    /// The mosaics of a time series, or nil if the job has no periods.
    public var mosaics: [PeriodMosaic]? {
        properties?["arbutus:mosaics"]?.array?.map { entry in
            func text(_ key: String) -> String? { entry[key]?.string }
            return PeriodMosaic(
                name: text("name") ?? "", index: text("index") ?? "", period: text("period") ?? "",
                href: text("href"), start: text("datetime") ?? text("start_datetime"),
                end: text("end_datetime"))
        }
    }

    /// The values of the area statistics. The period is empty in a job without periods.
    public var areaStatistics: [(text: String, period: String, value: Double?)] {
        (properties?[Self.areaStatisticsKey]?.array ?? []).map {
            ($0["text"]?.string ?? "", $0["period"]?.string ?? "", $0["value"]?.number)
        }
    }

    /// The bounding box in degrees.
    public var bbox: Area? {
        guard let box = json["bbox"]?.array?.compactMap(\.number), box.count == 4 else { return nil }
        return Area(west: box[0], south: box[1], east: box[2], north: box[3])
    }

    /// The pixel grid, or nil if the item has no valid one.
    public var grid: Grid? {
        guard let name = properties?[first: "proj:code", "proj:wkt2"]?.string,
            let shape = properties?["proj:shape"]?.array?.compactMap(Self.integer), shape.count == 2,
            shape.allSatisfy((1...1 << 30).contains),
            let transform = properties?["proj:transform"]?.array?.compactMap(\.number), transform.count >= 6,
            transform[0] > 0, transform[4] < 0
        else { return nil }
        return Grid(
            crs: CRS(name), originX: transform[2], originY: transform[5], pixelWidth: transform[0],
            pixelHeight: -transform[4], columns: shape[1], rows: shape[0])
    }

    private static func integer(_ json: Json?) -> Int? { json?.number.flatMap { Int(exactly: $0) } }
}
