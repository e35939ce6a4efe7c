/// Short names for five well-known encodings of quality bands. Stored plans and the cache keys of tasks use
/// them, so they never change. Product profiles define the masks, and plans store any other `MaskCoding` in
/// full.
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

    /// Help text that explains how quality flags map to the classes of the `mask` option.
    public static let meaning =
        "Landsat's QA_PIXEL and HLS's Fmask are mapped to these classes: fill 0, shadow 3, water 6, near "
        + "cloud 8, cloud 9, cirrus 10, snow 11"

    /// Returns nil for a coding without a short name.
    public init?(_ coding: MaskCoding) {
        guard let known = Self.byCoding[coding] else { return nil }
        self = known
    }

    private static let byCoding = Dictionary(uniqueKeysWithValues: allCases.map { ($0.coding, $0) })

    /// The full coding. If a pixel has several flags, the most severe one wins.
    public var coding: MaskCoding {
        typealias Flag = MaskCoding.Flag
        func bits(_ flags: KeyValuePairs<MaskCoding.Meaning, Int>) -> [Flag] {
            flags.map { Flag($0.key, bits: [$0.value]) }
        }
        func listed(_ meanings: [MaskCoding.Meaning]) -> [Flag] {
            meanings.enumerated().map { Flag($0.element, values: [$0.offset]) }
        }
        let (nodataAt0, nodataAt255) = (Flag(.nodata, values: [0]), Flag(.nodata, values: [255]))
        switch self {
        case .qaPixel:
            return MaskCoding(
                [nodataAt0]
                    + bits([
                        .nodata: 0, .cloud: 3, .cirrus: 2, .shadow: 4, .nearCloud: 1, .snow: 5, .water: 7,
                    ]))
        case .pixelQA:
            let cirrus = Flag(.cirrus, bits: [8, 9], values: [3])
            return MaskCoding(
                [nodataAt0] + bits([.nodata: 0, .cloud: 5]) + [cirrus]
                    + bits([.shadow: 3, .snow: 4, .water: 2]))
        case .fmask:
            return MaskCoding(
                [nodataAt255] + bits([.cloud: 1, .cirrus: 0, .shadow: 3, .nearCloud: 2, .snow: 4, .water: 5]))
        case .fmaskClasses:
            return MaskCoding(listed([.nodata, .clear, .cloud, .shadow, .snow, .water]), otherwise: .unknown)
        case .fmaskCodes:
            return MaskCoding(
                [nodataAt255] + listed([.clear, .water, .shadow, .snow, .cloud]), otherwise: .unknown)
        }
    }
}
