/// The short names that stored plans and the keys of tasks have for five codings. They never change: what a
/// product's mask means is in the profiles, and a plan has any other coding in full.
public enum QualityFlags: String, Codable, CaseIterable, Sendable {
    /// `QA_PIXEL` of Landsat Collection 2 (USGS, Landsat 8-9 Collection 2 Level 2 Science Product Guide).
    case qaPixel
    /// `pixel_qa` of Landsat Collection 1.
    case pixelQA
    /// `Fmask` of Harmonized Landsat and Sentinel-2 (NASA, HLS Product User Guide, version 2.0).
    case fmask
    /// Fmask as classes: 0 no data, 1 clear, 2 cloud, 3 shadow, 4 snow, 5 water (python-fmask, Digital
    /// Earth).
    case fmaskClasses
    /// Fmask as its authors' program writes it: 0 land, 1 water, 2 shadow, 3 snow, 4 cloud, 255 no data.
    case fmaskCodes

    /// How `mask` speaks of flags.
    public static let meaning =
        "Landsat's QA_PIXEL and HLS's Fmask are read as fill 0, shadow 3, water 6, near cloud "
        + "8, cloud 9, cirrus 10, snow 11"

    /// nil for a coding without a short name.
    public init?(_ coding: MaskCoding) {
        guard let known = Self.byCoding[coding] else { return nil }
        self = known
    }

    private static let byCoding = Dictionary(uniqueKeysWithValues: allCases.map { ($0.coding, $0) })

    /// What its samples say. Of several flags the one counts that hides most.
    public var coding: MaskCoding {
        typealias Flag = MaskCoding.Flag
        func bits(_ flags: KeyValuePairs<MaskCoding.Meaning, Int>) -> [Flag] {
            flags.map { Flag($0.key, bits: [$0.value]) }
        }
        func listed(_ meanings: [MaskCoding.Meaning]) -> [Flag] {
            meanings.enumerated().map { Flag($0.element, values: [$0.offset]) }
        }
        let (zero, top) = (Flag(.nodata, values: [0]), Flag(.nodata, values: [255]))
        switch self {
        case .qaPixel:
            return MaskCoding(
                [zero]
                    + bits([
                        .nodata: 0, .cloud: 3, .cirrus: 2, .shadow: 4, .nearCloud: 1, .snow: 5, .water: 7,
                    ]))
        case .pixelQA:
            let cirrus = Flag(.cirrus, bits: [8, 9], values: [3])
            return MaskCoding(
                [zero] + bits([.nodata: 0, .cloud: 5]) + [cirrus] + bits([.shadow: 3, .snow: 4, .water: 2]))
        case .fmask:
            return MaskCoding(
                [top] + bits([.cloud: 1, .cirrus: 0, .shadow: 3, .nearCloud: 2, .snow: 4, .water: 5]))
        case .fmaskClasses:
            return MaskCoding(listed([.nodata, .clear, .cloud, .shadow, .snow, .water]), otherwise: .unknown)
        case .fmaskCodes:
            return MaskCoding([top] + listed([.clear, .water, .shadow, .snow, .cloud]), otherwise: .unknown)
        }
    }
}
