import Foundation
import Mosaic
import NodeRuntime
import Scenes

/// The scenes on the nodes' disks as the collection `scenes`.
struct StacScenes {
    static let collection = "scenes"

    private let all: NodesScenes
    private let origin: String
    /// Names that several scenes have, as folders of equal names do.
    private let shared: Set<String>

    init(_ all: NodesScenes, _ origin: String) {
        (self.all, self.origin) = (all, origin)
        var known: Set<String> = []
        shared = Set(all.scenes.map(\.id).filter { !known.insert($0).inserted })
    }

    /// The collection; its extent is that of all scenes.
    var document: JSONValue {
        let boxes = all.scenes.compactMap { scene -> [Double]? in
            let corners = (scene.footprint?.rings ?? []).joined()
            let x = corners.enumerated().filter { $0.offset.isMultiple(of: 2) }.map(\.element)
            let y = corners.enumerated().filter { !$0.offset.isMultiple(of: 2) }.map(\.element)
            guard let west = x.min(), let south = y.min(), let east = x.max(), let north = y.max() else {
                return nil
            }
            return [west, south, east, north]
        }
        let times = all.scenes.compactMap(\.acquired)
        return StacDocument.collection(
            Self.collection, origin, title: "Scenes", about: "Scenes on the nodes of the cluster.",
            boxes: boxes, from: times.min().map(Timestamp.text), to: times.max().map(Timestamp.text))
    }

    /// Those of the ids, the time and the place that a search asks for.
    func matching(_ query: StacQuery, _ time: inout SearchTime) async throws -> [FoundScene] {
        let ids = query.ids ?? []
        return try await time.filter(all.scenes) { scene in
            (ids.isEmpty || ids.contains(id(of: scene))) && query.isInTime(scene.acquired)
                && query.shape.map { scene.footprint.map(GeoShape.init)?.meets($0) ?? true } ?? true
        }
    }

    /// The item with that id.
    func item(_ id: String) throws -> JSONValue? {
        try items(all.scenes.first { self.id(of: $0) == id }.map { [$0] } ?? []).first
    }

    /// Scenes as items, with addresses of this server.
    func items(_ scenes: [FoundScene]) throws -> [JSONValue] {
        guard !scenes.isEmpty else { return [] }
        let text = try FoundItems.geoJSON(scenes, nodes: all.names)
        let features = try JSONValue(parsing: text.utf8)["features"]?.list ?? []
        return zip(scenes, features).map { item($0, $1) }
    }

    /// What searches ask of a scene's item, which costs far less than the item.
    func outline(of scene: FoundScene) -> JSONValue {
        let properties = FoundItems.properties(scene).compactMapValues { value -> JSONValue? in
            switch value {
            case let text as String: .text(text)
            case let flag as Bool: .flag(flag)
            case let number as Double: .number(number)
            default: nil
            }
        }
        let rings = (scene.footprint?.rings ?? []).map { ring in
            JSONValue.list(
                stride(from: 0, to: ring.count - 1, by: 2).map {
                    .list([.number(ring[$0]), .number(ring[$0 + 1])])
                })
        }
        let shape = JSONValue.object([
            "type": .text("MultiPolygon"), "coordinates": .list(rings.map { .list([$0]) }),
        ])
        return .object([
            "id": .text(id(of: scene)), "collection": .text(Self.collection),
            "properties": .object(properties),
            "geometry": rings.isEmpty ? .none : shape,
        ])
    }

    private func item(_ scene: FoundScene, _ feature: JSONValue) -> JSONValue {
        guard case .object(var fields) = feature else { return feature }
        let (id, collection) = (id(of: scene), "\(origin)/stac/collections/\(Self.collection)")
        fields["id"] = .text(id)
        fields["collection"] = .text(Self.collection)
        if scene.acquired == nil, case .object(var properties)? = fields["properties"] {
            // An item without a time has to say between which times it lies.
            properties["start_datetime"] = .text("1970-01-01T00:00:00Z")
            properties["end_datetime"] = .text("9999-12-31T23:59:59Z")
            fields["properties"] = .object(properties)
        }
        let place = id.addingPercentEncoding(withAllowedCharacters: .urlPathAllowed.subtracting(["/"])) ?? id
        fields["links"] = .list([
            StacDocument.link("self", "\(collection)/items/\(place)", "application/geo+json"),
            StacDocument.link("collection", collection), StacDocument.link("parent", collection),
            StacDocument.link("root", "\(origin)/stac"),
        ])
        return .object(fields)
    }

    /// The scene's name; with a number made of its path where others have the same.
    private func id(of scene: FoundScene) -> String {
        guard shared.contains(scene.id), let address = scene.address else { return scene.id }
        let number = (address + (scene.nodes?.first ?? "")).utf8.reduce(UInt32(2_166_136_261)) {
            ($0 ^ UInt32($1)) &* 16_777_619
        }
        return "\(scene.id)-\(String(number, radix: 16))"
    }
}

extension GeoShape {
    fileprivate init(_ footprint: Footprint) {
        self.init(
            rings: footprint.rings.map { ring in
                stride(from: 0, to: ring.count - 1, by: 2).map { Place(ring[$0], ring[$0 + 1]) }
            })
    }
}
