public import ArgumentParser
public import Mosaic

extension SelectionRule: ExpressibleByArgument {
    /// For help and for whoever wrote something else.
    public static var allValueStrings: [String] { words }
}
extension PeriodRule: ExpressibleByArgument {}
extension ClampRule: ExpressibleByArgument {}
extension AveragingRule: ExpressibleByArgument {}
extension MaskKind: ExpressibleByArgument {}
extension Resampling: ExpressibleByArgument {}
extension Colormap: ExpressibleByArgument {}
extension ErrorRule: ExpressibleByArgument {}

extension ExpressibleByArgument where Self: RawRepresentable<String> {
    /// One of the words in any case.
    public init?(argument: String) { self.init(word: argument) }
}

/// REQUEST on the command line: flags, a request file, or both; a flag replaces the file's value.
struct RequestOptions: ParsableArguments {
    @Argument(
        help: "Scenes: SAFE folders or zips, folders of band files, or rasters (same as --scene).",
        completion: .file())
    var scenes: [String] = []

    @Option(
        name: .customLong("scene"), parsing: .upToNextOption,
        help: ArgumentHelp(
            "Scene; repeatable. Added in this order after scenes without an option.", valueName: "path"),
        completion: .file())
    var moreScenes: [String] = []

    @Option(
        name: .customLong("request"),
        help: ArgumentHelp("Read the request from a JSON or YAML file; - reads stdin.", valueName: "file"),
        completion: .file())
    var requestFile: String?

    @Flag(help: "Print the request as JSON and exit.")
    var printRequest = false

    @Flag(help: "Print the JSON Schema of requests and exit.")
    var printRequestSchema = false

    @Option(help: ArgumentHelp("Title of the mosaic."))
    var title: String?

    @Option(
        name: .customLong("index"), parsing: .unconditionalSingleValue,
        help: ArgumentHelp(
            "Indices, separated by commas (default: ndvi): "
                + (SpectralIndex.builtInNames + [SpectralIndex.trueColour]).joined(separator: ", ")
                + ", or bands: red, nir, …, and any other that the scenes have.",
            valueName: "name"),
        completion: .list(SpectralIndex.builtInNames + SpectralIndex.reflectanceNames))
    var indices: [String] = []

    @Option(
        name: .customLong("expression"), parsing: .unconditionalSingleValue,
        help: ArgumentHelp(
            "Custom output of bands, indices, + - * / ^, conditions and statistics over time, such as "
                + "'wet = mean(ndwi > 0)' or 'd = median(nbr[2024-06]) - median(nbr[2024-09])'; repeatable.",
            valueName: "name=expr"))
    var expressions: [String] = []

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("Band numbers of a multi-band raster: red=1,nir=2.", valueName: "name=number,…"))
    var bands: String?

    @Option(
        help: ArgumentHelp(
            "What the scenes are, where their names do not tell: a name from arbutus products, or a "
                + "profile of your own.",
            valueName: "name|file.yaml"),
        completion: .file(extensions: ["yaml", "yml"]))
    var product: String?

    @OptionGroup(title: "Search")
    var search: SearchOptions

    @OptionGroup(title: "Area")
    var area: AreaOptions

    @OptionGroup(title: "Table")
    var table: FieldOptions

    @OptionGroup(title: "Rules")
    var rules: RuleOptions

    @OptionGroup(title: "Time")
    var time: TimeOptions

    @OptionGroup(title: "Outputs")
    var outputs: OutputOptions
}

/// A rectangle on the map.
struct BoxOptions: ParsableArguments {
    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("Area in degrees; west > east crosses the 180° meridian.", valueName: "w,s,e,n"))
    var bbox: String?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("Area given by two opposite corners, in any order.", valueName: "lat lon lat lon"))
    var corners: String?

    /// The area asked for, if any.
    func area() throws -> Area? {
        switch (bbox, corners) {
        case (nil, nil): return nil
        case (let bbox?, nil):
            let edges = try ArgumentText.numbers(bbox, option: "--bbox", form: "W,S,E,N")
            return Area(west: edges[0], south: edges[1], east: edges[2], north: edges[3])
        case (nil, let corners?):
            let numbers = try ArgumentText.numbers(corners, option: "--corners", form: "LAT,LON,LAT,LON")
            return Area(
                cornerLatitude: numbers[0], longitude: numbers[1], otherLatitude: numbers[2],
                otherLongitude: numbers[3])
        case (_?, _?):
            throw RequestError("--bbox and --corners both set the area; use one of them")
        }
    }
}

