import Basics
import Foundation
import NodeState

/// Builds the documents of a STAC API (https://github.com/radiantearth/stac-api-spec, v1.0.0).
enum StacDocument {
    /// The collection of the cluster's mosaics.
    static let mosaics = "mosaics"

    static let conformance: [JSONValue] = [
        "https://api.stacspec.org/v1.0.0/core", "https://api.stacspec.org/v1.0.0/collections",
        "https://api.stacspec.org/v1.0.0/ogcapi-features", "https://api.stacspec.org/v1.0.0/item-search",
        "https://api.stacspec.org/v1.0.0-rc.1/item-search#query",
        "https://api.stacspec.org/v1.0.0-rc.1/item-search#fields",
        "https://api.stacspec.org/v1.0.0-rc.1/item-search#sort",
        "https://api.stacspec.org/v1.0.0-rc.2/item-search#filter",
        "http://www.opengis.net/spec/cql2/1.0/conf/cql2-text",
        "http://www.opengis.net/spec/cql2/1.0/conf/cql2-json",
        "http://www.opengis.net/spec/cql2/1.0/conf/basic-cql2",
        "http://www.opengis.net/spec/ogcapi-features-1/1.0/conf/core",
        "http://www.opengis.net/spec/ogcapi-features-1/1.0/conf/geojson",
    ].map { .text($0) }

    static func link(
        _ relation: String, _ address: String, _ type: String = "application/json", method: String? = nil
    ) -> JSONValue {
        var fields: [String: JSONValue] = [
            "rel": .text(relation), "href": .text(address), "type": .text(type),
        ]
        if let method { fields["method"] = .text(method) }
        return .object(fields)
    }

    static func landing(_ origin: String) -> JSONValue {
        let root = "\(origin)/stac"
        let geo = "application/geo+json"
        return .object([
            "type": .text("Catalog"), "stac_version": .text("1.0.0"), "id": .text("arbutus"),
            "title": .text("Arbutus"),
            "description": .text("The mosaics of this cluster and the scenes on its nodes."),
            "conformsTo": .list(conformance),
            "links": .list([
                link("self", root), link("root", root), link("conformance", "\(root)/conformance"),
                link("data", "\(root)/collections"),
                link("child", "\(root)/collections/\(Self.mosaics)"),
                link("child", "\(root)/collections/\(StacScenes.collection)"),
                link(queryables, "\(root)/queryables", "application/schema+json"),
                link("search", "\(root)/search", geo, method: "GET"),
                link("search", "\(root)/search", geo, method: "POST"),
                link("service-desc", "\(origin)/api", "application/vnd.oai.openapi+json;version=3.1"),
                link("service-doc", "\(origin)/", "text/html"),
            ]),
        ])
    }

    private static let queryables = "http://www.opengis.net/def/rel/ogc/1.0/queryables"

    /// What `query` and `filter` can ask for, as a JSON Schema.
    static func queryables(_ address: String) -> JSONValue {
        let number: [String: JSONValue] = ["type": .text("number")]
        let text: [String: JSONValue] = ["type": .text("string")]
        let time = text.merging(["format": .text("date-time")]) { $1 }
        let names: [String: [String: JSONValue]] = [
            "id": text, "collection": text,
            "geometry": ["$ref": .text("https://geojson.org/schema/Geometry.json")],
            "datetime": time, "start_datetime": time, "end_datetime": time, "title": text, "platform": text,
            "constellation": text, "grid:code": text, "eo:cloud_cover": number, "arbutus:job": text,
            "arbutus:period": text,
        ]
        return .object([
            "$schema": .text("https://json-schema.org/draft/2019-09/schema"), "$id": .text(address),
            "type": .text("object"), "title": .text("Searchable properties"),
            "properties": .object(names.mapValues { .object($0) }), "additionalProperties": .flag(true),
        ])
    }

    /// The mosaics as a collection; its extent is that of its items.
    static func collection(_ origin: String, _ items: [JSONValue]) -> JSONValue {
        collection(Self.mosaics, origin, title: "Mosaics", about: "Mosaics made by this cluster.", items)
    }

