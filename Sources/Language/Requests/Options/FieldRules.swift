import Basics

/// Validates the options for zonal statistics, which are computed over polygons or points called fields.
extension MosaicRequest {
    /// The maximum size of inline GeoJSON in bytes. A hundred thousand parcels take about 30 MB.
    public static let maxFieldsBytes = 48 << 20

    /// - Throws: `RequestError` if the field options are invalid, or are combined with raster options.
    func checkFields() throws {
        guard statistics == nil || makesTables && pixels != true else {
            throw RequestError(
                "`statistics` applies only to zonal statistics; "
                    + (pixels == true
                        ? "leave out `pixels`" : "add `fields=FILE`, or composite dates with `select`"))
        }
        guard let fields else {
            guard fieldID == nil else {
                throw RequestError(
                    "`field_id` names a column of the fields, but the job has no fields; add `fields=FILE`")
            }
            for (isWanted, name) in [
                (radius != nil, "radius"), (pixels == true, "pixels"), (keep != nil, "keep"),
                (inset != nil, "inset"), (fieldLayer != nil, "field_layer"),
                (fieldPlace != nil, "field_place"), (fieldCRS != nil, "field_crs"),
            ] where isWanted {
                throw RequestError(
                    "`\(name)` applies only to zonal statistics of fields, but the job has no fields; add "
                        + "`fields=FILE`"
                )
            }
            if makesTables { try refuseRasters() }
            return
        }
        if let fieldsPath { try checkAddress(fieldsPath, called: "file of fields") }
        guard fields.utf8.count <= Self.maxFieldsBytes else {
            throw RequestError(
                "the fields take \(fields.utf8.count >> 20) MiB, but the limit for a request is "
                    + "\(Self.maxFieldsBytes >> 20) MiB; simplify them, or split them into several jobs")
        }
        guard fieldID != "" else {
            throw RequestError("`field_id` is empty; name a column, or leave it out")
        }
        try refuseRasters()
    }

    private func refuseRasters() throws {
        guard !indices.contains(OutputLayer.trueColour) || function != nil else {
            throw RequestError(
                "zonal statistics need single-band values, but truecolor is a colour image; use the bands "
                    + "red, green and blue"
            )
        }
        for (isWanted, name) in [(overlay, "overlay"), (provenance, "provenance"), (rgb != nil, "rgb")]
        where isWanted {
            throw RequestError(
                "`\(name)` applies only to raster outputs, but a job with `\(tableKey)` makes tables; leave "
                    + "out one of them"
            )
        }
    }

    /// The request for display, without inline fields, items and models. The plan has them, and an item may
    /// contain signed URLs.
    public var withoutFieldText: MosaicRequest {
        var short = self
        if let fields, fieldsPath == nil { short.fields = "GeoJSON of \(fields.utf8.count) bytes" }
        short.items = items?.map { $0.hasPrefix("{") ? "STAC item of \($0.utf8.count) bytes" : $0 }
        short.models = models?.mapValues {
            PlannedModel.isAddress($0) ? $0 : "ONNX of \($0.utf8.count / 4 * 3) bytes"
        }
        return short
    }
}

extension OutputLayer {
    /// Returns a copy with another name.
    public func renamed(_ name: String, title: String? = nil) -> OutputLayer {
        var layer = self
        layer.name = name
        layer.title = title ?? name
        return layer
    }
}
