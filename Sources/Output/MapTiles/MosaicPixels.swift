public import Basics
import CGDAL
import Files
import Formats
import Writers

/// Reads a mosaic's pixels as floats, at full resolution or from an overview. True-colour pixels are packed
/// as 0xRRGGBB. Implementations are not thread-safe.
public protocol MosaicPixels: AnyObject {
    var grid: Grid { get }
    /// The coarsest level. A pixel of level n is 2ⁿ full-resolution pixels wide.
    var deepestLevel: Int { get }
    /// Fills `target` with a window of a level, in pixels of that level. Rows are contiguous, and nodata is
    /// NaN.
    ///
    /// - Throws: `RasterError` when the pixels cannot be read.
    func read(_ window: PixelWindow, level: Int, into target: UnsafeMutablePointer<Float>) throws
}

extension MosaicPixels {
    /// Returns the window that covers a whole level.
    package func window(ofLevel level: Int) -> PixelWindow {
        PixelWindow(
            x: 0, y: 0, width: max(1, (grid.columns + (1 << level) - 1) >> level),
            height: max(1, (grid.rows + (1 << level) - 1) >> level))
    }
}

/// A finished COG with its overviews, read with GDAL.
public final class CogPixels: MosaicPixels {
    public let grid: Grid
    private let dataset: Dataset
    /// The first band at each level, starting with full resolution.
    private let bands: [GDALRasterBandH]
    private let isTrueColour, isStretched: Bool

    /// The coarsest overview.
    public var deepestLevel: Int { bands.count - 1 }

    /// - Parameter grid: the grid of the job that wrote the file.
    /// - Throws: `RasterError` if the file is missing or its size differs from the grid's.
    public init(path: String, grid: Grid) throws {
        dataset = try Dataset(opening: path)
        guard dataset.size == (grid.columns, grid.rows) else {
            throw RasterError(
                "\(path) has \(dataset.size.columns) × \(dataset.size.rows) pixels, but its job has "
                    + "\(grid.columns) × \(grid.rows); resume the job to write the file again"
            )
        }
        let band = try dataset.band(1)
        isTrueColour = dataset.bandCount == 3
        isStretched = GDALGetRasterOffset(band, nil) != 0
        bands =
            [band]
            + (0..<GDALGetOverviewCount(band)).compactMap { GDALGetOverview(band, $0) }
        self.grid = grid
    }

    /// Fills `target` with a window of a level, with NaN for nodata.
    public func read(_ window: PixelWindow, level: Int, into target: UnsafeMutablePointer<Float>) throws {
        let band = bands[level]
        let (width, height) = (Int(GDALGetRasterBandXSize(band)), Int(GDALGetRasterBandYSize(band)))
        let whole = PixelWindow(x: 0, y: 0, width: width, height: height)
        precondition(whole.contains(window), "\(window) of \(width) × \(height) pixels")
        let outcome = GDALRuntime.capturing {
            isTrueColour
                ? readColours(window, level: level, into: target)
                : GDALRasterIO(
                    band, GF_Read, Int32(window.x), Int32(window.y), Int32(window.width),
                    Int32(window.height), target, Int32(window.width), Int32(window.height), GDT_Float32, 0,
                    0)
        }
        guard outcome.value == CE_None else {
            throw RasterError(
                "cannot read \(dataset.address): \(outcome.message ?? "GDAL gave no reason"); "
                    + "resume the job to write the file again")
        }
        if !isTrueColour { Self.unscale(target, count: window.count, of: bands[0]) }
    }

    /// Turns the numbers of an integer band into physical values, with NaN for nodata.
    static func unscale(_ values: UnsafeMutablePointer<Float>, count: Int, of band: GDALRasterBandH) {
        guard GDALGetRasterDataType(band) != GDT_Float32 else { return }
        let (scale, offset) = (GDALGetRasterScale(band, nil), GDALGetRasterOffset(band, nil))
        let nodata = Float(GDALGetRasterNoDataValue(band, nil))
        for index in 0..<count {
            values[index] = values[index] == nodata ? .nan : Float(Double(values[index]) * scale + offset)
        }
    }

    private func readColours(
        _ window: PixelWindow, level: Int, into target: UnsafeMutablePointer<Float>
    ) -> CPLErr {
        let pixels = UnsafeMutablePointer<ColourPixel>.allocate(capacity: window.count)
        defer { pixels.deallocate() }
        let (width, height) = (Int32(window.width), Int32(window.height))
        for number in 0..<3 {
            let whole = GDALGetRasterBand(dataset.handle, Int32(number + 1))
            let band = level == 0 ? whole : GDALGetOverview(whole, Int32(level - 1))
            let result = GDALRasterIO(
                band, GF_Read, Int32(window.x), Int32(window.y), width, height,
                UnsafeMutableRawPointer(pixels) + 2 * number, width, height, GDT_UInt16, 6, 6 * width)
            guard result == CE_None else { return result }
        }
        for pixel in 0..<window.count {
            target[pixel] = ColourImage.packed(pixels[pixel], isStretched: isStretched)
        }
        return CE_None
    }
}
