// Every option of a request, in the order of help (HowToChange.md, An option of requests).

extension RequestOption {
    /// All of them.
    public static let all = general + scenes + area + table + rules + time + outputs

    private static let general: [Self] = [
        Self(
            "title", \.title, .text(#""maxLength": 200, "pattern": "\\S""#), Flag(.general, "title"),
            help: "Title of the mosaic."),
        Self(
            "indices", always: \.indices,
            .names(
                #""maxItems": \#(SpectralIndex.maximumCount), "#
                    + #""examples": [\#(RequestSchema.quoted(SpectralIndex.builtInNames))]"#
            ).repeated(isSigned: true) { $0.flatMap(ArgumentText.indices) },
            Flag(
                .general, "name", name: "index",
                completion: .words(SpectralIndex.builtInNames + SpectralIndex.reflectanceNames)),
            help: "Indices, separated by commas (default: ndvi): "
                + (SpectralIndex.builtInNames + [SpectralIndex.trueColour]).joined(separator: ", ")
                + ", or bands: red, nir, …, and any other that the scenes have. "
                + "Define your own as 'ndre = (nir - rededge1) / (nir + rededge1)'."),
        Self(
            "expressions", always: \.expressions, .expressions(of: "expressions"),
            Flag(.general, "name=expr", name: "expression"),
            help: """
                Custom output of bands, indices, + - * / ^, conditions and statistics over time, such as \
                'wet = mean(ndwi > 0)' or 'd = median(nbr[2023-08]) - median(nbr[2024-08])'; repeatable. \
                See 'arbutus help expressions'.
                """),
        Self(
            "lets", \.lets, .expressions(of: "lets").absent { $0.isEmpty },
            Flag(.general, "name=expr", name: "let"),
            help:
                "Name a value for other formulas without writing it; "
                + "`pixels` gives it a column. Repeatable."),
        Self(
            "models", \.models,
            .files(of: "models", like: "crop=forest.onnx", atMost: MosaicRequest.maxModels).with {
                $0.remark = "Or the bytes of the file, behind \(PlannedModel.inlinePrefix)"
            }, Flag(.general, "name=file", name: "model"),
            help: "Trained model in ONNX, which formulas call by this name: 'class = crop()'; repeatable."),
        Self(
            "rgb", \.rgb,
            .names().repeated(isSigned: true) { $0.flatMap(ArgumentText.indices) }.refusing {
                $0.count == 3
                    ? nil : "takes three bands or expressions, not \($0.count), such as nir,red,green"
            }, Flag(.general, "r,g,b"),
            help: "Three bands, indices or expressions as one picture, rgb.tif: nir,red,green."),
        Self(
            "bands", always: \.bands, .bandNumbers, Flag(.general, "name=number,…"),
            help: "Band numbers of a multi-band raster: red=1,nir=2."),
        Self(
            "product", \.product,
            .text(
                #""minLength": 1, "maxLength": \#(MosaicRequest.maxProfileBytes)"#,
                remark: "A written request has the text of the profile."),
            Flag(.general, "name|file.yaml", completion: .files(["yaml", "yml"])),
            help: """
                What the scenes are, where their names do not tell: a name from arbutus products, or a \
                profile of your own.
                """),
        Self(
            "filter", \.filter,
            .text(#""maxLength": \#(ItemFilter.maxLength)"#).with {
                $0.check = { text, _ in _ = try ItemFilter(text) }
            },
            Flag(.general, "cql2"),
            help: "Use only the items whose properties meet this CQL2 text: sat:orbit_state = 'ascending'."),
    ]

    /// Commands read these together: `datetime` may belong to named scenes, or to a search.
    private static let scenes: [Self] = [
        Self(
            "scenes", always: \.scenes,
            .json("array", limits: #""items": {"type": "string", "minLength": 1}, "uniqueItems": true"#),
            help: "Paths and addresses of scenes."),
        Self(
            "items", \.items, .names().absent { $0.isEmpty },
            help: "STAC items as JSON text, whose assets have whole addresses; they follow `scenes`."),
        Self("search", \.search, .search, help: "Finds the scenes in the area."),
        Self(
            "found", \.found,
            .json(
                "array",
                limits: #""items": {"type": "object", "required": ["id", "collection", "sensor", "bands"]}"#),
            help: "Scenes found by a search, as arbutus search writes them."),
        Self(
            "datetime", \.datetime,
            .json("string", limits: #""examples": ["2024-07", "2024-07-01/2024-07-31"]"#),
            help: "Use only the scenes of these dates."),
        Self(
            "max_cloud", \.maxCloud, .json("number", limits: #""minimum": 0, "maximum": 100"#),
            help: "Exclude scenes with a higher cloud cover (percent)."),
    ]

    private static let area: [Self] = [
        Self(
            "bbox", \.area,
            .json("array", limits: #""items": {"type": "number"}, "minItems": 4, "maxItems": 4"#),
            help: "[west, south, east, north] in degrees; west > east crosses the 180° meridian."),
        Self(
            "clip", \.clip, .shapes,
            Flag(.area, "file", completion: .files(["geojson", "json", "gpkg", "shp", "kml", "kmz", "zip"])),
            help: """
                Crop and mask the mosaic to the polygons in this file (GeoJSON, GeoPackage, Shapefile, KML, \
                CSV with WKT).
                """),
        Self(
            "crs", \.crs, .coordinateSystem, Flag(.area, "crs"),
            help: "Coordinate system: 32633, EPSG:32633 or WKT (default: that of the scenes)."),
        Self(
            "resolution", \.resolution,
            .number(of: "CRS units", #""exclusiveMinimum": 0"#).refusing {
                $0 > 0 && $0 <= 1_000_000
                    ? nil
                    : "\(RequestError.shown($0)) is out of range; give the pixel size in units of the "
                        + "coordinate system, up to 1000000"
            }.with { $0.remark = "A written request has a number." }, Flag(.area, "size"),
            help: "Pixel size in units of the coordinate system, or 10m (default: that of the finest band)."),
        Self(
            "like", \.like, .text(), Flag(.area, "file", completion: .files([])),
            help: "Take coordinate system, pixels and extent from this raster."),
    ]

    private static let table: [Self] = [
        Self(
            "fields", \.fields, .text(remark: "Or GeoJSON as text."),
            Flag(
                .table, "file",
                completion: .files([
                    "geojson", "json", "gpkg", "shp", "kml", "kmz", "gpx", "csv", "xlsx", "zip",
                ])),
            help: """
                Write a table instead of a mosaic: one row for each polygon or point of this file and each \
                date or other period (formats as for `clip`).
                """),
        Self(
            "field_id", \.fieldID, .text(), Flag(.table, "column"),
            help: """
                Column that names the fields (default: the first whose values are all different and no \
                fractions).
                """),
        Self(
            "field_layer", \.fieldLayer, .text(), Flag(.table, "name"),
            help: "Layer or sheet with the fields (default: the one with polygons; with `radius`, points)."),
        Self(
            "field_place", \.fieldPlace,
            .names().refusing {
                (1...2).contains($0.count) && !$0.contains("") ? nil : "takes one column, or two as X,Y"
            }, Flag(.table, "columns"),
            help: "Columns with the places of the fields: X,Y, or one with shapes (default: by their titles)."
        ),
        Self(
            "field_crs", \.fieldCRS, .text(), Flag(.table, "crs"),
            help: "Coordinate system of the fields, such as EPSG:32633 (default: the file's, else degrees)."),
        Self(
            "inset", \.inset,
            .number(of: "metres", #""minimum": 0, "maximum": 50000"#).refusing {
                $0 >= 0 && $0 <= 50_000 ? nil : "\($0) is not between 0 and 50000 metres"
            }, Flag(.table, "metres"),
            help: "Measure each polygon without a border of this width."),
        // A larger circle is no circle on a plane.
        Self(
            "radius", \.radius,
            .number(of: "metres", #""exclusiveMinimum": 0, "maximum": 50000"#).refusing {
                $0 > 0 && $0 <= 50_000 ? nil : "\($0) is not between 0 and 50000 metres"
            }, Flag(.table, "metres"),
            help: "Measure a circle around each field that is a point (default: the pixel under it)."),
        Self(
            "pixels", \.pixels, .present, Flag(.table),
            help: """
                Write pixels.csv: one row for each pixel of the fields, one column for each output and period.
                """),
        Self(
            "keep", \.keep,
            .names().absent { $0.isEmpty }.refusing {
                $0.contains("") || $0.count > 1000
                    ? "takes the names of up to 1000 columns, none of them empty" : nil
            }, Flag(.table, "columns"),
            help: "Copy these columns of the fields into the tables, separated by commas."),
        Self(
            "columns", \.columns,
            .names().absent { $0.isEmpty }.refusing {
                Set($0.compactMap(AreaColumn.init(word:))).count == $0.count
                    ? nil
                    : "takes each of these once at most: "
                        + AreaColumn.allCases.map(\.rawValue).joined(separator: ", ")
            }, Flag(.table, "names"),
            help: """
                Further columns: area (square metres with a value), total (sum of value times area), sum, \
                pixels, mode.
                """),
        Self(
            "by", \.by, .text(), Flag(.table, "name"),
            help: "One row with its area for each whole value of this output or layer."),
    ]

    private static let rules: [Self] = [
        Self(
            "select", always: \.select, .rules, Flag(.rules, "rule"),
            help: "Rule for overlapping scenes (default: first), or several with commas: p10,median,p90,std. "
                + "\(SelectionRule.help)."),
        Self(
            "each", \.each, .periods(joiningYears: true), Flag(.rules, "period"),
            help: "Create one mosaic for each period (UTC) that has scenes, such as ndvi_2024-07.tif. "
                + "\(PeriodRule.help)."),
        Self(
            "mask", always: \.mask, .mask, Flag(.rules, "list"),
            help: "Scene classes (SCL) to mask, auto or none (default: 0,1,3,8,9,10). "
                + "\(QualityFlags.meaning)."),
        Self(
            "mask_file", \.maskFile, .text(#""minLength": 1, "examples": ["{scene}_mask.tif"]"#),
            Flag(.rules, "file"),
            help: """
                Cloud mask to use in place of the scene classification: a file for all scenes, or a name \
                such as '{scene}_mask.tif' for one beside each. With it, `mask` lists the numbers to hide.
                """),
        Self(
            "mask_kind", \.maskKind, .choice, Flag(.rules, "kind"),
            help: "Who made `mask_file`, where neither its name nor its numbers tell."),
        Self(
            "mask_buffer", always: \.maskBuffer, .number(of: "metres", in: 0...10_000),
            Flag(.rules, "metres"),
            help: "Grow masked areas by this many metres."),
        Self(
            "offset", \.offset, .number(of: "DN", in: -65535...65535), Flag(.rules, "dn"),
            help: "Radiometric offset in digital numbers for all scenes; overrides metadata (often -1000)."),
        Self(
            "scale", \.scale,
            .number(of: "values for each stored one").refusing {
                Float($0).isNormal ? nil : "\(RequestError.shown($0)) is no factor; use one such as 0.0001"
            }, Flag(.rules, "factor"),
            help:
                "Factor of bands that declare none, such as 0.0001."
        ),
        Self(
            "nodata", \.nodata, .nodata, Flag(.rules, "list"),
            help:
                "Stored numbers that mean no data, such as -999,255, or none (default: what a band declares, "
                + "else -9999 and the extremes of its type)."),
        Self(
            "valid", \.valid,
            .range.refusing { $0.low <= $0.high ? nil : "is empty; use LO,HI with LO up to HI" },
            Flag(.rules, "lo,hi"),
            help:
                "Range of the stored numbers that are data, before any scale (default: what a band declares)."
        ),
        Self(
            "clamp", always: \.clamp, .choice, Flag(.rules, "rule"),
            help: "How to treat negative reflectance (default: zero)."),
        Self(
            "resampling", always: \.resampling, .choice, Flag(.rules, "kernel"),
            help: "Resampling for scenes on another grid (default: bilinear)."),
        Self(
            "averaging", \.averaging, .choice, Flag(.rules, "rule"),
            help: """
                How to read files for pixels at least twice as large as theirs: average all samples \
                (default), or use the coarser levels of JPEG 2000 (wavelet), also those of GeoTIFF \
                (overviews), which is faster but slightly different.
                """),
        Self(
            "on_error", always: \.onError, .choice, Flag(.rules, "rule"),
            help: "When a task fails: finish without it (partial, the default) or stop (fail)."),
    ]

    private static let time: [Self] = [
        Self(
            "months", \.months,
            .json("string", "integer", "array", limits: #""examples": ["6-8", "11-3", [1, 7]]"#)
                .typed(.signedValue) { try MonthSet($0) }, Flag(.time, "months"),
            help: """
                Use only these months of each year: 6-8, jun-aug, 1,7. 11-3 belongs to the year in which it \
                ends.
                """),
        Self(
            "where", \.condition,
            .text(#""maxLength": \#(Expression.maximumLength)"#).with { $0.form = .signedValue },
            Flag(.time, "condition"),
            help: "Hide the observations that do not meet this condition, like clouds: 'ndvi < 0.25'."),
        Self(
            "step", \.step, .periods(joiningYears: false),
            Flag(.time, "period"),
            help: """
                First make one value for each period, by `select` (here by default: median); statistics see \
                these.
                """),
        Self(
            "fill", \.fill,
            .json("string", limits: #""pattern": "^(linear|gauss):[0-9.]+$""#).typed { try FillRule($0) },
            Flag(.time, "rule:days"),
            help: """
                Bridge gaps up to so many days (linear:60), or smooth with that deviation (gauss:16); acts \
                on the steps, or else on the periods of `each`.
                """),
        Self(
            "layers", \.layers,
            .files(of: "layers", like: "cover=cover.tif", atMost: MosaicRequest.maxLayers),
            Flag(.time, "name=file", name: "layer"),
            help: "Raster without a date, such as land cover, for expressions and `where`; repeatable."),
    ]

    private static let outputs: [Self] = [
        Self(
            "colormap", \.colormap, .choice, Flag(.outputs, "name"),
            help: "Colour map of the PNG (default: what suits the output, such as rdylgn for ndvi)."),
        Self(
            "range", \.range, .range, Flag(.outputs, "lo,hi"),
            help: "Value range of the colour map (default: -1,1 for indices, else what suits the output)."),
        Self(
            "png", always: \.png, .toggle, Flag(.outputs),
            help: "Write an 8-bit picture beside the GeoTIFF (default: `png=true`)."),
        Self(
            "overlay", always: \.overlay, .toggle, Flag(.outputs),
            help: "Also write a picture in Web Mercator, for maps."),
        Self(
            "provenance", always: \.provenance, .toggle, Flag(.outputs),
            help: "Also write a raster with the source scene, date and status of each pixel."),
        Self(
            "sheets", \.sheets,
            .count(
                of: "pixels",
                #""multipleOf": \#(MosaicPlan.blockEdge), "minimum": \#(MosaicPlan.blockEdge), "#
                    + #""maximum": 65536"#
            ).refusing {
                $0 % MosaicPlan.blockEdge == 0 && (MosaicPlan.blockEdge...65_536).contains($0)
                    ? nil
                    : "\($0) is invalid; use a multiple of \(MosaicPlan.blockEdge) pixels, up to 65536, "
                        + "such as \(SheetPart.usualSide)"
            }, Flag(.outputs, "pixels"),
            help: """
                Cut the mosaic into files with so many pixels a side, such as \(SheetPart.usualSide), which \
                different nodes create and keep (submit only).
                """),
        Self("sheet", \.sheet, .json("object"), help: "Written by nodes."),
    ]
}
