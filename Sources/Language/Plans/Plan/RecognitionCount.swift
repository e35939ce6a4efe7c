/// Scenes that were read alike.
public struct ReadingCount: Codable, Hashable, Sendable {
    public let reading: SceneReading
    public let scenes: Int

    /// For people: `Sentinel-2 (3 scenes, by metadata)`, and the mask's kind where there is one.
    public var lines: [String] {
        ["\(reading.title) (\(scenes) scene\(scenes == 1 ? "" : "s"), \(reading.evidence.words))"]
            + (reading.mask.map { ["mask: \($0) (\((reading.maskEvidence ?? .product).words))"] } ?? [])
            + (reading.bands ?? [])
    }
}

extension MosaicPlan {
    /// As what its scenes were read, in their order. The last also has the lines of its models.
    public var readings: [ReadingCount] {
        let all = scenes.compactMap(\.reading)
        var counts = Dictionary(all.map { ($0, 1) }, uniquingKeysWith: +)
        let models = (rules.models ?? [:]).map { "model \($0): \($1.signature.sentence)" }.sorted()
        return all.compactMap { reading in
            guard let count = counts.removeValue(forKey: reading) else { return nil }
            var own = reading
            if counts.isEmpty, !models.isEmpty { own.bands = (own.bands ?? []) + models }
            return ReadingCount(reading: own, scenes: count)
        }
    }
}
