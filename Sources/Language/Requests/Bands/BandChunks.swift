/// Describes the chunk layout of the data cube that contains a band (Cubes.md).
public struct BandChunks: Codable, Hashable, Sendable {
    public let columns: Int
    public let rows: Int
    /// The number of bands in a chunk.
    public let depth: Int
    /// The number of bands in the cube.
    public let count: Int
    /// Is true for a NetCDF or Zarr variable, and false for a raster with one band per date.
    public let isVariable: Bool

    /// The maximum size of a decoded chunk.
    public static let maxBytes = 0xFFFF_FFFF
    /// Small chunks are decoded in groups of up to this size.
    public static let tileBytes = 8 << 20

    public init(columns: Int, rows: Int, depth: Int, count: Int, isVariable: Bool) {
        self.columns = columns
        self.rows = rows
        self.depth = depth
        self.count = count
        self.isVariable = isVariable
    }

    /// Samples in a chunk.
    public var samples: Int { columns * rows * depth }

    package var isValid: Bool {
        min(columns, rows, depth, count) >= 1
            && Double(columns) * Double(rows) * Double(depth) <= Double(Self.maxBytes)
    }
}

/// Supports bands in data cubes, such as NetCDF or Zarr, where one file holds many dates.
extension Band {
    /// The band's key in the block cache. A cube's dates get separate keys, because different tasks read
    /// them.
    public var cacheName: String { chunks == nil ? file.address : cacheName(of: number) }

    /// Returns the cache key of another band in the same cube.
    public func cacheName(of number: Int) -> String { "\(file.address)#\(number)" }
}
