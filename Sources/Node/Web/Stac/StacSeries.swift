import Basics

/// Presents a job with one mosaic per date, month or year as a STAC collection. Each period is an item with
/// assets named after the indices, as time series tools expect. In the collection `mosaics`, the job is one
/// item.
struct StacSeries {
    /// The job's id.
    let name: String
    private let title: String
    let items: [JSONValue]

    /// - Parameter mosaic: the job's item in the collection `mosaics`, with this server's URLs.
    /// - Returns: nil for a job with one mosaic.
    init?(_ mosaic: JSONValue, _ origin: String) {
        guard let fields = mosaic.fields, let name = fields["id"]?.text,
            let records = fields["properties"]?["arbutus:mosaics"]?.list
        else { return nil }
        self.name = name
        title = fields["properties"]?["title"]?.text ?? name
        var periods = [String]()
        var recordsByPeriod = [String: [JSONValue]]()
        // A mosaic without valid pixels has no files.
        for record in records where record["href"] != nil {
            let period = record["period"]?.text ?? ""
            if recordsByPeriod[period] == nil { periods.append(period) }
            recordsByPeriod[period, default: []].append(record)
        }
        let collectionURL = "\(origin)/stac/collections/\(name)"
        items = periods.map { Self.item(fields, name, $0, recordsByPeriod[$0] ?? [], collectionURL) }
    }

    /// The collection; its extent is that of its items.
    func document(_ origin: String) -> JSONValue {
        StacDocument.collection(
            name, origin, title: title, about: "The mosaics of job \(name), with one item per date.", items)
    }

    /// - Parameter records: the job item's records of the period's mosaics, one for each index.
    private static func item(
        _ mosaic: [String: JSONValue], _ job: String, _ period: String, _ records: [JSONValue],
        _ collectionURL: String
    ) -> JSONValue {
        var fields = mosaic
        var properties = mosaic["properties"]?.fields ?? [:]
        let id = "\(job)-\(period)"
        (fields["id"], fields["collection"]) = (.text(id), .text(job))
        // These properties describe all scenes of the job, not this period.
        for name in ["arbutus:mosaics", "arbutus:radiometry", "eo:cloud_cover"] { properties[name] = nil }
        properties["arbutus:period"] = .text(period)
        properties["title"] = .text(
            [properties["title"]?.text, period].compactMap { $0 }.joined(separator: ", "))
        let times = records.flatMap { record in
            ["datetime", "start_datetime", "end_datetime"].compactMap { record[$0]?.text }
        }
        if let first = times.min(), let last = times.max() {
            // Many tools require `datetime` even if the item has a time range.
            properties["datetime"] = .text(first)
            (properties["start_datetime"], properties["end_datetime"]) = (.text(first), .text(last))
        }
        fields["properties"] = .object(properties)
        fields["assets"] = .object(
            assets(mosaic["assets"]?.fields ?? [:], records).mapValues { withProjection($0, properties) })
        let extensions = usedExtensions(of: .object(fields))
        fields["stac_extensions"] = extensions
        let scenes = Set(records.flatMap { $0["scenes"]?.list ?? [] }.compactMap(\.text))
        let links = (mosaic["links"]?.list ?? []).filter { link in
            let relation = link["rel"]?.text ?? ""
            return relation == "root"
                || relation == "derived_from" && scenes.contains(link["title"]?.text ?? "")
        }
        fields["links"] = .list(
            [
                StacDocument.link("self", "\(collectionURL)/items/\(id)", "application/geo+json"),
                StacDocument.link("collection", collectionURL), StacDocument.link("parent", collectionURL),
            ] + links)
        return .object(fields)
    }

    /// Returns an item's extensions without those that only other periods use, whose schemas it would fail.
    private static func usedExtensions(of item: JSONValue) -> JSONValue? {
        func uses(_ prefix: String, _ value: JSONValue) -> Bool {
            if let fields = value.fields {
                return fields.contains { $0.hasPrefix(prefix) || uses(prefix, $1) }
            }
            return value.list?.contains { uses(prefix, $0) } ?? false
        }
        let unused = ["eo", "classification"].filter { !uses("\($0):", item) }
        return item["stac_extensions"]?.list.map { schemas in
            .list(schemas.filter { schema in !unused.contains { schema.text?.contains("/\($0)/") == true } })
        }
    }

    /// Returns the assets of one period, renamed without the period: `ndvi_2024-07` becomes `ndvi`.
    private static func assets(_ source: [String: JSONValue], _ records: [JSONValue]) -> [String: JSONValue] {
        var assets: [String: JSONValue] = [:]
        for record in records {
            guard let name = record["name"]?.text, let index = record["index"]?.text else { continue }
            assets[index] = source[name]
            assets["\(index)-png"] = source["\(name)-png"]
        }
        return assets
    }

    /// Copies the projection fields into a raster asset, because some tools look only there.
    private static func withProjection(_ asset: JSONValue, _ properties: [String: JSONValue]) -> JSONValue {
        guard case .object(var fields) = asset, asset["roles"]?.list?.contains(.text("data")) == true else {
            return asset
        }
        for name in ["proj:code", "proj:wkt2", "proj:shape", "proj:transform"] {
            fields[name] = properties[name]
        }
        return .object(fields)
    }
}
