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

    /// The SCL class of each sample from 0 to 65535.
    public var classes: [UInt8] { Self.tables[self, default: []] }

    private static let tables = Dictionary(
        uniqueKeysWithValues: allCases.map { flags in (flags, (0...65_535).map(flags.sclClass)) })

    /// The SCL class of a sample. Of several flags the one counts that hides most.
    func sclClass(of sample: Int) -> UInt8 {
        func has(_ bit: Int) -> Bool { sample >> bit & 1 == 1 }
        switch self {
        case .qaPixel:
            return Self.first(
                fill: has(0) || sample == 0, cloud: has(3), cirrus: has(2), shadow: has(4), nearCloud: has(1),
                snow: has(5),
                water: has(7))
        case .pixelQA:
            return Self.first(
                fill: has(0) || sample == 0, cloud: has(5), cirrus: has(8) && has(9), shadow: has(3),
                nearCloud: false,
                snow: has(4), water: has(2))
        case .fmask:
            return Self.first(
                fill: sample == 255, cloud: has(1), cirrus: has(0), shadow: has(3), nearCloud: has(2),
                snow: has(4), water: has(5))
        case .fmaskClasses: return Self.listed([0, Self.clear, 9, 3, 11, 6], sample)
        case .fmaskCodes: return sample == 255 ? 0 : Self.listed([Self.clear, 6, 3, 11, 9], sample)
        }
    }

    /// An unknown class is one that every mask hides.
    private static func listed(_ classes: [UInt8], _ sample: Int) -> UInt8 {
        classes.indices.contains(sample) ? classes[sample] : 255
    }

    private static func first(
        fill: Bool, cloud: Bool, cirrus: Bool, shadow: Bool, nearCloud: Bool, snow: Bool, water: Bool
    ) -> UInt8 {
        fill ? 0 : cloud ? 9 : cirrus ? 10 : shadow ? 3 : nearCloud ? 8 : snow ? 11 : water ? 6 : clear
    }

    /// Land without a flag: a class that masks seldom name.
    private static let clear: UInt8 = 5

    /// What a class means where flags gave it.
    func name(of value: UInt8) -> String? { [Self.clear: "clear", 8: "near cloud"][value] }
}
