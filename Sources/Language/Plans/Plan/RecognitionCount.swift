public import Requests

/// Counts the scenes that were recognised as the same product with the same mask, for a job's summary.
public struct RecognitionCount: Codable, Hashable, Sendable {
    public let reading: SceneRecognition
    public let scenes: Int

    /// The summary lines, such as `Sentinel-2 (3 scenes, by metadata)`, followed by the mask and the bands.
    public var lines: [String] {
        ["\(reading.title) (\(scenes) scene\(scenes == 1 ? "" : "s"), \(reading.evidence.displayText))"]
            + (reading.mask.map { ["mask: \($0) (\((reading.maskEvidence ?? .product).displayText))"] } ?? [])
            + (reading.bands ?? [])
    }
}

extension MosaicPlan {
    /// The recognised products in scene order. The last entry also describes the plan's models.
    public var recognitionCounts: [RecognitionCount] {
        let all = scenes.compactMap(\.reading)
        var counts = Dictionary(all.map { ($0, 1) }, uniquingKeysWith: +)
        let models = (rules.models ?? [:]).map { "model \($0): \($1.signature.sentence)" }.sorted()
        return all.compactMap { reading in
            guard let count = counts.removeValue(forKey: reading) else { return nil }
            var annotated = reading
            if counts.isEmpty, !models.isEmpty { annotated.bands = (annotated.bands ?? []) + models }
            return RecognitionCount(reading: annotated, scenes: count)
        }
    }
}
