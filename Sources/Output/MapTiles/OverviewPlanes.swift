public import Basics
import CGDAL
import Files
import Formats
import Requests
import Writers

/// Reads the physical values of a finished COG at a lower resolution. It needs nothing but the file.
public enum OverviewPlanes {
    /// Returns one plane for each band, with NaN for nodata, or nil if the window is not inside the raster.
    ///
    /// - Parameter window: the pixels of the raster after it has been halved `level` times.
    /// - Throws: `RasterError` when the file cannot be read.
    public static func read(_ path: String, in window: PixelWindow, level: Int) throws -> [Float]? {
        let dataset = try Dataset(opening: path)
        func extent(_ level: Int) -> PixelWindow {
            PixelWindow(
                x: 0, y: 0, width: (dataset.size.columns - 1) >> level + 1,
                height: (dataset.size.rows - 1) >> level + 1)
        }
        guard extent(level).contains(window) else { return nil }
        let kind = GDALGetMetadataItem(dataset.handle, "KIND", nil).map { String(cString: $0) } ?? ""
        let isDiscrete = OutputKind(rawValue: kind)?.isDiscrete == true
        return try (0..<dataset.bandCount).flatMap { index in
            let band = try dataset.band(index + 1)
            // A file has no overview smaller than a block, so its last level is halved further here.
            let stored = min(level, Int(GDALGetOverviewCount(band)))
            let factor = 1 << (level - stored)
            let part = PixelWindow(
                x: window.x * factor, y: window.y * factor, width: window.width * factor,
                height: window.height * factor
            ).intersection(extent(stored))
            var image = (
                pixels: try values(of: band, level: stored, in: part, path), columns: part.width,
                rows: part.height
            )
            for _ in stored..<level {
                image = Overview.halved(
                    image.pixels, columns: image.columns, rows: image.rows, isDiscrete: isDiscrete)
            }
            return image.pixels
        }
    }

    private static func values(of band: GDALRasterBandH, level: Int, in window: PixelWindow, _ path: String)
        throws -> [Float]
    {
        var values = [Float](repeating: .nan, count: window.count)
        let width = Int32(window.width)
        let height = Int32(window.height)
        let outcome = GDALRuntime.capturing {
            GDALRasterIO(
                level == 0 ? band : GDALGetOverview(band, Int32(level - 1)), GF_Read, Int32(window.x),
                Int32(window.y), width, height, &values, width, height, GDT_Float32, 0, 0)
        }
        guard outcome.value == CE_None else {
            throw RasterError("cannot read \(path): \(outcome.message ?? "GDAL gave no reason")")
        }
        CogPixels.unscale(&values, count: window.count, of: band)
        return values
    }
}