struct AreaOptions: ParsableArguments {
    @OptionGroup
    var box: BoxOptions

    @Option(
        help: ArgumentHelp(
            "Crop and mask the mosaic to the polygons in this file (GeoJSON, GeoPackage, "
                + "Shapefile, KML, CSV with WKT).",
            valueName: "file"),
        completion: .file(extensions: ["geojson", "json", "gpkg", "shp", "kml", "kmz", "zip"]))
    var clip: String?

    @Option(
        help: ArgumentHelp(
            "Coordinate system: 32633, EPSG:32633 or WKT (default: that of the scenes).", valueName: "crs"))
    var crs: String?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "Pixel size in units of the coordinate system, or 10m (default: that of the finest band).",
            valueName: "size"))
    var resolution: String?

    @Option(
        help: ArgumentHelp("Take coordinate system, pixels and extent from this raster.", valueName: "file"),
        completion: .file())
    var like: String?
}

struct RuleOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Rule for overlapping scenes (default: first), or several with commas: p10,median,p90,std. "
                + "\(SelectionRule.help).",
            valueName: "rule"))
    var select: SelectionRule?

    @Option(
        help: ArgumentHelp(
            "Create one mosaic for each period (UTC) that has scenes, such as ndvi_2024-07.tif. "
                + "\(PeriodRule.help).",
            valueName: "period"))
    var each: PeriodRule?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "Scene classes (SCL) to mask, auto or none (default: 0,1,3,8,9,10). \(QualityFlags.meaning).",
            valueName: "list"))
    var mask: String?

    @Option(
        help: ArgumentHelp(
            "Cloud mask to use in place of the scene classification: a file for all scenes, or a name "
                + "such as '{scene}_mask.tif' for one beside each. With it, --mask lists the numbers to "
                + "hide.",
            valueName: "file"))
    var maskFile: String?

    @Option(
        help: ArgumentHelp(
            "Who made --mask-file, where neither its name nor its numbers tell.", valueName: "kind"))
    var maskKind: MaskKind?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("Grow masked areas by this many metres.", valueName: "metres"))
    var maskBuffer: String?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "Radiometric offset in digital numbers for all scenes; overrides metadata (often -1000).",
            valueName: "dn")
    )
    var offset: String?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("Factor of bands that declare none, such as 0.0001.", valueName: "factor"))
    var scale: String?

    @Option(help: ArgumentHelp("How to treat negative reflectance (default: zero).", valueName: "rule"))
    var clamp: ClampRule?

    @Option(
        help: ArgumentHelp("Resampling for scenes on another grid (default: bilinear).", valueName: "kernel"))
    var resampling: Resampling?

    @Option(
        help: ArgumentHelp(
            "How to read files for pixels at least twice as large as theirs: average all samples "
                + "(default), or use the coarser levels of JPEG 2000 (wavelet), also those of GeoTIFF "
                + "(overviews), which is faster but slightly different.",
            valueName: "rule"))
    var averaging: AveragingRule?

    @Option(
        help: ArgumentHelp(
            "When a task fails: finish without it (partial, the default) or stop (fail).", valueName: "rule"))
    var onError: ErrorRule?
}

