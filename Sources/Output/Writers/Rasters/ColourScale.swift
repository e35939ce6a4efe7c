import CKernels
public import Requests

/// Maps the 16-bit samples of a three-band image to physical values: value = scale · sample + offset.
public struct ColourScale: Sendable {
    /// The samples to which a linearly stretched image maps its display range. An equally wide margin at each
    /// end holds the values outside that range.
    static let stretch = 20_001...40_001

    public private(set) var (scale, offset) = (ColourPixel.scale, 0.0)
    public private(set) var names = ["red", "green", "blue"]
    private var isStretched = false

    /// Creates the scale of true-colour reflectance.
    public init() {}

    public init(_ layer: OutputLayer) {
        names = layer.channels ?? names
        isStretched = layer.isStretched == true
        guard isStretched else { return }
        scale = (layer.range.high - layer.range.low) / Double(Self.stretch.count - 1)
        offset = layer.range.low - Double(Self.stretch.lowerBound) * scale
    }

    package func pixel(_ red: Float, _ green: Float, _ blue: Float) -> ColourPixel {
        func scaled(_ value: Float) -> Float {
            isStretched ? Float((Double(value) - offset) / scale * ColourPixel.scale) : value
        }
        return ColourPixel(reflectance: scaled(red), scaled(green), scaled(blue))
    }
}

extension OutputLayer {
    /// Converts values to indices into the output's palette.
    package func quantise(
        _ values: UnsafePointer<Float>, columns: Int, rows: Int, into target: UnsafeMutablePointer<UInt8>,
        rowBytes: Int
    ) {
        guard classes != nil else {
            return arb_quantise(
                values, columns, columns, rows, Float(range.low), Float(range.high), target, rowBytes)
        }
        let entries = Dictionary(legend.map { (Float($0.member.value), UInt8($0.entry)) }) { first, _ in first
        }
        var last = Float.nan
        var entry = UInt8(0)
        for row in 0..<rows {
            for column in 0..<columns {
                let value = values[row * columns + column]
                if value.bitPattern != last.bitPattern {
                    last = value
                    entry = entries[value] ?? 0
                }
                target[row * rowBytes + column] = entry
            }
        }
    }
}
