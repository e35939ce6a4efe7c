extension MosaicRequest {
    /// Bytes of fields that are written in the request, at most: a hundred thousand parcels take some 30 MB.
    public static let largestFields = 48 << 20

    /// - Throws: `RequestError` when the request's fields cannot be, or it wants a table and a raster.
    func checkFields() throws {
        guard let fields else {
            guard fieldID == nil else {
                throw RequestError(
                    "`field_id` names a column of fields, but there are none; add `fields=FILE`")
            }
            for (isWanted, name) in [
                (radius != nil, "radius"), (pixels == true, "pixels"), (keep != nil, "keep"),
                (inset != nil, "inset"), (fieldLayer != nil, "field_layer"),
                (fieldPlace != nil, "field_place"), (fieldCRS != nil, "field_crs"),
            ] where isWanted {
                throw RequestError(
                    "`\(name)` belongs to a table of fields, but there are none; add `fields=FILE`")
            }
            if makesTables { try refuseRasters() }
            return
        }
        if let fieldsPath { try checkAddress(fieldsPath, called: "file of fields") }
        guard fields.utf8.count <= Self.largestFields else {
            throw RequestError(
                "the fields have \(fields.utf8.count >> 20) MiB, and a request can carry at most "
                    + "\(Self.largestFields >> 20); simplify them, or split them into several jobs")
        }
        guard fieldID != "" else {
            throw RequestError("`field_id` is empty; name a column, or leave it out")
        }
        try refuseRasters()
    }

    private func refuseRasters() throws {
        guard !indices.contains(SpectralIndex.trueColour) else {
            throw RequestError(
                "a table has one number for each field, and truecolor is a picture; name the bands "
                    + "red, green and blue")
        }
        for (isWanted, name) in [(overlay, "overlay"), (provenance, "provenance"), (rgb != nil, "rgb")]
        where isWanted {
            throw RequestError(
                "`\(name)` belongs to a raster, and a job with `\(tableKey)` makes tables; "
                    + "leave out one of them")
        }
    }

    /// The request without the text of its fields, items and models, for where people read it: a plan has
    /// them, and an item may hold signatures.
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

extension MosaicPlan {
    /// Days from the first to the last of a table's row, as ISO 8601 writes them; empty where no scene has a
    /// date.
    public func days(ofMosaic number: Int) -> (from: String, to: String) {
        let acquired = days(ofScenes: ownScenes(ofMosaic: number))
        guard let name = periods?[number].name else { return acquired }
        let ends = name.split(separator: "_").map { String($0) }
        if ends.count == 2 { return (ends[0], ends[1]) }
        let parts = name.split(separator: "-").compactMap { Int($0) }
        switch (parts.count, name.utf8.count) {
        case (1, 4) where rules.time?.months == nil: return ("\(name)-01-01", "\(name)-12-31")
        case (2, 7):
            return ("\(name)-01", "\(name)-\(CivilDate.lastDay(of: parts[1], parts[0]))")
        case (3, 10): return (name, name)
        default: return acquired
        }
    }

    /// The first and the last day of some scenes; empty where none has a date.
    public func days(ofScenes numbers: [Int]) -> (from: String, to: String) {
        let times = numbers.compactMap { scenes[$0].acquired }
        func day(_ time: Double?) -> String {
            time.flatMap(CivilDate.init(secondsSince1970:))?.text(.date) ?? ""
        }
        return (day(times.min()), day(times.max()))
    }

    /// The scenes of a mosaic's period, without those of others that its formulas over time read.
    public func ownScenes(ofMosaic number: Int) -> [Int] {
        guard let period = periods?[number] else { return Array(scenes.indices) }
        guard period.span != nil, let time = rules.time else { return period.scenes }
        return period.scenes.filter { time.period(ofObservation: scenes[$0].acquired ?? .nan) == period.name }
    }

    /// Those of some scenes that touch a window of the grid.
    public func scenes(among numbers: [Int], in window: PixelWindow) -> [Int] {
        guard !window.isEmpty else { return [] }
        let bounds = grid.bounds(of: window)
        let touching = numbers.filter { extents[$0].intersects(bounds) }
        guard touching.count > 1 else { return touching }
        // One that reaches across 180° may be in the plan twice.
        var seen: Set<String> = []
        return touching.filter { seen.insert(scenes[$0].id).inserted }
    }

    /// How a table names its fields, as a sentence; nil where nobody knows.
    public var fieldNaming: String? { fields?.nameColumn.map(FieldOutlines.naming) }

    /// The other choices behind a table's rows, as sentences; nil for a mosaic.
    public var fieldNotes: [String]? {
        guard let fields else { return nil }
        let joinsDates = (0..<mosaicCount).contains { number in
            let times = ownScenes(ofMosaic: number).compactMap { scenes[$0].acquired }
            return (times.max() ?? 0) - (times.min() ?? 0) >= 1800
        }
        guard joinsDates, rules.select != .first || !indices.allSatisfy(\.isOverTime) else {
            return fields.notes
        }
        return fields.notes + [
            rules.select == .first
                ? "each pixel of a row is its first clear scene; for the mean of all, add `select=mean`"
                : "the dates of a row are joined by `select=\(rules.select)`"
        ]
    }
}

extension FieldOutlines {
    /// How fields get their names, as a sentence.
    ///
    /// - Parameter column: empty: they have none.
    public static func naming(by column: String) -> String {
        column.isEmpty
            ? "fields are numbered, because no column tells them apart"
            : "fields are named by the column \(RequestError.quoted(column))"
    }
}

extension SpectralIndex {
    /// The same formula under another name.
    public func called(_ name: String, title: String? = nil) -> SpectralIndex {
        var index = self
        (index.name, index.title) = (name, title ?? name)
        return index
    }
}

extension Bounds {
    /// The rectangle with more room on each side.
    public func widened(x: Double, y: Double) -> Bounds {
        Bounds(left: left - x, bottom: bottom - y, right: right + x, top: top + y)
    }
}
