/// What a user asks for: sources, area, indices and rules. The command line, the HTTP API and the database
/// all make one of these; everything after it is decided by its values (Commands.md, Requests).
///
/// Every field has its default, so that a JSON or YAML request names only what differs. Each is a
/// `RequestOption`.
public struct MosaicRequest: Codable, Hashable, Sendable {
    public var title: String?
    /// Names of built-in indices (`ndvi`, `ndsi`, …) and own ones as `NAME = EXPR`, in output order.
    public var indices: [String] = []
    /// Own formulas over band names.
    public var expressions: [NamedExpression] = []
    /// Formulas that others name. They are written only into a table of pixels.
    public var lets: [NamedExpression]?
    /// Three formulas that make one picture.
    public var rgb: [String]?
    /// Trained models by the names that formulas call them (`PlannedModel.source`).
    public var models: [String: String]?
    /// Addresses of local scenes, in priority order.
    public var scenes: [String] = []
    /// STAC items as JSON, whose assets have whole addresses: scenes that follow those that are named.
    public var items: [String]?
    /// Scenes that somebody has to find; they follow those that are named.
    public var search: SceneQuery?
    /// What the search found; nil: it is still to be done.
    public var found: [FoundScene]?
    /// Of the scenes that `scenes` names, those of these dates; nil: all.
    public var datetime: DateRange?
    /// Percent. Scenes with more clouds are left out, as are those whose clouds nobody has counted; nil:
    /// none.
    public var maxCloud: Double?
    /// What the properties of its items must meet, in CQL2 text.
    public var filter: String?
    /// The name of the product that the scenes are, or a profile in YAML; nil: names and metadata tell.
    public var product: String?
    /// For multi-band rasters: band name → band number in the file, from 1.
    public var bands: [String: Int] = [:]
    public var area: Area?
    /// Path of a GeoJSON, GeoPackage, Shapefile or KML file whose polygons cut the mosaic, or GeoJSON itself.
    public var clip: String?
    /// Path of a file with fields, or GeoJSON itself: the job makes tables of their numbers, and no mosaic.
    public var fields: String?
    /// The column that tells the fields apart; nil: the first whose values are all different.
    public var fieldID: String?
    /// Metres of a circle around each field that is a point; nil: it is the pixel under it.
    public var radius: Double?
    /// Metres by which polygons shrink.
    public var inset: Double?
    /// The layer or sheet with the fields, and their coordinate system; nil: the file tells.
    public var fieldLayer, fieldCRS: String?
    /// The columns with x and y, or the one with shapes; nil: their titles tell.
    public var fieldPlace: [String]?
    /// true: one table with a row for each pixel of the fields, in place of their statistics.
    public var pixels: Bool?
    /// Columns of the fields that the tables get too.
    public var keep: [String]?
    /// The names of `AreaColumn`s.
    public var columns: [String]?
    /// The output or layer whose whole values get a row each.
    public var by: String?
    public var select: SelectionRule = .first
    /// One mosaic for each period that has scenes; nil: one of all scenes.
    public var each: PeriodRule?
    /// The only months of each year whose scenes count; nil: all.
    public var months: MonthSet?
    /// Observations are hidden where this formula is 0 or has no value.
    public var condition: String?
    /// Statistics see one value for each of these periods, made by `select`; nil: the observations.
    public var step: PeriodRule?
    /// Closes the gaps of the steps, or else of the periods of `each`.
    public var fill: FillRule?
    /// Paths of rasters without a date, by the names that expressions call them.
    public var layers: [String: String]?
    /// Path of a raster whose grid the mosaic gets.
    public var like: String?
    public var mask: MaskRule = .automatic
    /// Path of a mask for all scenes, or with `{scene}` in place of each one's name; nil: the scenes' own
    /// classifications.
    public var maskFile: String?
    /// Who made that mask; nil: its name and numbers tell.
    public var maskKind: MaskKind?
    /// Grows every masked area by this many metres.
    public var maskBuffer: Double = 0
    /// An offset in DN that holds for all scenes and settles every conflict.
    public var offset: Double?
    /// The factor of bands for which neither file, item nor product has one.
    public var scale: Double?
    /// The stored numbers that mean no data in the scenes' bands; empty: none does.
    public var nodata: [Double]?
    /// Stored numbers outside it mean no data.
    public var valid: ValueRange?
    public var clamp: ClampRule = .zero
    public var resampling: Resampling = .bilinear
    /// What larger pixels are made of; nil: of all samples.
    public var averaging: AveragingRule?
    /// `EPSG:…` or WKT; nil: from the scenes.
    public var crs: String?
    /// Pixel size in CRS units; nil: the finest band used.
    public var resolution: Double?
    public var colormap: Colormap?
    /// The values shown as the first and the last colour; nil: −1 to 1, for expressions from the scenes.
    public var range: ValueRange?
    public var png = true
    public var overlay = false
    public var provenance = false
    public var onError: ErrorRule = .partial
    /// Cut the mosaic into files with so many pixels a side, each made by a job of its own; nil: one file.
    public var sheets: Int?
    /// What this job makes of another one's mosaic; nil: a mosaic of its own.
    public var sheet: SheetPart?

    /// What its scenes say of the words in its formulas.
    var words = BandWords()

    public init() {}

    /// All that it writes out, but its condition.
    public var formulas: [NamedExpression] {
        indices.compactMap(NamedExpression.init) + expressions + (lets ?? [])
            + (rgb ?? []).map { NamedExpression(name: "rgb", formula: $0) }
    }

    /// The names of its indices and expressions.
    public var outputNames: [String] {
        indices.map { NamedExpression($0)?.name ?? $0 } + expressions.map(\.name)
            + (rgb == nil ? [] : ["rgb"])
    }

    /// How it cuts time.
    public var timeRules: TimeRules {
        var rules = TimeRules(months: months, each: each, step: step, fill: fill)
        rules.windowSeconds = words.windowSeconds
        if words.isLegacy { rules.revision = nil }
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

/// `NAME=EXPR` of `expressions`, or of an own index.
public struct NamedExpression: Codable, Hashable, Sendable {
    public var name: String
    public var formula: String

    public init(name: String, formula: String) {
        self.name = name
        self.formula = formula
    }

    /// nil for a text without `=`.
    init?(_ text: String) {
        guard let mark = text.firstIndex(of: "=") else { return nil }
        self.init(
            name: text[..<mark].withoutOuterSpaces, formula: text[mark...].dropFirst().withoutOuterSpaces)
    }
}

/// Which SCL classes hide a pixel, or which numbers of the request's own mask.
public enum MaskRule: Codable, Hashable, Sendable {
    /// The default classes where a scene has SCL; NDSI never masks snow.
    case automatic
    case none
    case classes([Int])
}

/// What a task that cannot be made does to the job.
public enum ErrorRule: String, Codable, CaseIterable, Sendable { case partial, fail }

extension Substring {
    var withoutOuterSpaces: String {
        var text = drop { $0 == " " }
        while text.last == " " { text.removeLast() }
        return String(text)
    }
}
