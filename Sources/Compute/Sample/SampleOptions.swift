/// The file format of the synthetic Sentinel-2 granules that `arbutus sample` writes.
public enum SampleFormat: String, CaseIterable, Codable, Sendable {
    /// A folder of cloud-optimised GeoTIFF bands with a STAC item, as Earth Search offers them.
    case cog
    /// A SAFE folder with JPEG 2000 bands, as ESA ships products.
    case safe
}

/// The options of `arbutus sample`.
public struct SampleOptions: Hashable, Sendable {
    /// Width and height of a granule in pixels of 10 m: even, 64 to 10980 (a whole Sentinel-2 tile).
    public var size: Int
    /// The number of acquisitions, 1 to 12. They are five days apart and alternate between two tiles.
    public var granules: Int
    /// The random seed for the terrain and the weather.
    public var seed: UInt32
    public var format: SampleFormat
    /// Puts the second tile into the next UTM zone, so that a mosaic of the two must warp one.
    public var warp: Bool
    public var outputFolder: String
    /// Whether a sample that already lies in the output folder is replaced.
    public var force: Bool

    public init(
        outputFolder: String, size: Int = 1098, granules: Int = 2, seed: UInt32 = 1,
        format: SampleFormat = .cog,
        warp: Bool = false, force: Bool = false
    ) {
        self.outputFolder = outputFolder
        self.size = size
        self.granules = granules
        self.seed = seed
        self.format = format
        self.warp = warp
        self.force = force
    }

    /// Validates the options.
    ///
    /// - Throws: `SampleError` if the size or the number of granules is invalid.
    public func check() throws {
        guard (64...10_980).contains(size), size.isMultiple(of: 2) else {
            throw SampleError(
                "invalid size \(size): use an even number of 10 m pixels from 64 to 10980")
        }
        guard (1...12).contains(granules) else {
            throw SampleError("invalid number of granules \(granules): use 1 to 12")
        }
    }
}

/// An error in creating a sample. Its message gives the cause and the remedy.
public struct SampleError: Error, Hashable, Sendable, CustomStringConvertible {
    public let description: String

    public init(_ description: String) { self.description = description }
}
