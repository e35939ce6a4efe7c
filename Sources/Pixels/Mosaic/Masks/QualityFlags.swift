/// Classifications that are bit fields, or have other classes than SCL. They count as the SCL classes that
/// mean the same, so that one mask fits scenes of all sensors.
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

    /// The kind of a band by its name, or by that of its file or asset; nil for any other name.
    public init?(naming name: String) {
        let tokens = name.lowercased().split { !$0.isLetter && !$0.isNumber }
        let words =
            tokens.last.map { ["tif", "tiff", "jp2", "img", "vrt"].contains($0) } == true
            ? tokens.dropLast() : tokens[...]
        switch words.suffix(2).joined(separator: "_") {
        case "qa_pixel": self = .qaPixel
        case "pixel_qa": self = .pixelQA
        default:
            guard words.last == "fmask" else { return nil }
            self = .fmask
        }
    }

    /// Which of its three forms a band has that is called Fmask and is not of HLS.
    ///
    /// - Parameters:
    ///   - counts: how many samples of a coarse look have each value.
    ///   - nodata: the value that the file names for no data.
    public static func formOfFmask(_ counts: [Int: Int], nodata: Double?) -> QualityFlags {
        // HLS counts the aerosol in the two highest bits, and never sets the lowest one.
        guard !counts.keys.contains(where: { (6..<255).contains($0) }) else { return .fmask }
        if counts[5] != nil || nodata == 0 { return .fmaskClasses }
        if counts[255] != nil || nodata == 255 { return .fmaskCodes }
        return counts[0, default: 0] > counts[1, default: 0] ? .fmaskCodes : .fmaskClasses
    }

    /// For people.
    public var title: String {
        switch self {
        case .qaPixel: "Landsat's QA_PIXEL"
        case .pixelQA: "pixel_qa of Landsat's Collection 1"
        case .fmask: "Fmask as bits"
        case .fmaskClasses: "Fmask with 1 as clear"
        case .fmaskCodes: "Fmask with 0 as clear"
        }
    }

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
