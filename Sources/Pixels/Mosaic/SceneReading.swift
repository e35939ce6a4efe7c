/// As what a scene and its mask were read, and why (Products.md, Evidence).
public struct SceneReading: Codable, Hashable, Sendable {
    /// What told.
    public enum Evidence: String, Codable, Sendable {
        case request, metadata, name
        case bandCodes = "band_codes"
        case bandNames = "band_names"
        case numbers, product, none

        /// For people.
        public var words: String {
            switch self {
            case .request: "as requested"
            case .metadata: "by its metadata"
            case .name: "by its name"
            case .bandCodes: "by the codes of its bands alone"
            case .bandNames: "by the name of its band"
            case .numbers: "by its numbers alone"
            case .product: "as the product has it"
            case .none: "no product is recognised"
            }
        }
    }

    /// The name of the profile.
    public var product: String
    public var title: String
    public var evidence: Evidence
    /// How the mask is decoded; nil: there is none.
    public var mask: String?
    public var maskEvidence: Evidence?

    private enum CodingKeys: String, CodingKey {
        case product, title, evidence, mask
        case maskEvidence = "mask_evidence"
    }

    public init(product: String, title: String, evidence: Evidence) {
        (self.product, self.title, self.evidence) = (product, title, evidence)
    }
}

/// Scenes that were read alike.
public struct ReadingCount: Codable, Hashable, Sendable {
    public let reading: SceneReading
    public let scenes: Int

    /// For people: `Sentinel-2 (3 scenes, by its metadata)`, and the mask's kind where there is one.
    public var lines: [String] {
        ["\(reading.title) (\(scenes) scene\(scenes == 1 ? "" : "s"), \(reading.evidence.words))"]
            + (reading.mask.map { ["mask: \($0) (\((reading.maskEvidence ?? .product).words))"] } ?? [])
    }
}

extension MosaicPlan {
    /// As what its scenes were read, in their order.
    public var readings: [ReadingCount] {
        let all = scenes.compactMap(\.reading)
        var counts = Dictionary(all.map { ($0, 1) }, uniquingKeysWith: +)
        return all.compactMap { reading in
            counts.removeValue(forKey: reading).map { ReadingCount(reading: reading, scenes: $0) }
        }
    }
}
