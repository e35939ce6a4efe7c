/// The JSON Schema of a written `MosaicRequest` (draft 2020-12).
///
/// Keys come from `MosaicRequest.CodingKeys` and choices from the enumerations; a test compares the two.
public enum RequestSchema {
    /// The schema as JSON text.
    public static var text: String {
        let properties = MosaicRequest.CodingKeys.allCases.map { key in
            "    \"\(key.rawValue)\": \(property(key))"
        }
        return """
            {
              "$schema": "https://json-schema.org/draft/2020-12/schema",
              "title": "Arbutus mosaic request",
              "type": "object",
              "additionalProperties": false,
              "properties": {
            \(properties.joined(separator: ",\n"))
              }
            }
            """
    }

    private static func property(_ key: MosaicRequest.CodingKeys) -> String {
        switch key {
        case .title: #"{"type": ["string", "null"], "maxLength": 200, "pattern": "\\S"}"#
        case .indices:
            """
            {"type": "array", "items": {"type": "string"}, "maxItems": \(SpectralIndex.maximumCount), \
            "description": "Built-in indices in output order (default: ndvi)", "examples": \
            [\(words(SpectralIndex.builtInNames))]}
            """
        case .expressions:
            """
            {"type": "array", "items": {"type": "object", "additionalProperties": false, \
            "required": ["name", "formula"], "properties": {"name": {"type": "string", \
            "pattern": "^[a-z0-9_-]{1,\(SpectralIndex.maximumNameLength)}$"}, \
            "formula": {"type": "string", "maxLength": \(Expression.maximumLength)}}}}
            """
        case .scenes:
            #"{"type": "array", "items": {"type": "string", "minLength": 1}, "uniqueItems": true}"#
        case .search: search
        case .found: found
        case .datetime: datetime
        case .maxCloud: maxCloud
        case .product: product
        case .bands:
            """
            {"type": "object", "propertyNames": \
            {"pattern": "^[a-z_][a-z0-9_]{0,39}$"}, \
            "additionalProperties": {"type": "integer", "minimum": 1, "maximum": 65535}}
            """
        case .area:
            """
            {"type": ["array", "null"], "items": {"type": "number"}, "minItems": 4, "maxItems": 4, \
            "description": "[west, south, east, north] in degrees; west > east crosses the 180° meridian"}
            """
        case .clip:
            """
            {"type": ["string", "object", "null"], "description": "Path of a GeoJSON, GeoPackage, \
            Shapefile or KML file, or GeoJSON, also as text"}
            """
        case .items, .fields, .fieldID, .radius, .pixels, .keep: carried[key, default: "{}"]
        case .select: select
        case .each: period
        case .months, .condition, .step, .fill, .layers, .like: time[key, default: "{}"]
        case .mask:
            """
            {"anyOf": [{"enum": ["auto", "none"]}, {"type": "array", "minItems": 1, "uniqueItems": true, \
            "items": {"type": "integer", "minimum": 0, "maximum": 65535}}, \
            {"type": "string", "pattern": "^[0-9]+(, *[0-9]+)*$"}]}
            """
        case .maskFile: maskFile
        case .maskKind: maskKind
        case .maskBuffer: maskBuffer
        case .offset: offset
        case .scale: scale
        case .clamp: choice(ClampRule.self)
        case .resampling: choice(Resampling.self)
        case .averaging: averaging
        case .crs: #"{"type": ["string", "null"], "description": "EPSG:… or WKT"}"#
        case .resolution:
            #"{"type": ["number", "null"], "exclusiveMinimum": 0, "description": "Pixel size in CRS units"}"#
        case .colormap: choice(Colormap.self)
        case .range: range
        case .png, .overlay, .provenance: #"{"type": "boolean"}"#
        case .onError: choice(ErrorRule.self)
        case .sheets: sheets
        case .sheet: #"{"type": ["object", "null"], "description": "Written by nodes"}"#
        }
    }

    private static let select = """
        {"anyOf": [{"enum": [\(words(SelectionRule.allCases.map(\.rawValue)))]}, {"type": "string", \
        "pattern": "^(max|min):[a-z0-9_-]+$"}, {"type": "string", "pattern": "^\(rule)(, ?\(rule))*$"}], \
        "description": "Rule for overlapping scenes (default: first; with step: median), or several with \
        commas. \(SelectionRule.help)"}
        """

    private static let rule =
        "(" + (SelectionRule.allCases + SelectionRule.overTime).map(\.rawValue).joined(separator: "|")
        + "|p[0-9][0-9]?)"

