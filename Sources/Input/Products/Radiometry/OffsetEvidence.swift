import Mosaic
import Raster

/// What the samples of a scene say of the 1000 that Sentinel-2 adds to its numbers since baseline 04.00
/// (Radiometry.md, Guard). Pure.
struct OffsetEvidence {
    enum Finding: Equatable {
        /// The 1000 are in the samples.
        case added
        /// They are not: they were taken out, or never added.
        case absent
        /// Bright land, clouds and a handful of pixels prove nothing.
        case open
    }

    /// Bands in which land is dark, and what is too low for each where 1000 was added. Blue is a little below
    /// zero over dark forests, too.
    static let visible = ["red": 1000.0, "green": 1000, "blue": 800]
    /// Bands in which water and shadow are black.
    static let infrared = ["nir", "nir08", "swir16", "swir22"]
    /// More than this share of low numbers in a band contradicts an offset of −1000.
    private static let limit = 0.02
    /// Fewer pixels than this prove nothing.
    private static let fewest = 200
    /// Numbers around 1000 are a reflectance close to zero, where 1000 was added.
    private static let nearZero = 700.0...1300

    let finding: Finding
    /// Whether an infrared band could change the finding.
    let asksInfrared: Bool

    /// - Parameters:
    /// - bands: samples of the same place by common name, 0 where there is no data; in more or fewer pixels.
    init(_ bands: [String: BandSample]) {
        let infrared = Self.infrared.lazy.compactMap { bands[$0] }.first
        var valid = 0
        var (share, lowShare) = (0.0, 0.0)
        for (name, least) in Self.visible {
            guard let sample = bands[name] else { continue }
            var (found, all, low) = (0, 0, 0)
            countUp(to: sample.values.count) { place in
                guard let value = Self.number(sample.values[place]) else { return }
                found += 1
                guard value < least else { return }
                all += 1
                // Clear water and deep shadow may truly lie below zero; their infrared is close to it.
                let witness = infrared?.value(at: place, of: sample) ?? 0
                if !Self.nearZero.contains(witness > 0 ? witness : value) { low += 1 }
            }
            valid = max(valid, found)
            guard found >= Self.fewest else { continue }
            share = max(share, Double(low) / Double(found))
            lowShare = max(lowShare, Double(all) / Double(found))
        }
        asksInfrared = infrared == nil && lowShare > Self.limit
        finding =
            valid < Self.fewest
            ? .open : share > Self.limit ? .absent : Self.showsAdded(bands, infrared) ? .added : .open
    }

    /// Whether 1000 must have been added: no band has a low number, and much is dark in all visible bands as
    /// only water and plants are, with infrared to match.
    private static func showsAdded(_ bands: [String: BandSample], _ infrared: BandSample?) -> Bool {
        let samples = visible.keys.compactMap { bands[$0] }
        guard samples.count == visible.count, let infrared, let first = samples.first else { return false }
        var (valid, low, dark) = (0, 0, 0)
        let (second, third) = (samples[1], samples[2])
        countUp(to: first.values.count) { place in
            guard let a = number(first.values[place]), let b = number(second.value(at: place, of: first)),
                let c = number(third.value(at: place, of: first)),
                let other = number(infrared.value(at: place, of: first))
            else { return }
            let (highest, lowest) = (max(max(a, b), c), min(min(a, b), c))
            valid += 1
            if lowest < 1000 { low += 1 }
            if highest < 1600, other < 1300 || other > 1.6 * highest { dark += 1 }
        }
        return valid >= fewest && low * 500 < valid && dark * 20 > valid
    }

    /// A sample as the number that it was; nil for no data. Sentinel-2 counts to 32767: what is higher was
    /// below zero when 1000 was taken out of it.
    private static func number(_ value: Double) -> Double? {
        guard value.isFinite, value > 0, value != 65_535 else { return nil }
        return value > 32_767 ? value - 65_536 : value
    }
}

extension BandSample {
    /// The value at the place of another sample's pixel, of the same area in more or fewer pixels.
    fileprivate func value(at index: Int, of other: BandSample) -> Double {
        let (x, y) = (index % other.columns, index / other.columns)
        return values[y * rows / other.rows * columns + x * columns / other.columns]
    }
}
