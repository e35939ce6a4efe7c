import CKernels
public import Platform

/// A pixel type that output GeoTIFFs can store and downsample for their overviews.
public protocol OutputPixel: Sendable, BitwiseCopyable {
    /// The nodata value.
    static var missing: Self { get }

    /// Whether none of `count` pixels has data.
    static func areMissing(_ pixels: UnsafePointer<Self>, count: Int) -> Bool

    /// Halves rows × columns pixels, odd edges rounded up: each is the mean of the valid ones among its
    /// 2 × 2. Strides count pixels.
    static func halve(
        _ pixels: UnsafePointer<Self>, stride: Int, columns: Int, rows: Int,
        into target: UnsafeMutablePointer<Self>, stride targetStride: Int)
}

extension OutputPixel {
    /// Downsamples by two. Discrete values, such as dates and classes, cannot be averaged, so the first valid
    /// pixel of each 2 × 2 is kept.
    package static func halve(
        _ pixels: UnsafePointer<Self>, isDiscrete: Bool, stride: Int, columns: Int, rows: Int,
        into target: UnsafeMutablePointer<Self>, stride targetStride: Int
    ) {
        guard isDiscrete, let values = pixels as? UnsafePointer<Float>,
            let out = target as? UnsafeMutablePointer<Float>
        else {
            return halve(
                pixels, stride: stride, columns: columns, rows: rows, into: target, stride: targetStride)
        }
        arb_overview_sample(values, stride, columns, rows, out, targetStride)
    }
}

extension Float: OutputPixel {
    /// Float rasters use NaN as nodata.
    public static var missing: Float { .nan }

    /// Whether all are NaN.
    public static func areMissing(_ pixels: UnsafePointer<Float>, count: Int) -> Bool {
        arb_all_nan(pixels, count, count, 1) != 0
    }

    /// Averages in float32, adding in a fixed order.
    public static func halve(
        _ pixels: UnsafePointer<Float>, stride: Int, columns: Int, rows: Int,
        into target: UnsafeMutablePointer<Float>, stride targetStride: Int
    ) {
        arb_overview(pixels, stride, columns, rows, target, targetStride)
    }
}

/// Encodes the blocks of an output's GeoTIFF: 512 x 512 pixels, compressed, between the size leader and the
/// trailer of GDAL's COG layout. Reused for all blocks of a worker; not thread-safe.
public protocol BlockCoder<Pixel>: AnyObject {
    associatedtype Pixel: OutputPixel

    /// Appends a block of `rows` x `columns` pixels (1...512 each; rows are `stride` pixels apart) to `sink`.
    /// A smaller block is padded to 512 x 512 with nodata on the right and at the bottom.
    ///
    /// - Returns: the number of bytes appended, or nil for a sparse block (all nodata), which is not written.
    func encode(
        _ pixels: UnsafePointer<Pixel>, stride: Int, columns: Int, rows: Int, into sink: ByteSink
    ) -> Int?
}

extension FloatBlockCoder: BlockCoder {}

extension ByteSink {
    /// Appends a block's payload in GDAL's frame: its length, the payload, and its last 4 bytes once more.
    ///
    /// - Parameter payload: appends it and returns its length.
    /// - Returns: the bytes appended.
    func appendFramed(_ payload: () -> Int) -> Int {
        let start = count
        append([0, 0, 0, 0])
        let length = payload()
        patch(littleEndian: UInt32(length), at: start)
        append([UInt8](bytes.suffix(4)))
        return length + FloatBlockCoder.frame
    }
}
