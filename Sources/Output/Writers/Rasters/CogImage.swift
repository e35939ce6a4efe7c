public import Basics
public import Requests

/// The georeferencing and metadata of a Cloud Optimized GeoTIFF (COG) that is to be written.
public struct CogImage: Sendable {
    /// The CRS, origin and size at full resolution.
    public var grid: Grid
    /// The band's description: `ndvi`.
    public var bandName: String
    /// The metadata items in file order. They never include a run time, node, host or path, so that equal
    /// mosaics have equal bytes.
    public var items: [(key: String, value: String)]
    /// Statistics of all valid pixels; nil to leave them out.
    public var statistics: PixelStatistics?
    /// Whether its pixels are red, green and blue (`ColourPixel`), and not one band of floats.
    public var isTrueColour = false
    public var colours = ColourScale()
    /// When the image was taken, as ISO 8601 writes it: `2024-07-03T09:57:57Z`.
    public var time: String?
    public var storage: IntegerStorage?
    public var unit: String?
    /// The classes of the band, with their colours as red, green and blue.
    public var classes: [(value: Int, name: String, colour: [UInt8])] = []

    public init(
        grid: Grid, bandName: String, items: [(key: String, value: String)] = [],
        statistics: PixelStatistics? = nil, isTrueColour: Bool = false, time: String? = nil
    ) {
        self.isTrueColour = isTrueColour
        self.grid = grid
        self.bandName = bandName
        self.items = items
        self.statistics = statistics
        self.time = time
    }

    /// The time as TIFF writes it (TIFF 6.0, tag 306): `2024:07:03 09:57:57`.
    var tiffTime: String? {
        time.map { time in
            String(time.prefix(19).map { $0 == "-" ? ":" : $0 == "T" ? " " : $0 })
        }
    }

    /// The GDAL_METADATA tag (42112): GDAL escapes each value twice, once as text and once as XML, and undoes
    /// both; so do we.
    var metadataXML: String {
        var xml = "<GDALMetadata>\n"
        for (key, value) in items {
            xml += "  <Item name=\"\(XML.escaped(key))\">\(XML.escaped(XML.escaped(value)))</Item>\n"
        }
        for (key, value) in statisticsItems {
            xml += "  <Item name=\"\(key)\" sample=\"0\">\(value)</Item>\n"
        }
        let names = isTrueColour ? colours.names : [bandName]
        for (sample, name) in names.enumerated() {
            let scaling =
                isTrueColour ? (colours.offset, colours.scale) : storage.map { ($0.offset, $0.scale) }
            let facts = scaling.map { [("OFFSET", WorldFile.decimal($0)), ("SCALE", "\($1)")] } ?? []
            for (key, value) in facts + [("DESCRIPTION", XML.escaped(XML.escaped(name)))] {
                let role = key.lowercased()
                xml += "  <Item name=\"\(key)\" sample=\"\(sample)\" role=\"\(role)\">\(value)</Item>\n"
            }
        }
        if let unit = unit.map({ XML.escaped(XML.escaped($0)) }), !isTrueColour {
            xml += "  <Item name=\"UNITTYPE\" sample=\"0\" role=\"unittype\">\(unit)</Item>\n"
        }
        return xml + attributeTable + "</GDALMetadata>\n"
    }

    /// The classes as a raster attribute table, which GDAL reads from version 3.12 on and skips before that.
    private var attributeTable: String {
        guard !classes.isEmpty else { return "" }
        // The numbers are GDAL's field types and usages.
        let columns = [("Value", 0, 5), ("Class", 2, 2), ("Red", 0, 6), ("Green", 0, 7), ("Blue", 0, 8)]
        var xml = #"  <Item name="DEFAULT_RASTER_ATTRIBUTE_TABLE" sample="0" role="rat">"#
        xml += #"<GDALRasterAttributeTable tableType="thematic">"#
        for (index, (name, type, usage)) in columns.enumerated() {
            xml += #"<FieldDefn index="\#(index)"><Name>\#(name)</Name>"#
            xml += "<Type>\(type)</Type><Usage>\(usage)</Usage></FieldDefn>"
        }
        for (index, entry) in classes.enumerated() {
            let cells = ["\(entry.value)", XML.escaped(entry.name)] + entry.colour.map { "\($0)" }
            xml += #"<Row index="\#(index)"><F>\#(cells.joined(separator: "</F><F>"))</F></Row>"#
        }
        return xml + "</GDALRasterAttributeTable></Item>\n"
    }

    /// GDAL's names for band statistics, in the order in which GDAL writes them.
    private var statisticsItems: [(String, String)] {
        guard var statistics, statistics.count > 0 else { return [] }
        if let storage { statistics = statistics.ofNumbers(in: storage) }
        let percent = 100 * Double(statistics.count) / Double(grid.columns * grid.rows)
        return [
            ("STATISTICS_MAXIMUM", "\(statistics.maximum)"), ("STATISTICS_MEAN", "\(statistics.mean)"),
            ("STATISTICS_MINIMUM", "\(statistics.minimum)"),
            ("STATISTICS_STDDEV", "\(statistics.standardDeviation)"),
            ("STATISTICS_VALID_PERCENT", "\((percent * 100).rounded() / 100)"),
        ]
    }
}

/// Escapes untrusted text for XML 1.0, so that it cannot end an element or an attribute.
enum XML {
    /// `text` with the five markup characters as entities and without the characters that XML cannot hold.
    static func escaped(_ text: String) -> String {
        let isPlain = text.utf8.allSatisfy { (0x20..<0x7F).contains($0) && !"&<>\"'".utf8.contains($0) }
        if isPlain { return text }
        var out = ""
        for scalar in text.unicodeScalars {
            switch scalar {
            case "&": out += "&amp;"
            case "<": out += "&lt;"
            case ">": out += "&gt;"
            case "\"": out += "&quot;"
            case "'": out += "&apos;"
            case "\t", "\n", "\r": out.unicodeScalars.append(scalar)
            case _ where scalar.value < 0x20 || (0xFFFE...0xFFFF).contains(scalar.value): continue
            default: out.unicodeScalars.append(scalar)
            }
        }
        return out
    }
}
