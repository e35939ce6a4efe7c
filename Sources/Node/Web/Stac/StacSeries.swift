/// The mosaics of a job that made one for each date, month or year, as a collection of their own: an item for
/// each, its assets named after the indices, as tools want it that make a time series of items. In `mosaics`
/// the same job is one item.
struct StacSeries {
    /// The job's id.
    let name: String
    private let title: String
    let items: [JSONValue]

    /// - Parameter mosaic: the job's item of the collection `mosaics`, with addresses.
    /// - Returns: nil for a job with one mosaic.
    init?(_ mosaic: JSONValue, _ origin: String) {
        guard let fields = mosaic.fields, let name = fields["id"]?.text,
            let parts = fields["properties"]?["arbutus:mosaics"]?.list
        else { return nil }
        self.name = name
        title = fields["properties"]?["title"]?.text ?? name
        var (periods, members) = ([String](), [String: [JSONValue]]())
        // Those without a pixel that has a value have no files.
        for part in parts where part["href"] != nil {
            let period = part["period"]?.text ?? ""
            if members[period] == nil { periods.append(period) }
            members[period, default: []].append(part)
        }
        let own = "\(origin)/stac/collections/\(name)"
        items = periods.map { Self.item(fields, name, $0, members[$0] ?? [], own) }
    }

    /// The collection; its extent is that of its items.
    func document(_ origin: String) -> JSONValue {
        StacDocument.collection(
            name, origin, title: title, about: "The mosaics of job \(name), an item for each date.", items)
    }

    /// - Parameters:
    ///   - parts: what the job's item says of the mosaics of the period, one for each index.
    ///   - own: the address of the collection.
    private static func item(
        _ mosaic: [String: JSONValue], _ job: String, _ period: String, _ parts: [JSONValue], _ own: String
    ) -> JSONValue {
        var fields = mosaic
        var properties = mosaic["properties"]?.fields ?? [:]
        let id = "\(job)-\(period)"
        (fields["id"], fields["collection"]) = (.text(id), .text(job))
        // Those of the job are of all its scenes.
        for name in ["arbutus:mosaics", "arbutus:radiometry", "eo:cloud_cover"] { properties[name] = nil }
        properties["arbutus:period"] = .text(period)
        properties["title"] = .text(
            [properties["title"]?.text, period].compactMap { $0 }.joined(separator: ", "))
        let times = parts.flatMap { part in
            ["datetime", "start_datetime", "end_datetime"].compactMap { part[$0]?.text }
        }
        if let first = times.min(), let last = times.max() {
            // Many tools want one time even where there is a period.
            properties["datetime"] = .text(first)
            (properties["start_datetime"], properties["end_datetime"]) = (.text(first), .text(last))
        }
        fields["properties"] = .object(properties)
        fields["assets"] = .object(
            assets(mosaic["assets"]?.fields ?? [:], parts).mapValues { placed($0, properties) })
        let scenes = Set(parts.flatMap { $0["scenes"]?.list ?? [] }.compactMap(\.text))
        let links = (mosaic["links"]?.list ?? []).filter { link in
            let relation = link["rel"]?.text ?? ""
            return relation == "root"
                || relation == "derived_from" && scenes.contains(link["title"]?.text ?? "")
        }
        fields["links"] = .list(
            [
                StacDocument.link("self", "\(own)/items/\(id)", "application/geo+json"),
                StacDocument.link("collection", own), StacDocument.link("parent", own),
            ] + links)
        return .object(fields)
    }

    /// The assets of a period, `ndvi_2024-07` as `ndvi`.
    private static func assets(_ all: [String: JSONValue], _ parts: [JSONValue]) -> [String: JSONValue] {
        var assets: [String: JSONValue] = [:]
        for part in parts {
            guard let name = part["name"]?.text, let index = part["index"]?.text else { continue }
            assets[index] = all[name]
            assets["\(index)-png"] = all["\(name)-png"]
        }
        return assets
    }

    /// A raster with its grid: some tools look for it there alone.
    private static func placed(_ asset: JSONValue, _ properties: [String: JSONValue]) -> JSONValue {
        guard case .object(var fields) = asset, asset["roles"]?.list?.contains(.text("data")) == true else {
            return asset
        }
        for name in ["proj:code", "proj:wkt2", "proj:shape", "proj:transform"] {
            fields[name] = properties[name]
        }
        return .object(fields)
    }
}