struct OutputOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Colour map of the PNG (default: what suits the output, such as rdylgn for ndvi).",
            valueName: "name"))
    var colormap: Colormap?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "Value range of the colour map (default: -1,1 for indices, else what suits the output).",
            valueName: "lo,hi"))
    var range: String?

    @Flag(inversion: .prefixedNo, help: "Write an 8-bit picture beside the GeoTIFF (default: --png).")
    var png: Bool?

    @Flag(inversion: .prefixedNo, help: "Also write a picture in Web Mercator, for maps.")
    var overlay: Bool?

    @Flag(
        inversion: .prefixedNo,
        help: "Also write a raster with the source scene, date and status of each pixel.")
    var provenance: Bool?

    @Option(
        help: ArgumentHelp(
            "Cut the mosaic into files with so many pixels a side, such as \(SheetPart.usualSide), which "
                + "different nodes create and keep (submit only).",
            valueName: "pixels"))
    var sheets: Int?
}

extension RequestOptions {
    /// The request that the flags and the request file make together; not yet validated.
    ///
    /// - Throws: `RequestError` for values that cannot be understood and for a file that cannot be read.
    func request() throws -> MosaicRequest {
        var request = try requestFile.map(RequestFile.read) ?? MosaicRequest()
        request.title = title ?? request.title
        if !indices.isEmpty { request.indices = indices.flatMap(ArgumentText.list) }
        if !expressions.isEmpty { request.expressions = try expressions.map(ArgumentText.expression) }
        if !(scenes + moreScenes).isEmpty { request.scenes = scenes + moreScenes }
        if let bands { request.bands = try ArgumentText.bands(bands) }
        request.product = try (product ?? request.product).map(ProfileFile.product)
        request.area = try area.box.area() ?? request.area
        request.clip = area.clip ?? request.clip
        request.crs = area.crs.map(PixelSize.system) ?? request.crs
        if let size = area.resolution {
            request.resolution = try PixelSize.units(size, in: request.crs)
        }
        request.like = area.like ?? request.like
        table.apply(to: &request)
        try time.apply(to: &request)
        try search.apply(to: &request)
        try rules.apply(to: &request)
        try outputs.apply(to: &request)
        return request
    }
}

extension RuleOptions {
    func apply(to request: inout MosaicRequest) throws {
        request.select = select ?? request.select
        request.each = each ?? request.each
        if let mask { request.mask = try MaskRule(mask) }
        request.maskFile = maskFile ?? request.maskFile
        request.maskKind = maskKind ?? request.maskKind
        if let maskBuffer {
            request.maskBuffer = try ArgumentText.number(maskBuffer, option: "--mask-buffer", unit: "metres")
        }
        if let offset { request.offset = try ArgumentText.number(offset, option: "--offset", unit: "DN") }
        if let scale {
            request.scale = try ArgumentText.number(
                scale, option: "--scale", unit: "values for each stored one")
        }
        request.clamp = clamp ?? request.clamp
        request.resampling = resampling ?? request.resampling
        request.averaging = averaging ?? request.averaging
        request.onError = onError ?? request.onError
    }
}

extension OutputOptions {
    func apply(to request: inout MosaicRequest) throws {
        request.colormap = colormap ?? request.colormap
        if let range {
            let ends = try ArgumentText.numbers(range, option: "--range", form: "LO,HI")
            request.range = ValueRange(low: ends[0], high: ends[1])
        }
        request.png = png ?? request.png
        request.overlay = overlay ?? request.overlay
        request.provenance = provenance ?? request.provenance
        request.sheets = sheets ?? request.sheets
    }
}

extension RequestOptions {
    /// The request, checked.
    func validated() throws -> MosaicRequest {
        let request = try request()
        try request.validateNew()
        return request
    }

    /// Does what `--print-request` and `--print-request-schema` ask for.
    ///
    /// - Returns: whether there was such a wish, so that nothing is left to do.
    func printsOnly() throws -> Bool {
        if printRequestSchema {
            try Terminal.print(RequestSchema.text)
            return true
        }
        guard printRequest else { return false }
        let request = try request()
        // A request without scenes is a template; everything else of it must still be right.
        var complete = request
        if complete.scenes.isEmpty { complete.scenes = ["SCENE"] }
        try complete.validateNew()
        try Terminal.print(try JSONText.of(request))
        return true
    }
}
