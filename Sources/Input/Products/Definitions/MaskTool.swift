package import Requests

/// Describes the output of a cloud masking tool such as s2cloudless, as defined in `masks.yaml` (Grid.md,
/// Cloud masks).
package struct MaskTool: Sendable {
    package let kind: MaskKind
    package let title: String
    let names: [NameWords]
    /// The Sentinel-2 scene classification (SCL) class for each mask value from 0 upwards. It is empty if the
    /// tool writes scores.
    let classes: [UInt8]
    /// The score that separates clear from cloudy pixels, from 0 to 1.
    let threshold: Double
    /// The integer that represents a score of 1, depending on words in the mask's name.
    package let fullScale: [(name: NameWords, number: Double)]

    /// Cubic resampling, including that of overviews, can exceed the value range by this factor.
    private static let overshoot = 1.25

    /// Returns the tool for a kind of mask, or nil if the kind is a product's mask.
    package static func of(_ kind: MaskKind?) -> MaskTool? {
        Product.sharedMasks.maskTools.first { $0.kind == kind }
    }

    /// Returns the tool that a file or band name mentions, if any.
    package static func named(_ name: String) -> MaskTool? {
        let words = NameWords(name)
        return Product.sharedMasks.maskTools.first { $0.names.contains { words.range(of: $0) != nil } }
    }

    /// Infers the meaning of a mask's values. Returns nil if they are ambiguous.
    ///
    /// - Parameters:
    ///   - values: a sample of the pixels, without nodata.
    ///   - unit: the value for a score of 1, if known. The small values of a clear scene do not reveal it.
    package func numbers(of values: [Double], unit: Double? = nil) -> MaskNumbers? {
        let highest = values.max() ?? 0
        let areClasses = highest <= 3 && values.allSatisfy { $0 == $0.rounded() }
        guard classes.isEmpty else { return areClasses || kind == .flags ? .classes(classes) : nil }
        if kind == .s2cloudless, areClasses, unit == nil {
            return highest <= 1 ? Self.of(.flags)?.numbers(of: values) : nil
        }
        // Scores are stored as fractions, percentages, 0 to 255, or 0 to 10,000.
        let fullScore =
            [unit, 1, 100, 255].compactMap(\.self).first { highest <= $0 * Self.overshoot } ?? 10_000
        return kind == .cloudscore
            ? .clear(from: threshold * fullScore) : .cloudy(from: threshold * fullScore)
    }
}