    private static let time: [MosaicRequest.CodingKeys: String] = [
        .months: """
        {"type": ["string", "integer", "array", "null"], "examples": ["6-8", "11-3", [1, 7]], \
        "description": "Use only these months of each year"}
        """,
        .condition: """
        {"type": ["string", "null"], "maxLength": \(Expression.maximumLength), "description": "Hide the \
        observations that do not meet this condition"}
        """,
        .step: """
        {"enum": [\(words(PeriodRule.allCases.filter { $0 != .monthOfYear }.map(\.rawValue))), null], \
        "description": "Make one value for each period by select; statistics see these"}
        """,
        .fill: """
        {"type": ["string", "null"], "pattern": "^(linear|gauss):[0-9.]+$", "description": "Bridge gaps \
        up to so many days, or smooth with that deviation"}
        """,
        .layers: """
        {"type": ["object", "null"], "maxProperties": \(MosaicRequest.maxLayers), "additionalProperties": \
        {"type": "string", "minLength": 1}, "description": "Paths of rasters without a date, by their names"}
        """,
        .like: #"{"type": ["string", "null"], "description": "Path of a raster whose grid the mosaic gets"}"#,
    ]

    private static let range = """
        {"type": ["array", "null"], "items": {"type": "number"}, "minItems": 2, "maxItems": 2, \
        "description": "[low, high]: value range of the colour map"}
        """

    private static let datetime = """
        {"type": ["string", "null"], "examples": ["2024-07", "2024-07-01/2024-07-31"], "description": \
        "Use only the scenes of these dates"}
        """

    private static let maxCloud = """
        {"type": ["number", "null"], "minimum": 0, "maximum": 100, "description": \
        "Exclude scenes with a higher cloud cover (percent)"}
        """

    private static let period = """
        {"enum": [\(words(PeriodRule.allCases.map(\.rawValue))), null], \
        "description": "One mosaic for each period (UTC) that has scenes. \(PeriodRule.help)"}
        """

    private static let maskBuffer =
        #"{"type": "number", "minimum": 0, "maximum": 10000, "description": "Metres"}"#

    private static let offset =
        #"{"type": ["number", "null"], "minimum": -65535, "maximum": 65535, "description": "DN"}"#

    private static let scale = """
        {"type": ["number", "null"], "description": "Factor of bands that declare none"}
        """

    private static let product = """
        {"type": ["string", "null"], "minLength": 1, "maxLength": \(MosaicRequest.maxProfileBytes), \
        "description": "What the scenes are: the name of a product, or the text of a profile in YAML"}
        """

    private static let maskFile = """
        {"type": ["string", "null"], "minLength": 1, "examples": ["{scene}_mask.tif"], "description": \
        "Cloud mask to use in place of the scene classification: a file for all scenes, or a name with \
        {scene} for one beside each. With it, mask lists the numbers to hide"}
        """

    private static let maskKind = """
        {"enum": [\(words(MaskKind.allCases.map(\.rawValue))), null], "description": "Who made mask_file, \
        where neither its name nor its numbers tell"}
        """

    private static let averaging = """
        {"enum": [\(words(AveragingRule.allCases.map(\.rawValue))), null], "description": "How to read \
        files for pixels at least twice as large as theirs"}
        """

    private static let sheets = """
        {"type": ["integer", "null"], "multipleOf": \(MosaicPlan.blockEdge), "minimum": \
        \(MosaicPlan.blockEdge), "maximum": 65536, "description": "Cut the mosaic into files with so many \
        pixels a side, which different nodes create and keep; for clusters"}
        """

    private static let search = """
        {"type": ["object", "null"], "additionalProperties": false, "required": ["stac"], "description": \
        "Finds the scenes in the area", "properties": {"stac": {"type": "string", "minLength": 1, \
        "description": "A service (earth-search, …), the address of a STAC API, or nodes for the scenes on \
        the nodes"}, "also": {"type": ["array", "null"], "items": {"type": "string", "minLength": 1}, \
        "description": "Further services, which fill the passes that those before lack"}, \
        "collections": {"type": "array", "items": {"type": "string", "minLength": 1}}, \
        "datetime": {"type": ["string", "null"], "examples": ["2024-07", "2024-07-01/2024-07-31"]}, \
        "max_cloud": {"type": ["number", "null"], "minimum": 0, "maximum": 100}, "limit": {"type": \
        ["integer", "null"], "minimum": 1, "description": "Maximum acquisitions per tile"}}}
        """

    private static let found = """
        {"type": ["array", "null"], "description": "Scenes found by a search, as arbutus search \
        writes them", "items": {"type": "object", "required": ["id", "collection", "sensor", \
        "bands"]}}
        """

    private static func choice<Choice>(_ type: Choice.Type) -> String
    where Choice: RawRepresentable<String> & CaseIterable {
        #"{"enum": [\#(words(Choice.allCases.map(\.rawValue)))]}"#
    }

    private static func words(_ list: [String]) -> String {
        list.map { "\"\($0)\"" }.joined(separator: ", ")
    }
}
