import Basics
import Catalogues
import Foundation
import NodeScenes
import Requests

/// Presents the scenes on the nodes' disks as the STAC collection `scenes`.
struct StacScenes {
    static let collection = "scenes"

    private let listing: NodesScenes
    private let origin: String
    /// The ids that several scenes share, for example because their folders have the same name.
    private let duplicateIDs: Set<String>

    init(_ listing: NodesScenes, _ origin: String) {
        self.listing = listing
        self.origin = origin
        var known: Set<String> = []
        duplicateIDs = Set(listing.scenes.map(\.id).filter { !known.insert($0).inserted })
    }

    /// The collection; its extent is that of all scenes.
    var document: JSONValue {
        let boxes = listing.scenes.compactMap { scene -> [Double]? in
            let corners = (scene.footprint?.rings ?? []).joined()
            let x = corners.enumerated().filter { $0.offset.isMultiple(of: 2) }.map(\.element)
            let y = corners.enumerated().filter { !$0.offset.isMultiple(of: 2) }.map(\.element)
            guard let west = x.min(), let south = y.min(), let east = x.max(), let north = y.max() else {
                return nil
            }
            return [west, south, east, north]
        }
        let times = listing.scenes.compactMap(\.acquired)
        return StacDocument.collection(
            Self.collection, origin, title: "Scenes", about: "Scenes on the nodes of the cluster.",
            boxes: boxes, from: times.min().map(Timestamp.text), to: times.max().map(Timestamp.text))
    }

    /// Returns the scenes that match a search's ids, time and area.
    func matching(_ query: StacQuery, _ time: inout SearchTime) async throws -> [FoundScene] {
        let ids = query.ids ?? []
        return try await time.filter(listing.scenes) { scene in
            (ids.isEmpty || ids.contains(id(of: scene))) && query.isInTime(scene.acquired)
                && query.shape.map { scene.footprint.map(GeoShape.init)?.intersects($0) ?? true } ?? true
        }
    }

    /// The item with that id.
    func item(_ id: String) -> JSONValue? {
        listing.scenes.first { self.id(of: $0) == id }.map(item(of:))
    }

    /// Returns only the searchable parts of a scene's item, which is far cheaper than the full item.
    func outline(of scene: FoundScene) -> JSONValue {
        let properties = FoundItems.properties(scene).filter { $0.value != .none }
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

    /// Converts a scene to a STAC item with URLs that point to this server.
    func item(of scene: FoundScene) -> JSONValue {
        var fields = FoundItems.feature(scene, nodes: listing.names).fields ?? [:]
        let id = id(of: scene)
        let collection = "\(origin)/stac/collections/\(Self.collection)"
        fields["id"] = .text(id)
        fields["collection"] = .text(Self.collection)
        if scene.acquired == nil, case .object(var properties)? = fields["properties"] {
            // STAC requires an item without `datetime` to have a start and an end time.
            properties["start_datetime"] = .text("1970-01-01T00:00:00Z")
            properties["end_datetime"] = .text("9999-12-31T23:59:59Z")
            fields["properties"] = .object(properties)
        }
        let escapedID =
            id.addingPercentEncoding(withAllowedCharacters: .urlPathAllowed.subtracting(["/"])) ?? id
        fields["links"] = .list([
            StacDocument.link("self", "\(collection)/items/\(escapedID)", "application/geo+json"),
            StacDocument.link("collection", collection), StacDocument.link("parent", collection),
            StacDocument.link("root", "\(origin)/stac"),
        ])
        return .object(fields)
    }

    /// Returns the scene's name, with a hash of its path appended if the name is not unique.
    private func id(of scene: FoundScene) -> String {
        guard duplicateIDs.contains(scene.id), let address = scene.address else { return scene.id }
        // The hash is FNV-1a with 32 bits.
        let hash = (address + (scene.nodes?.first ?? "")).utf8.reduce(UInt32(2_166_136_261)) {
            ($0 ^ UInt32($1)) &* 16_777_619
        }
        return "\(scene.id)-\(String(hash, radix: 16))"
    }
}

extension GeoShape {
    fileprivate init(_ footprint: Footprint) {
        self.init(
            rings: footprint.rings.map { ring in
                stride(from: 0, to: ring.count - 1, by: 2).map { LonLatPoint(ring[$0], ring[$0 + 1]) }
            })
    }
}
