/// How a band of a cube is stored together with others (Cubes.md).
public struct BandChunks: Codable, Hashable, Sendable {
    public let columns: Int
    public let rows: Int
    /// Bands in a chunk.
    public let depth: Int
    /// Bands in the cube.
    public let count: Int
    /// true: the cube is a variable of NetCDF or Zarr. false: it is a raster whose bands are dates.
    public let isVariable: Bool

    /// Bytes of a decoded chunk, at most.
    public static let maxBytes = 0xFFFF_FFFF
    /// Small chunks are decoded together, up to so many bytes.
    public static let tileBytes = 8 << 20

    public init(columns: Int, rows: Int, depth: Int, count: Int, isVariable: Bool) {
        (self.columns, self.rows, self.depth) = (columns, rows, depth)
        (self.count, self.isVariable) = (count, isVariable)
    }

    /// Samples in a chunk.
    public var samples: Int { columns * rows * depth }

    var isValid: Bool {
        min(columns, rows, depth, count) >= 1
            && Double(columns) * Double(rows) * Double(depth) <= Double(Self.maxBytes)
    }
}
