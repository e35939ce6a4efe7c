import ArgumentParser
import Mosaic

/// A table of fields in place of a mosaic.
struct FieldOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Write a table instead of a mosaic: one row for each polygon or point of this file and each "
                + "date or other period (formats as for --clip).", valueName: "file"),
        completion: .file(extensions: [
            "geojson", "json", "gpkg", "shp", "kml", "kmz", "gpx", "csv", "xlsx", "zip",
        ]))
    var fields: String?

    @Option(
        name: .customLong("field-id"),
        help: ArgumentHelp(
            "Column that names the fields (default: the first whose values are all different and no "
                + "fractions).",
            valueName: "column"))
    var fieldID: String?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "Measure a circle around each field that is a point (default: the pixel under it).",
            valueName: "metres"))
    var radius: Double?

    @Flag(
        help: "Write pixels.csv: one row for each pixel of the fields, one column for each output and period."
    )
    var pixels = false

    @Option(
        help: ArgumentHelp(
            "Copy these columns of the fields into the tables, separated by commas.", valueName: "columns"))
    var keep: [String] = []

    func apply(to request: inout MosaicRequest) {
        request.fields = fields ?? request.fields
        request.fieldID = fieldID ?? request.fieldID
        request.radius = radius ?? request.radius
        if pixels { request.pixels = true }
        if !keep.isEmpty { request.keep = keep.flatMap(ArgumentText.list) }
    }
}
