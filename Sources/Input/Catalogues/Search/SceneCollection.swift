import Basics
public import Requests
import Scenes

/// Asks for the collections of a catalogue service, or for the bands of one of them.
public struct CollectionQuery: Codable, Hashable, Sendable {
    /// The name of a configured service, or `nodes`. A URL is not accepted.
    public var service: String
    public var collection: String?
}

/// Describes a collection of scenes to a user who chooses data.
public struct SceneCollection: Codable, Hashable, Sendable {
    public var id: String
    public var title: String?
    /// The first and the last day. An open or unknown end is nil.
    public var from: String?
    public var to: String?
    /// The names by which formulas read its bands. It is nil unless scenes have been examined.
    public var bands: [String]?
    /// Whether any examined scene declares its cloud cover. A cloud limit excludes those that do not.
    public var hasCloudCover: Bool?

    enum CodingKeys: String, CodingKey {
        case id, title, from, to, bands
        case hasCloudCover = "has_cloud_cover"
    }

    /// Reads a STAC collection. Its first interval covers all others (STAC 1.1, Temporal Extent Object).
    init?(_ json: Json) {
        guard let id = json["id"]?.string else { return nil }
        let ends = (json["extent"]?["temporal"]?["interval"]?.array?.first?.array ?? []).map {
            $0.string.flatMap(Timestamp.seconds).map(Timestamp.day)
        }
        self.id = id
        title = json["title"]?.string
        if ends.count == 2 { (from, to) = (ends[0], ends[1]) }
    }

    /// Describes the bands of a collection by some of its scenes.
    public init(_ id: String, sample scenes: [FoundScene]) {
        var names: Set<String> = []
        for scene in scenes {
            let (stored, about) = (Set(scene.bandNames ?? Array(scene.bands.keys)), scene.about())
            // A band may replace another one, as nir08 replaces nir.
            names.formUnion(BandName.common.filter { about.band(for: $0, stored.contains) != nil })
            // Further masks have internal names such as `scl 2`.
            names.formUnion(stored.filter { !$0.contains(" ") })
        }
        self.id = id
        bands = BandName.common.filter(names.contains) + names.subtracting(BandName.common).sorted()
        hasCloudCover = scenes.contains { $0.cloudCover != nil }
    }

    /// Returns the collections of the scenes on the nodes' disks, in the order in which a search tries them.
    public static func all(of listed: [FoundScene]) -> [SceneCollection] {
        ListedCollection.allCases.compactMap { kind in
            let scenes = listed.filter { $0.collection == kind.rawValue }
            guard !scenes.isEmpty else { return nil }
            let days = scenes.compactMap(\.acquired).map(Timestamp.day)
            var collection = SceneCollection(kind.rawValue, sample: scenes)
            (collection.from, collection.to) = (days.min(), days.max())
            return collection
        }
    }
}
