// The colours of an output, which for classes are no ramp (Outputs.md, Picture).

extension SpectralIndex {
    /// Neighbours differ in brightness as well as in hue.
    private static let distinct: [RGB] = [
        0x2E7D46, 0xF0C53A, 0x3573B9, 0xD9582B, 0x9FD4E8, 0x7A4A9E, 0xA9CF6B, 0x7C5233, 0xEE9FC0, 0x1F9E9A,
        0x9C1F45, 0xB5B5B5,
    ].map { (code: Int) in RGB(UInt8(code >> 16), UInt8(code >> 8 & 255), UInt8(code & 255)) }

    /// Its classes with their entries in the palette. These follow the values, where a byte can span them.
    public var legend: [(member: OutputClass, entry: Int, colour: RGB)] {
        let values = classes?.map(\.value) ?? []
        guard let classes, let low = values.min(), let high = values.max() else { return [] }
        return classes.enumerated().map { place, member in
            let (round, base) = (place / Self.distinct.count, Self.distinct[place % Self.distinct.count])
            func turned(_ level: UInt8, _ step: Int) -> UInt8 { level &+ UInt8(round * step % 256) }
            let colour = RGB(turned(base.red, 97), turned(base.green, 59), turned(base.blue, 151))
            return (member, 1 + (high - low < 255 ? member.value - low : place), colour)
        }
    }

    /// The colours of its picture.
    public var palette: Palette {
        guard classes != nil else { return colormap.palette }
        let colours = Dictionary(legend.map { ($0.entry, $0.colour) }) { first, _ in first }
        return Palette(
            anchors: (1...255).map { Palette.Anchor(entry: $0, colour: colours[$0] ?? RGB(0, 0, 0)) })
    }
}

extension RGB {
    /// As web pages write it: `#rrggbb`.
    public var hex: String {
        "#" + [red, green, blue].map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
}
