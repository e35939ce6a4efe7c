/// A colour in sRGB, 8 bits a channel.
public struct RGB: Codable, Hashable, Sendable {
    public var red: UInt8
    public var green: UInt8
    public var blue: UInt8

    public init(_ red: UInt8, _ green: UInt8, _ blue: UInt8) {
        self.red = red
        self.green = green
        self.blue = blue
    }
}

/// The 256 colours of a `Colormap`. Entry 0 is nodata (black, shown transparent); entries 1…255 run from the
/// low to the high end of the value range, linear in sRGB between anchors (Outputs.md, Images).
public struct Palette: Hashable, Sendable {
    /// A colour at one palette entry.
    public struct Anchor: Hashable, Sendable {
        /// The palette index, 1…255.
        public let entry: Int
        public let colour: RGB
    }

    /// The anchors in ascending order, from entry 1 to entry 255.
    public let anchors: [Anchor]
    /// 256 colours.
    public let entries: [RGB]

    init(anchors: [Anchor]) {
        precondition(
            anchors.first?.entry == 1 && anchors.last?.entry == 255
                && zip(anchors, anchors.dropFirst()).allSatisfy { $0.entry < $1.entry }, "anchors \(anchors)")
        self.anchors = anchors
        var entries = [RGB(0, 0, 0), anchors[0].colour]
        for (from, to) in zip(anchors, anchors.dropFirst()) {
            for entry in (from.entry + 1)...to.entry {
                let step = entry - from.entry
                let span = to.entry - from.entry
                entries.append(
                    RGB(
                        Self.between(from.colour.red, to.colour.red, step, span),
                        Self.between(from.colour.green, to.colour.green, step, span),
                        Self.between(from.colour.blue, to.colour.blue, step, span)))
            }
        }
        self.entries = entries
    }

    /// Where an anchor lies in the value range: 0 at entry 1, 1 at entry 255.
    public static func position(ofEntry entry: Int) -> Double { Double(entry - 1) / 254 }

    /// Computes a + (b − a) · step / span in integers, rounding halves up.
    private static func between(_ a: UInt8, _ b: UInt8, _ step: Int, _ span: Int) -> UInt8 {
        UInt8((2 * (Int(a) * (span - step) + Int(b) * step) + span) / (2 * span))
    }
}

extension Colormap {
    /// The colours of this map.
    public var palette: Palette {
        switch self {
        case .rdylgn: Self.rdylgnPalette
        case .grey: Self.greyPalette
        case .viridis: Self.viridisPalette
        case .blues: Self.bluesPalette
        case .water: Self.waterPalette
        case .diverging: Self.divergingPalette
        }
    }

    /// From red over yellow to green.
    private static let rdylgnPalette = make([
        (1, 165, 0, 38), (64, 248, 142, 82), (128, 254, 254, 189), (191, 134, 203, 102), (255, 0, 104, 55),
    ])

    private static let greyPalette = make([(1, 0, 0, 0), (255, 255, 255, 255)])

    /// Samples of viridis (S. van der Walt, N. Smith, matplotlib, CC0): within 2 of 255 levels of it
    /// everywhere.
    private static let viridisPalette = make([
        (1, 68, 1, 84), (30, 72, 41, 121), (59, 61, 76, 138), (120, 35, 137, 142), (147, 31, 162, 135),
        (164, 44, 178, 125), (187, 83, 197, 104), (215, 149, 216, 64), (239, 213, 226, 26),
        (247, 234, 228, 26), (255, 253, 231, 37),
    ])

    /// For NDSI: bare land brown, sand at 0, and from 0.4 on (snow; entry 179 of −1…1) blues that
    /// deepen.
    private static let bluesPalette = make([
        (1, 84, 58, 36), (64, 150, 117, 82), (128, 224, 212, 190), (178, 214, 226, 236), (179, 158, 202, 225),
        (217, 66, 146, 198), (255, 8, 48, 107),
    ])

    /// For water indices: browns below 0, darker where drier, and blues above 0, deeper where wetter. People
    /// with red-green or blue-yellow colour blindness can tell the two apart.
    private static let waterPalette = make([
        (1, 92, 56, 24), (64, 166, 120, 72), (120, 232, 216, 188), (128, 240, 236, 226), (141, 176, 208, 234),
        (178, 66, 146, 198), (255, 8, 48, 107),
    ])

    /// For changes: purples below 0, white at 0 and oranges above. Neither colour suggests good or bad, and
    /// colour-blind people can tell them apart.
    private static let divergingPalette = make([
        (1, 58, 24, 110), (64, 146, 132, 188), (128, 246, 246, 246), (191, 240, 158, 62), (255, 140, 62, 8),
    ])

    private static func make(_ rows: [(Int, UInt8, UInt8, UInt8)]) -> Palette {
        Palette(anchors: rows.map { Palette.Anchor(entry: $0.0, colour: RGB($0.1, $0.2, $0.3)) })
    }
}