    /// A collection with the extent of these items.
    static func collection(
        _ name: String, _ origin: String, title: String, about: String, _ items: [JSONValue]
    ) -> JSONValue {
        let boxes = items.compactMap { $0["bbox"]?.numbers }.filter { $0.count == 4 }
        func times(_ name: String) -> [String] {
            items.compactMap { $0["properties"]?[name]?.text ?? $0["properties"]?["datetime"]?.text }
        }
        return collection(
            name, origin, title: title, about: about, boxes: boxes, from: times("start_datetime").min(),
            to: times("end_datetime").max())
    }

    /// A collection with that extent.
    static func collection(
        _ name: String, _ origin: String, title: String, about: String, boxes: [[Double]], from: String?,
        to: String?
    ) -> JSONValue {
        var box = boxes.reduce(into: boxes.first ?? [-180, -90, 180, 90]) { all, box in
            all = [min(all[0], box[0]), min(all[1], box[1]), max(all[2], box[2]), max(all[3], box[3])]
        }
        // The west of a box across 180° is greater than its east, so it does not combine with other boxes.
        if Set(boxes.map { $0[0] > $0[2] }).count > 1 { (box[0], box[2]) = (-180, 180) }
        let collectionURL = "\(origin)/stac/collections/\(name)"
        let times = [from, to].map { $0.map { JSONValue.text($0) } ?? JSONValue.none }
        return .object([
            "type": .text("Collection"), "stac_version": .text("1.0.0"), "id": .text(name),
            "title": .text(title), "description": .text(about), "license": .text("proprietary"),
            "extent": .object([
                "spatial": .object(["bbox": .list([.list(box.map { .number($0) })])]),
                "temporal": .object(["interval": .list([.list(times)])]),
            ]),
            "links": .list([
                link("self", collectionURL), link("root", "\(origin)/stac"), link("parent", "\(origin)/stac"),
                link("items", "\(collectionURL)/items", "application/geo+json"),
                link(queryables, "\(collectionURL)/queryables", "application/schema+json"),
            ]),
        ])
    }

    /// Returns a job's STAC item with URLs that point to this server.
    ///
    /// - Parameter copy: the folder in object storage that has the files, too.
    static func item(_ item: JSONValue, _ job: JobView, _ origin: String, copy: String? = nil) -> JSONValue {
        guard case .object(var fields) = item else { return item }
        let collection = "\(origin)/stac/collections/\(Self.mosaics)"
        fields["id"] = .text("\(job.id)")
        fields["collection"] = .text(Self.mosaics)
        if case .object(var properties)? = fields["properties"] {
            properties["title"] = properties["title"] ?? .text(job.title)
            properties["arbutus:job"] = .text("\(job.id)")
            properties["arbutus:state"] = .text(job.state.rawValue)
            fields["properties"] = .object(properties)
        }
        if case .object(let assets)? = fields["assets"] {
            fields["assets"] = .object(
                assets.mapValues { asset in
                    guard case .object(var asset) = asset, let name = asset["href"]?.text else {
                        return asset
                    }
                    let file = name.hasPrefix("./") ? String(name.dropFirst(2)) : name
                    asset["href"] = .text("\(origin)/artifacts/\(job.id)/\(file)")
                    asset["roles"] = roles(of: asset)
                    if let copy, !file.hasSuffix(".vrt") { asset["alternate"] = alternate("\(copy)/\(file)") }
                    return .object(asset)
                })
        }
        if copy != nil {
            fields["stac_extensions"] = .list((fields["stac_extensions"]?.list ?? []) + [.text(alternates)])
        }
        let kept = fields["links"]?.list ?? []
        fields["links"] = .list(
            [
                link("self", "\(collection)/items/\(job.id)", "application/geo+json"),
                link("collection", collection), link("parent", collection), link("root", "\(origin)/stac"),
                link("tilejson", "\(origin)/jobs/\(job.id)/tilejson.json"),
            ] + kept)
        return .object(fields)
    }

    /// Adds the role `overview` to preview images, so that tools do not load them as data.
    private static func roles(of asset: [String: JSONValue]) -> JSONValue? {
        guard let roles = asset["roles"]?.list, roles == [.text("visual")] else { return asset["roles"] }
        return .list(roles + [.text("overview")])
    }

    /// The STAC extension with which an asset lists alternative URLs of its file.
    private static let alternates = "https://stac-extensions.github.io/alternate-assets/v1.2.0/schema.json"

    private static func alternate(_ address: String) -> JSONValue {
        .object(["store": .object(["href": .text(address)])])
    }
}
