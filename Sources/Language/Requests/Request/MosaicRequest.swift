public import Basics

/// What a user asks for: sources, area, indices and rules. The command line, the HTTP API and the database
/// all make one of these; everything after it is decided by its values (Commands.md, Requests).
///
/// Every field has its default, so that a JSON or YAML request names only what differs. Each is a
/// `RequestOption`.
public struct MosaicRequest: Codable, Hashable, Sendable {
    public var title: String?
    /// The names of built-in indices (`ndvi`, `ndsi`, …) and custom ones as `NAME = EXPR`, in output order.
    public var indices: [String] = []
    /// The outputs that are defined by custom formulas.
    public var expressions: [NamedExpression] = []
    /// Intermediate formulas that others refer to. They are written only to per-pixel tables.
    public var lets: [NamedExpression]?
    /// The three formulas of an RGB image.
    public var rgb: [String]?
    /// The paths, URLs or inline data of trained models, by the names that formulas call them.
    public var models: [String: String]?
    /// The paths or URLs of scenes, in priority order.
    public var scenes: [String] = []
    /// Inline STAC items with absolute asset URLs. They rank after `scenes`.
    public var items: [String]?
    /// A catalogue search, whose results rank after `scenes`.
    public var search: SceneQuery?
    /// The search results, or nil before the search.
    public var found: [FoundScene]?
    /// Restricts `scenes` to these dates.
    public var datetime: DateRange?
    /// The maximum cloud cover in percent. If it is set, scenes of unknown cloud cover are excluded too.
    public var maxCloud: Double?
    /// A CQL2 filter on the properties of STAC items.
    public var filter: String?
    /// A product name or a product profile in YAML. If it is nil, the product is detected.
    public var product: String?
    /// For multi-band rasters: band name → band number in the file, from 1.
    public var bands: [String: Int] = [:]
    public var area: Area?
    /// Path of a GeoJSON, GeoPackage, Shapefile or KML file whose polygons cut the mosaic, or GeoJSON itself.
    public var clip: String?
    /// A vector file's path or inline GeoJSON. The job then computes zonal statistics in place of a mosaic.
    public var fields: String?
    /// The column that identifies the fields. The default is the first column with unique values.
    public var fieldID: String?
    /// The buffer around point fields in metres. If it is nil, the pixel under the point is used.
    public var radius: Double?
    /// Metres by which polygons shrink.
    public var inset: Double?
    /// The layer or sheet with the fields, and their CRS. Both are detected by default.
    public var fieldLayer, fieldCRS: String?
    /// The coordinate columns (X,Y) or the geometry column. They are detected by default.
    public var fieldPlace: [String]?
    /// Whether to write one row per pixel of the fields, in place of their statistics.
    public var pixels: Bool?
    /// The attribute columns of the fields that are copied into the tables.
    public var keep: [String]?
    /// The names of `AreaColumn`s.
    public var columns: [String]?
    /// The names of the `FieldStatistic` columns of a table, or nil for all.
    public var statistics: [String]?
    /// The output or layer to group by. Each integer value gets a row.
    public var by: String?
    public var select: SelectionRule = .first
    /// One mosaic for each period that has scenes; nil: one of all scenes.
    public var each: PeriodRule?
    /// The only months of each year whose scenes count; nil: all.
    public var months: MonthSet?
    /// Observations are masked where this formula is 0 or nodata.
    public var condition: String?
    /// Resamples the time series to these periods by the `select` method, before statistics are computed.
    public var step: PeriodRule?
    /// Fills gaps in the series of time steps or, without `step`, in the series of `each` periods.
    public var fill: FillRule?
    /// Paths of rasters without a date, by the names that expressions call them.
    public var layers: [String: String]?
    /// Path of a raster whose grid the mosaic gets.
    public var like: String?
    public var mask: MaskRule = .automatic
    /// The path of a cloud mask for all scenes, or a template in which `{scene}` is replaced by each scene's
    /// name. If it is nil, the scenes' own classification bands are used.
    public var maskFile: String?
    /// The tool or product that made the mask. It is detected by default.
    public var maskKind: MaskKind?
    /// Grows every masked area by this many metres.
    public var maskBuffer: Double = 0
    /// An offset in digital numbers (DN) for all scenes, which overrides their metadata.
    public var offset: Double?
    /// The scale factor for bands whose file, item and product declare none.
    public var scale: Double?
    /// The nodata values of the scenes' bands. An empty list means that there are none.
    public var nodata: [Double]?
    /// Samples outside this range are nodata.
    public var valid: ValueRange?
    public var clamp: ClampRule = .zero
    public var resampling = ResamplingChoice()
    /// The source for downsampling. By default, all samples are averaged.
    public var averaging: AveragingRule?
    /// `EPSG:…` or WKT; nil: from the scenes.
    public var crs: String?
    /// Pixel size in CRS units; nil: the finest band used.
    public var resolution: Double?
    /// The Python function whose result replaces the outputs: `FILE:NAME`, or the name of a pickled one.
    public var function: String?
    /// The function's source or pickle, behind `PlannedModel.inlinePrefix`.
    public var functionCode: String?
    /// The function's keyword arguments, as Python literals and as files, which are paths or inline data.
    public var functionArguments, functionFiles: [String: String]?
    /// The function's memory beside its chunk in MB, and its time for one chunk in seconds.
    public var functionMemory, functionTimeout: Double?
    public var functionProbe: FunctionProbe?
    /// The pixels that are added to each side of a function's chunk.
    public var margin: Int?
    /// The side of a function's chunk without its margin, in pixels.
    public var chunk: Int?
    /// Is true if smaller chunks are padded to the full size.
    public var pad: Bool?
    public var colormap: Colormap?
    /// The data type of the output rasters, or nil for float32.
    public var type: OutputType?
    /// The colour range. The default is −1 to 1, but for expressions it is estimated from the scenes.
    public var range: ValueRange?
    public var png = true
    public var overlay = false
    public var provenance = false
    public var onError: ErrorRule = .partial
    /// Splits the mosaic into square files of this many pixels per side, each made by a separate job. If it
    /// is nil, the mosaic is one file.
    public var sheets: Int?
    /// Is set if this job renders a part of another job's mosaic.
    public var sheet: SheetPart?

