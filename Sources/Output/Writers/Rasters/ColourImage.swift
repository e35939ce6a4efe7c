import Foundation

/// The picture of true colour: 8 bits a colour, one curve for all land, so that scenes and dates compare and
/// nobody has to set anything.
///
/// Forest reflects 2 to 6 % of the light that the eye sees, fields and towns 5 to 30 %, snow and clouds 60 %
/// and more. A straight line either leaves the first nearly black or burns the last out; this curve is steep
/// for the dark and flat for the bright.
public enum ColourPicture {
    /// Ten-thousandths of reflectance, and their brightness; straight between them and from the last on.
    private static let curve = [
        (0, 0), (200, 24), (500, 66), (1000, 110), (2000, 162), (3000, 194), (5000, 226), (8000, 246),
        (12_000, 255),
    ]

    /// Brightness of each sample; at least 1 but for no data, because black is transparent.
    static let brightness: [UInt8] = (0...Int(UInt16.max)).map { sample in
        guard sample > 0 else { return 0 }
        guard let end = curve.firstIndex(where: { $0.0 >= sample }) else { return 255 }
        let (from, to) = (curve[end - 1], curve[end])
        let span = to.0 - from.0
        return UInt8(max(1, from.1 + ((to.1 - from.1) * (sample - from.0) + span / 2) / span))
    }

    /// The same for values that are no reflectance.
    private static let straight: [UInt8] = (0...Int(UInt16.max)).map { sample in
        let level = 255 * (sample - ColourScale.stretch.lowerBound) / (ColourScale.stretch.count - 1)
        return sample == 0 ? 0 : UInt8(clamping: max(1, level))
    }

    /// The colour of a pixel as a whole number, 0xRRGGBB, which a float holds exactly; NaN for no data.
    /// Map tiles pick single pixels, so they carry colours where others have values.
    static func packed(_ pixel: ColourPixel, isStretched: Bool = false) -> Float {
        guard pixel.isValid else { return .nan }
        func level(_ sample: UInt16) -> Int { Int((isStretched ? straight : brightness)[Int(sample)]) }
        return Float(level(pixel.red) << 16 | level(pixel.green) << 8 | level(pixel.blue))
    }

    /// A packed colour as web pages write it: `#rrggbb`.
    public static func text(_ colour: Float) -> String { String(format: "#%06x", Int(colour)) }

    /// Red, green and blue of packed colours side by side; black for no data.
    static func unpacked(_ colours: [Float]) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: 3 * colours.count)
        for (place, colour) in colours.enumerated() where !colour.isNaN {
            let number = Int(colour)
            bytes[3 * place] = UInt8(truncatingIfNeeded: number >> 16)
            bytes[3 * place + 1] = UInt8(truncatingIfNeeded: number >> 8)
            bytes[3 * place + 2] = UInt8(truncatingIfNeeded: number)
        }
        return bytes
    }

    /// Writes red, green and blue of `count` pixels side by side.
    static func draw(
        _ pixels: UnsafePointer<ColourPixel>, count: Int, isStretched: Bool = false,
        into target: UnsafeMutablePointer<UInt8>
    ) {
        (isStretched ? straight : brightness).withUnsafeBufferPointer { table in
            for pixel in 0..<count {
                target[3 * pixel] = table[Int(pixels[pixel].red)]
                target[3 * pixel + 1] = table[Int(pixels[pixel].green)]
                target[3 * pixel + 2] = table[Int(pixels[pixel].blue)]
            }
        }
    }
}
