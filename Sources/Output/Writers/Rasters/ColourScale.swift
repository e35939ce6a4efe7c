public import Mosaic

/// What the samples of a picture of three bands mean: value = scale · sample + offset.
public struct ColourScale: Sendable {
    /// The samples that the range of a stretched picture spans. Values beyond it keep as much room at either
    /// end.
    static let stretch = 20_001...40_001

    public private(set) var (scale, offset) = (ColourPixel.scale, 0.0)
    public private(set) var names = ["red", "green", "blue"]
    private var isStretched = false

    /// That of true colour.
    public init() {}

    public init(_ index: SpectralIndex) {
        (names, isStretched) = (index.channels ?? names, index.isStretched == true)
        guard isStretched else { return }
        scale = (index.range.high - index.range.low) / Double(Self.stretch.count - 1)
        offset = index.range.low - Double(Self.stretch.lowerBound) * scale
    }

    func pixel(_ red: Float, _ green: Float, _ blue: Float) -> ColourPixel {
        func own(_ value: Float) -> Float {
            isStretched ? Float((Double(value) - offset) / scale * ColourPixel.scale) : value
        }
        return ColourPixel(reflectance: own(red), own(green), own(blue))
    }
}
