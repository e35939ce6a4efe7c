import Basics
import Formats

/// Decides from sampled pixels whether a Sentinel-2 scene contains the offset of 1000 that ESA has added to
/// digital numbers since processing baseline 04.00 (Radiometry.md, Checking the offset).
package struct OffsetEvidence {
    enum Finding: Equatable {
        /// The samples include the offset.
        case added
        /// The offset was removed, or never added.
        case absent
        /// Bright land, clouds and a handful of pixels prove nothing.
        case inconclusive
    }

    /// The lowest plausible value of each visible band if the offset is included. Blue has a lower limit,
    /// because its reflectance can be slightly negative over dark forests.
    package static let visible = ["red": 1000.0, "green": 1000, "blue": 800]
    /// Bands in which water and shadow are black.
    package static let infrared = ["nir", "nir08", "swir16", "swir22"]
    /// A larger fraction of low values in a band contradicts an offset of −1000.
    private static let maxLowFraction = 0.02
    /// Fewer pixels than this prove nothing.
    private static let minPixels = 200
    /// The digital numbers that mean a reflectance near zero if the offset of 1000 is included.
    private static let nearZero = 700.0...1300

    let finding: Finding
    /// Whether an infrared band could change the finding.
    let needsInfrared: Bool

    /// - Parameter bands: samples of one area by common name, with 0 for nodata. Their sizes may differ.
    init(_ bands: [String: BandSample]) {
        let infrared = Self.infrared.lazy.compactMap { bands[$0] }.first
        var valid = 0
        var unexplainedFraction = 0.0
        var belowFraction = 0.0
        for (name, threshold) in Self.visible {
            guard let sample = bands[name] else { continue }
            var count = 0
            var below = 0
            var unexplained = 0
            countUp(to: sample.values.count) { index in
                guard let value = Self.number(sample.values[index]) else { return }
                count += 1
                guard value < threshold else { return }
                below += 1
                // Clear water and deep shadow may truly be negative, and their infrared is then near zero.
                let infraredValue = infrared?.value(at: index, of: sample) ?? 0
                if !Self.nearZero.contains(infraredValue > 0 ? infraredValue : value) { unexplained += 1 }
            }
            valid = max(valid, count)
            guard count >= Self.minPixels else { continue }
            unexplainedFraction = max(unexplainedFraction, Double(unexplained) / Double(count))
            belowFraction = max(belowFraction, Double(below) / Double(count))
        }
        needsInfrared = infrared == nil && belowFraction > Self.maxLowFraction
        finding =
            valid < Self.minPixels
            ? .inconclusive
            : unexplainedFraction > Self.maxLowFraction
                ? .absent : Self.provesOffsetIncluded(bands, infrared) ? .added : .inconclusive
    }

    /// Returns whether the samples prove that the offset of 1000 is included: almost no visible value is
    /// below 1000, yet many pixels are as dark as only water and vegetation are, with infrared values to
    /// match.
    private static func provesOffsetIncluded(_ bands: [String: BandSample], _ infrared: BandSample?) -> Bool {
        let samples = visible.keys.compactMap { bands[$0] }
        guard samples.count == visible.count, let infrared, let first = samples.first else { return false }
        var valid = 0
        var low = 0
        var dark = 0
        let (second, third) = (samples[1], samples[2])
        countUp(to: first.values.count) { index in
            guard let a = number(first.values[index]), let b = number(second.value(at: index, of: first)),
                let c = number(third.value(at: index, of: first)),
                let infraredValue = number(infrared.value(at: index, of: first))
            else { return }
            let (highest, lowest) = (max(max(a, b), c), min(min(a, b), c))
            valid += 1
            if lowest < 1000 { low += 1 }
            if highest < 1600, infraredValue < 1300 || infraredValue > 1.6 * highest { dark += 1 }
        }
        // Under 0.2 % of the pixels may be below 1000, and over 5 % must be dark.
        return valid >= minPixels && low * 500 < valid && dark * 20 > valid
    }

    /// Returns a sample's signed value, or nil for nodata. Sentinel-2 values end at 32767, so higher ones
    /// wrapped around when 1000 was subtracted.
    private static func number(_ value: Double) -> Double? {
        guard value.isFinite, value > 0, value != 65_535 else { return nil }
        return value > 32_767 ? value - 65_536 : value
    }
}

extension BandSample {
    /// Returns the value at a pixel of another sample, which covers the same area at any resolution.
    fileprivate func value(at index: Int, of other: BandSample) -> Double {
        let (x, y) = (index % other.columns, index / other.columns)
        return values[y * rows / other.rows * columns + x * columns / other.columns]
    }
}
