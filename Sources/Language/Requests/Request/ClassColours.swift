// Assigns colours to an output. Classes get distinct colours in place of a colour ramp (Outputs.md, Images).

extension OutputLayer {
    /// Consecutive colours differ in brightness as well as in hue.
    private static let baseColours: [RGB] = [
        0x2E7D46, 0xF0C53A, 0x3573B9, 0xD9582B, 0x9FD4E8, 0x7A4A9E, 0xA9CF6B, 0x7C5233, 0xEE9FC0, 0x1F9E9A,
        0x9C1F45, 0xB5B5B5,
    ].map(RGB.init(code:))

    /// The classes with their palette entries. Entries follow the class values if their range fits in a byte.
    public var legend: [(member: OutputClass, entry: Int, colour: RGB)] {
        let values = classes?.map(\.value) ?? []
        guard let classes, let low = values.min(), let high = values.max() else { return [] }
        return classes.enumerated().map { index, member in
            let round = index / Self.baseColours.count
            let base = Self.baseColours[index % Self.baseColours.count]
            // When the base colours repeat, each round shifts the channels by different odd amounts.
            func shifted(_ level: UInt8, _ step: Int) -> UInt8 { level &+ UInt8(round * step % 256) }
            let colour = RGB(shifted(base.red, 97), shifted(base.green, 59), shifted(base.blue, 151))
            let entry = 1 + (high - low < 255 ? member.value - low : index)
            return (member, entry, member.colour.map(RGB.init(code:)) ?? colour)
        }
    }

    /// The palette of the output's 8-bit image.
    public var palette: Palette {
        guard classes != nil else { return colormap.palette }
        let colours = Dictionary(legend.map { ($0.entry, $0.colour) }) { first, _ in first }
        return Palette(
            anchors: (1...255).map { Palette.Anchor(entry: $0, colour: colours[$0] ?? RGB(0, 0, 0)) })
    }
}

extension RGB {
    /// Takes the colour 0xRRGGBB.
    package init(code: Int) {
        self.init(UInt8(code >> 16 & 255), UInt8(code >> 8 & 255), UInt8(code & 255))
    }

    /// The colour in CSS notation: `#rrggbb`.
    public var hex: String {
        "#" + [red, green, blue].map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
}
