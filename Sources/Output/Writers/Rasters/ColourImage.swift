import Foundation

/// Converts true-colour reflectance to 8-bit RGB. One fixed tone curve applies everywhere, so that scenes and
/// dates are comparable without any settings.
///
/// Forest reflects 2 to 6 % of visible light, fields and towns 5 to 30 %, snow and clouds 60 % and more. A
/// linear stretch would leave forest nearly black or saturate snow, so the curve is steep for dark values and
/// flat for bright ones.
public enum ColourImage {
    /// The control points of the piecewise linear curve: reflectance in units of 0.0001, and brightness.
    private static let curve: [(sample: Int, level: Int)] = [
        (0, 0), (200, 24), (500, 66), (1000, 110), (2000, 162), (3000, 194), (5000, 226), (8000, 246),
        (12_000, 255),
    ]

    /// The brightness of each sample value. Only nodata maps to 0, because black is transparent.
    static let brightness: [UInt8] = (0...Int(UInt16.max)).map { sample in
        guard sample > 0 else { return 0 }
        guard let end = curve.firstIndex(where: { $0.sample >= sample }) else { return 255 }
        let (from, to) = (curve[end - 1], curve[end])
        let span = to.sample - from.sample
        return UInt8(
            max(1, from.level + ((to.level - from.level) * (sample - from.sample) + span / 2) / span))
    }

    /// The linear brightness table for values other than reflectance.
    private static let linear: [UInt8] = (0...Int(UInt16.max)).map { sample in
        let level = 255 * (sample - ColourScale.stretch.lowerBound) / (ColourScale.stretch.count - 1)
        return sample == 0 ? 0 : UInt8(clamping: max(1, level))
    }

    /// Packs a pixel's colour as the integer 0xRRGGBB, which a float holds exactly, or NaN for nodata. Map
    /// tiles use nearest-neighbour sampling, so they can treat colours like any other value.
    package static func packed(_ pixel: ColourPixel, isStretched: Bool = false) -> Float {
        guard pixel.isValid else { return .nan }
        func level(_ sample: UInt16) -> Int { Int((isStretched ? linear : brightness)[Int(sample)]) }
        return Float(level(pixel.red) << 16 | level(pixel.green) << 8 | level(pixel.blue))
    }

    /// A packed colour as web pages write it: `#rrggbb`.
    public static func text(_ colour: Float) -> String { String(format: "#%06x", Int(colour)) }

    /// Unpacks colours to interleaved RGB bytes. Nodata becomes black.
    package static func unpacked(_ colours: [Float]) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: 3 * colours.count)
        for (index, colour) in colours.enumerated() where !colour.isNaN {
            let number = Int(colour)
            bytes[3 * index] = UInt8(truncatingIfNeeded: number >> 16)
            bytes[3 * index + 1] = UInt8(truncatingIfNeeded: number >> 8)
            bytes[3 * index + 2] = UInt8(truncatingIfNeeded: number)
        }
        return bytes
    }

    /// Writes red, green and blue of `count` pixels side by side.
    package static func draw(
        _ pixels: UnsafePointer<ColourPixel>, count: Int, isStretched: Bool = false,
        into target: UnsafeMutablePointer<UInt8>
    ) {
        (isStretched ? linear : brightness).withUnsafeBufferPointer { table in
            for pixel in 0..<count {
                target[3 * pixel] = table[Int(pixels[pixel].red)]
                target[3 * pixel + 1] = table[Int(pixels[pixel].green)]
                target[3 * pixel + 2] = table[Int(pixels[pixel].blue)]
            }
        }
    }
}
