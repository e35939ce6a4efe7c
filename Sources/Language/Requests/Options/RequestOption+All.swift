import Basics

// Declares every option of a request (HowToChange.md, An option of requests).

extension RequestOption {
    /// All options, in the order in which help lists them.
    public static let all = general + scenes + area + table + rules + time + function + outputs

    private static let general: [Self] = [
        Self(
            "title", \.title, .text(#""maxLength": 200, "pattern": "\\S""#), Flag(.general, "title"),
            help: "Title of the mosaic."),
        Self(
            "indices", always: \.indices,
            .names(
                #""maxItems": \#(OutputLayer.maximumCount), "#
                    + #""examples": [\#(RequestSchema.quoted(OutputLayer.builtInNames))]"#
            ).repeated(isSigned: true) { $0.flatMap(ArgumentText.indices) }.decodingText(),
            Flag(
                .general, "name", name: "index",
                completion: .words(OutputLayer.builtInNames + OutputLayer.reflectanceNames)),
            help: "Indices to compute, separated by commas (default: ndvi): "
                + (OutputLayer.builtInNames + [OutputLayer.trueColour]).joined(separator: ", ")
                + ", or any band of the scenes, such as red or nir. Define a custom index as 'ndre = (nir - "
                + "rededge1) / (nir + rededge1)'."
        ),
        Self(
            "expressions", always: \.expressions, .expressions(of: "expressions"),
            Flag(.general, "name=expr", name: "expression"),
            help: """
                Compute a custom output from bands, indices, + - * / ^, conditions and statistics over \
                time, such as 'wet = mean(ndwi > 0)' or 'd = median(nbr[2023-08]) - median(nbr[2024-08])'; \
                repeatable. See 'arbutus help expressions'.
                """),
        Self(
            "lets", \.lets, .expressions(of: "lets").absent { $0.isEmpty },
            Flag(.general, "name=expr", name: "let"),
            help:
                "Define a variable for use in other formulas; repeatable. The variable is not written as "
                + "an output, except as a table column with `pixels`."
        ),
        Self(
            "models", \.models,
            .files(of: "models", like: "crop=forest.onnx", atMost: MosaicRequest.maxModels).with {
                $0.remark =
                    """
                    The value can also be the contents of the file, prefixed with \
                    \(PlannedModel.inlinePrefix)
                    """
            }, Flag(.general, "name=file", name: "model"),
            help:
                "Load a trained ONNX model; repeatable. Formulas call the model by this name, as in 'class = "
                + "crop()'."
        ),
        Self(
            "rgb", \.rgb,
            .names().repeated(isSigned: true) { $0.flatMap(ArgumentText.indices) }.decodingText().validating {
                $0.count == 3
                    ? nil : "takes three bands or expressions, not \($0.count), such as nir,red,green"
            }, Flag(.general, "r,g,b"),
            help:
                "Combine three bands, indices or expressions into the colour image rgb.tif, such as "
                + "nir,red,green."
        ),
        Self(
            "bands", always: \.bands, .bandNumbers, Flag(.general, "name=number,…"),
            help: "Assign names to the band numbers of a multi-band raster, such as red=1,nir=2."),
        Self(
            "product", \.product,
            .text(
                #""minLength": 1, "maxLength": \#(MosaicRequest.maxProfileBytes)"#,
                remark: "In a JSON or YAML request, give the text of the profile instead of its path."),
            Flag(.general, "name|file.yaml", completion: .files(["yaml", "yml"])),
            help: """
                Product type of the scenes, if it cannot be recognised from their names: a name from \
                arbutus products, or a custom profile.
                """),
        Self(
            "filter", \.filter,
            .text(#""maxLength": \#(ItemFilter.maxLength)"#).with {
                $0.check = { text, _ in _ = try ItemFilter(text) }
            },
            Flag(.general, "cql2"),
            help:
                "Use only the STAC items whose properties match this CQL2 filter, such as sat:orbit_state = "
                + "'ascending'."
        ),
    ]

    /// Commands read these together: `datetime` may belong to named scenes, or to a search.
    private static let scenes: [Self] = [
        Self(
            "scenes", always: \.scenes,
            .json("array", limits: #""items": {"type": "string", "minLength": 1}, "uniqueItems": true"#),
            help: "Paths and URLs of scenes."),
        Self(
            "items", \.items, .names().absent { $0.isEmpty },
            help:
                "STAC items as JSON text, with absolute URLs in their assets. They are added after "
                + "`scenes`."),
        Self("search", \.search, .search, help: "Search for scenes in the area."),
        Self(
            "found", \.found,
            .json(
                "array",
                limits: #""items": {"type": "object", "required": ["id", "collection", "sensor", "bands"]}"#),
            help: "Scenes found by a search, in the output format of 'arbutus search'."),
        Self(
            "datetime", \.datetime,
            .json("string", limits: #""examples": ["2024-07", "2024-07-01/2024-07-31"]"#),
            help: "Use only the scenes of these dates. P30D/now means the last 30 days."),
        Self(
            "max_cloud", \.maxCloud, .json("number", limits: #""minimum": 0, "maximum": 100"#),
            help: "Exclude scenes whose cloud cover is above this percentage."),
    ]

    private static let area: [Self] = [
        Self(
            "bbox", \.area,
            .json("array", limits: #""items": {"type": "number"}, "minItems": 4, "maxItems": 4"#),
            help:
                "Bounding box [west, south, east, north] in degrees. If west > east, the box crosses the "
                + "180° meridian."
        ),
        Self(
            "clip", \.clip, .shapes,
            Flag(.area, "file", completion: .files(["geojson", "json", "gpkg", "shp", "kml", "kmz", "zip"])),
            help: """
                Crop and mask the mosaic to the polygons in this file (GeoJSON, GeoPackage, Shapefile, KML, \
                CSV with WKT).
                """),
        Self(
            "crs", \.crs, .coordinateSystem, Flag(.area, "crs"),
            help: "CRS of the output, such as 32633, EPSG:32633 or WKT (default: the CRS of the scenes)."),
        Self(
            "resolution", \.resolution,
            .number(of: "CRS units", #""exclusiveMinimum": 0"#).validating {
                $0 > 0 && $0 <= 1_000_000
                    ? nil
                    : "\(RequestError.formatted($0)) is out of range; give the pixel size in CRS units, up "
                        + "to 1000000"
            }.with { $0.remark = "In a JSON or YAML request, the value must be a number." },
            Flag(.area, "size"),
            help:
                "Pixel size in CRS units. A projected CRS also takes metres, such as 10m (default: the "
                + "resolution of the finest band)."
        ),
        Self(
            "like", \.like, .text(), Flag(.area, "file", completion: .files([])),
            help: "Use the CRS, pixel grid and extent of this raster."),
    ]

    private static let table: [Self] = [
        Self(
            "fields", \.fields, .text(remark: "The value can also be GeoJSON as a string."),
            Flag(
                .table, "file",
                completion: .files([
                    "geojson", "json", "gpkg", "shp", "kml", "kmz", "gpx", "csv", "xlsx", "zip",
                ])),
            help: """
                Write zonal statistics instead of a mosaic: a table with one row for each polygon or point \
                (field) in this file and each date or period. Accepts the same formats as `clip`.
                """),
        Self(
            "field_id", \.fieldID, .text(), Flag(.table, "column"),
            help: """
                Column that identifies the fields (default: the first column whose values are unique and \
                not fractional).
                """),
        Self(
            "field_layer", \.fieldLayer, .text(), Flag(.table, "name"),
            help:
                "Layer or worksheet that contains the fields (default: the one with polygons, or with points "
                + "if `radius` is set)."
        ),
        Self(
            "field_place", \.fieldPlace,
            .names().decodingText().validating {
                (1...2).contains($0.count) && !$0.contains("") ? nil : "takes one column, or two as X,Y"
            }, Flag(.table, "columns"),
            help:
                "Coordinate columns (X,Y) or a geometry column of the fields (default: detected from the "
                + "column names)."
        ),
        Self(
            "field_crs", \.fieldCRS, .text(), Flag(.table, "crs"),
            help:
                "CRS of the fields, such as EPSG:32633 (default: the file's CRS, or else longitude and "
                + "latitude)."
        ),
        Self(
            "inset", \.inset,
            .number(of: "metres", #""minimum": 0, "maximum": 50000"#).validating {
                $0 >= 0 && $0 <= 50_000 ? nil : "\($0) is not between 0 and 50000 metres"
            }, Flag(.table, "metres"),
            help: "Shrink each polygon by this many metres before computing its statistics."),
        // The radius is limited because projection distorts larger circles.
        Self(
            "radius", \.radius,
            .number(of: "metres", #""exclusiveMinimum": 0, "maximum": 50000"#).validating {
                $0 > 0 && $0 <= 50_000 ? nil : "\($0) is not between 0 and 50000 metres"
            }, Flag(.table, "metres"),
            help:
                "Buffer each point to a circle with this radius in metres (default: use the pixel under "
                + "the point)."
        ),
        Self(
            "pixels", \.pixels, .present, Flag(.table),
            help: """
                Write pixels.csv: one row for each pixel of the fields, one column for each output and period.
                """),
        Self(
            "keep", \.keep,
            .names().decodingText().absent { $0.isEmpty }.validating {
                $0.contains("") || $0.count > 1000
                    ? "takes the names of up to 1000 columns, none of them empty" : nil
            }, Flag(.table, "columns"),
            help: "Copy these columns of the fields into the tables, separated by commas."),
        Self(
            "statistics", \.statistics,
            .keywords.with { type in
                type.check = { words, option in
                    guard let word = words.first(where: { FieldStatistic(rawValue: $0) == nil }) else {
                        return
                    }
                    let columns = words.filter { AreaColumn(rawValue: $0) != nil }.joined(separator: ",")
                    guard columns.isEmpty else {
                        throw RequestError(
                            "\(option) does not take \(columns); give `columns=\(columns)` instead")
                    }
                    throw RequestError(
                        unknown: word, for: option, among: FieldStatistic.allCases.map(\.rawValue))
                }
            }, Flag(.table, "names"),
            help: """
                Compute only these of the columns mean, std, min, max, p10, p25, p50, p75 and p90 (default: \
                all). Tables without percentiles are faster.
                """),
        Self(
            "columns", \.columns,
            .keywords.validating { words in
                if let word = words.first(where: { FieldStatistic(rawValue: $0) != nil || $0 == "median" }) {
                    return "does not take \(word), which tables have by default; leave it out"
                }
                let known = AreaColumn.allCases.map(\.rawValue)
                let near = words.filter { AreaColumn(word: $0) == nil }.flatMap {
                    ["count": ["pixels"], "majority": ["mode"]][$0] ?? NameSuggestions.of($0, among: known)
                }
                return Set(words.compactMap(AreaColumn.init(word:))).count == words.count
                    ? nil
                    : "takes each of these at most once: " + known.joined(separator: ", ")
                        + (near.first.map { "; did you mean \($0)?" } ?? "")
            }, Flag(.table, "names"),
            help: """
                Additional columns: area (square metres of valid pixels), total (sum of value times area), \
                sum, pixels, mode.
                """),
        Self(
            "by", \.by, .text(), Flag(.table, "name"),
            help:
                "Group the pixels by the integer values of this output or layer, and write one row per "
                + "class, with its area."
        ),
    ]

    private static let rules: [Self] = [
        Self(
            "select", always: \.select, .rules, Flag(.rules, "rule"),
            help:
                "Compositing method for overlapping scenes (default: first), or several separated by commas, "
                + "such as p10,median,p90,std. \(SelectionRule.help)."
        ),
        Self(
            "each", \.each, .periods(joiningYears: true), Flag(.rules, "period"),
            help: "Create one mosaic for each period (UTC) that has scenes, such as ndvi_2024-07.tif. "
                + "\(PeriodRule.help)."),
        Self(
            "mask", always: \.mask, .mask, Flag(.rules, "list"),
            help:
                "Scene classes (SCL) to mask, or auto, or none (default: 0,1,3,8,9,10). "
                + "\(QualityFlags.meaning)."
        ),
        Self(
            "mask_file", \.maskFile, .text(#""minLength": 1, "examples": ["{scene}_mask.tif"]"#),
            Flag(.rules, "file"),
            help: """
                Cloud mask to use instead of the scene classification: one file for all scenes, or a \
                pattern such as '{scene}_mask.tif' for a file next to each scene. With this option, `mask` \
                lists the values to mask.
                """),
        Self(
            "mask_kind", \.maskKind, .choice, Flag(.rules, "kind"),
            help:
                "Tool or product that created `mask_file`, if it cannot be recognised from the file's name "
                + "or values."
        ),
        Self(
            "mask_buffer", always: \.maskBuffer, .number(of: "metres", in: 0...10_000),
            Flag(.rules, "metres"),
            help: "Grow masked areas by this many metres."),
        Self(
            "offset", \.offset, .number(of: "DN", in: -65535...65535), Flag(.rules, "dn"),
            help: "Radiometric offset in digital numbers for all scenes; overrides metadata (often -1000)."),
        Self(
            "scale", \.scale,
            .number(of: "physical units per stored unit").validating {
                Float($0).isNormal
                    ? nil
                    : "\(RequestError.formatted($0)) is not a valid scale factor; use a value such as 0.0001"
            }, Flag(.rules, "factor"),
            help:
                "Scale factor for bands that declare none, such as 0.0001."
        ),
        Self(
            "nodata", \.nodata, .nodata, Flag(.rules, "list"),
            help:
                "Stored values to treat as nodata, such as -999,255, or none (default: the band's declared "
                + "nodata value, or else -9999 and the extremes of its data type)."
        ),
        Self(
            "valid", \.valid,
            .range.validating { $0.low <= $0.high ? nil : "is empty; use LO,HI with LO not above HI" },
            Flag(.rules, "lo,hi"),
            help:
                "Range of valid stored values, before scaling (default: the range that the band declares)."
        ),
        Self(
            "clamp", always: \.clamp, .choice, Flag(.rules, "rule"),
            help: "How to treat negative reflectance (default: zero)."),
        Self(
            "resampling", always: \.resampling, .methods,
            Flag(.rules, "method", completion: .words(Resampling.allCases.map(\.rawValue))),
            help: """
                Resampling method for rasters on a different pixel grid: nearest, bilinear, cubic, mode for \
                classes, or sum for counts (default: bilinear). NAME=METHOD applies to one band or layer, as \
                in cubic,people=sum.
                """),
        Self(
            "averaging", \.averaging, .choice, Flag(.rules, "rule"),
            help: """
                How to downsample when output pixels are at least twice as large as input pixels. samples \
                (default) averages all input pixels. wavelet reads the reduced resolutions of JPEG 2000 \
                files, and overviews also reads GeoTIFF overviews; both are faster but give slightly \
                different values.
                """),
        Self(
            "on_error", always: \.onError, .choice, Flag(.rules, "rule"),
            help: "When a task fails: finish without it (partial, the default) or stop (fail)."),
    ]

    private static let time: [Self] = [
        Self(
            "months", \.months,
            .json("string", "integer", "array", limits: #""examples": ["6-8", "11-3", [1, 7]]"#)
                .parsing(.signedValue) { try MonthSet($0) }, Flag(.time, "months"),
            help: """
                Use only these months of each year, such as 6-8, jun-aug or 1,7. A range across New Year, \
                such as 11-3, belongs to the year in which it ends.
                """),
        Self(
            "where", \.condition,
            .text(#""maxLength": \#(Expression.maximumLength)"#).with { $0.form = .signedValue },
            Flag(.time, "condition"),
            help:
                "Keep only the observations that meet this condition, such as 'ndvi < 0.25'. The others are "
                + "masked like clouds."
        ),
        Self(
            "step", \.step, .periods(joiningYears: false),
            Flag(.time, "period"),
            help: """
                Resample the time series to one value per period before computing statistics. `select` sets \
                the compositing method (default here: median).
                """),
        Self(
            "fill", \.fill,
            .json("string", limits: #""pattern": "^(linear|gauss):[0-9.]+$""#).parsing { try FillRule($0) }
                .decodingText(pairedBy: ":"),
            Flag(.time, "rule:days"),
            help: """
                Interpolate gaps of up to DAYS days (linear:60), or smooth with a Gaussian whose standard \
                deviation is DAYS days (gauss:16). Applies to the periods of `step`, or else to those of \
                `each`.
                """),
        Self(
            "layers", \.layers,
            .files(of: "layers", like: "cover=cover.tif", atMost: MosaicRequest.maxLayers),
            Flag(.time, "name=file", name: "layer"),
            help: "Add a static raster, such as land cover, for use in expressions and `where`; repeatable."),
    ]

    private static let outputs: [Self] = [
        Self(
            "type", \.type,
            .json("string", limits: #""pattern": "^(float32|(int16|uint16|uint8)(:[0-9.eE+-]+)?)$""#).parsing
            { try OutputType($0) }.decodingText(pairedBy: ":"),
            Flag(.outputs, "type", completion: .words(OutputType.words)),
            help: """
                Store rasters as int16, uint16 or uint8 (default: float32). Indices get the scale 0.0001 and \
                classes none; for other outputs, add a scale, as in int16:0.01.
                """),
        Self(
            "colormap", \.colormap, .choice, Flag(.outputs, "name"),
            help: "Colour map of the PNG (default: depends on the output, such as rdylgn for ndvi)."),
        Self(
            "range", \.range, .range, Flag(.outputs, "lo,hi"),
            help:
                "Value range of the colour map (default: -1,1 for indices, otherwise depends on the "
                + "output)."),
        Self(
            "png", always: \.png, .toggle, Flag(.outputs),
            help: "Write an 8-bit image next to the GeoTIFF (default: `png=true`)."),
        Self(
            "overlay", always: \.overlay, .toggle, Flag(.outputs),
            help: "Also write an image in Web Mercator, for web maps."),
        Self(
            "provenance", always: \.provenance, .toggle, Flag(.outputs),
            help: "Also write a raster with the source scene, date and status of each pixel."),
        Self(
            "sheets", \.sheets,
            .count(
                of: "pixels",
                #""multipleOf": \#(Grid.blockEdge), "minimum": \#(Grid.blockEdge), "#
                    + #""maximum": 65536"#
            ).validating {
                $0 % Grid.blockEdge == 0 && (Grid.blockEdge...65_536).contains($0)
                    ? nil
                    : "\($0) is invalid; use a multiple of \(Grid.blockEdge) pixels, up to 65536, "
                        + "such as \(SheetPart.defaultSide)"
            }, Flag(.outputs, "pixels"),
            help: """
                Split the mosaic into square files (sheets) with this many pixels per side, such as \
                \(SheetPart.defaultSide). Different nodes create and store the sheets (submit only).
                """),
        Self(
            "sheet", \.sheet, .json("object"), help: "Set by nodes: the sheet of a split mosaic to compute."),
    ]
}