    /// The context for resolving the names in formulas.
    package var formulaNames = FormulaNames()

    public init() {}

    /// All formulas of the request except its condition.
    public var formulas: [NamedExpression] {
        indices.compactMap(NamedExpression.init) + expressions + (lets ?? [])
            + (rgb ?? []).map { NamedExpression(name: "rgb", formula: $0) }
    }

    /// The names of its indices and expressions.
    public var outputNames: [String] {
        indices.map { NamedExpression($0)?.name ?? $0 } + expressions.map(\.name)
            + (rgb == nil ? [] : ["rgb"])
    }

    /// The options that filter, group and resample dates.
    public var timeRules: TimeRules {
        var rules = TimeRules(months: months, each: each, step: step, fill: fill)
        rules.windowSeconds = formulaNames.windowSeconds
        rules.span = formulaNames.stepSpan
        if formulaNames.isLegacy { rules.revision = nil }
        return rules
    }

    /// Paths of the rasters and models that it names beside scenes and masks.
    public var rasterPaths: [String] {
        (layers?.values.sorted() ?? []) + [like].compactMap(\.self)
            + (models?.values.filter(PlannedModel.isAddress).sorted() ?? [])
    }

    /// The path of the clip; nil without one, and when it is written in the request itself.
    public var clipPath: String? { clip?.hasPrefix("{") == true ? nil : clip }

    /// The path of the fields; nil without any, and when they are written in the request itself.
    public var fieldsPath: String? { fields?.hasPrefix("{") == true ? nil : fields }

    /// The part of `maskFile` that is the same for all scenes, a file or a folder; nil without any.
    public var maskPath: String? {
        let parts = maskFile?.split(separator: "/", omittingEmptySubsequences: false) ?? []
        let plain = parts.prefix { !$0.contains("{scene}") }
        return plain.isEmpty ? nil : plain == [""] ? "/" : plain.joined(separator: "/")
    }
}

/// A custom expression or index, written as `NAME=EXPR`.
public struct NamedExpression: Codable, Hashable, Sendable {
    public var name: String
    public var formula: String

    public init(name: String, formula: String) {
        self.name = name
        self.formula = formula
    }

    /// Returns nil for a text without `=`.
    init?(_ text: String) {
        guard let mark = text.firstIndex(of: "=") else { return nil }
        self.init(
            name: text[..<mark].withoutOuterSpaces, formula: text[mark...].dropFirst().withoutOuterSpaces)
    }
}

/// Selects the SCL classes, or the values of a user-supplied mask, that are masked.
public enum MaskRule: Codable, Hashable, Sendable {
    /// The default classes where a scene has SCL; NDSI never masks snow.
    case automatic
    case none
    case classes([Int])
}

/// Says whether a failed task leaves a gap or fails the job.
public enum ErrorRule: String, Codable, CaseIterable, Sendable { case partial, fail }
