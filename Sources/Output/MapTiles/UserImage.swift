import Basics
import CGDAL
import Files
import Foundation
import Writers

/// An image that a user uploaded. GDAL may open it only in the format detected from its first bytes, because
/// other formats can refer to further files.
public final class UserImage {
    /// The accepted image formats.
    public enum Format: Sendable {
        case jpeg
        case png
        case geoTIFF

        fileprivate var driver: String {
            switch self {
            case .jpeg: "JPEG"
            case .png: "PNG"
            case .geoTIFF: "GTiff"
            }
        }
    }

    /// The maximum pixel count. Decoding more would keep a node busy for minutes.
    private static let maxPixels = 4e9
    /// The maximum size of one block, which GDAL loads into memory at once.
    private static let maxBlockBytes = 0x1p28

    let handle: GDALDatasetH
    private let format: Format

    /// - Throws: `RasterError` with GDAL's reason when the file is damaged, or too large to be shown.
    public init(_ path: String, as format: Format) throws {
        self.format = format
        let flags = UInt32(GDAL_OF_RASTER) | UInt32(GDAL_OF_READONLY) | UInt32(GDAL_OF_VERBOSE_ERROR)
        let opened = GDALRuntime.with("GDAL_DISABLE_READDIR_ON_OPEN", "EMPTY_DIR") {
            GDALRuntime.capturing {
                StringList.withConstant([format.driver]) { GDALOpenEx(path, flags, $0, nil, nil) }
            }
        }
        guard let handle = opened.value else {
            let reason = (opened.message ?? "GDAL gave no reason").replacing(path, with: "the file").asReason
            throw RasterError("the image cannot be read: \(reason); save it again, or choose another")
        }
        self.handle = handle
        var (blockColumns, blockRows): (Int32, Int32) = (1, 1)
        guard let band = GDALGetRasterBand(handle, 1) else {
            throw RasterError("the image has no pixels; choose another")
        }
        GDALGetBlockSize(band, &blockColumns, &blockRows)
        let sample = Double(GDALGetDataTypeSizeBytes(GDALGetRasterDataType(band)))
        let block = Double(blockColumns) * Double(blockRows) * sample * Double(bandCount)
        guard Double(size.columns) * Double(size.rows) <= Self.maxPixels, block <= Self.maxBlockBytes else {
            throw RasterError(
                "the image is too large: \(size.columns) × \(size.rows) pixels in blocks of \(blockColumns) "
                    + "× \(blockRows); reduce it, or write it in tiles (gdal_translate -co TILED=YES)"
            )
        }
    }

    deinit { GDALClose(handle) }

    /// Columns × rows, as they are stored.
    public var size: (columns: Int, rows: Int) {
        (Int(GDALGetRasterXSize(handle)), Int(GDALGetRasterYSize(handle)))
    }

    var bandCount: Int { Int(GDALGetRasterCount(handle)) }

    // MARK: Thumbnails

    /// Returns an upright thumbnail of at most `side` pixels per side: JPEG, or PNG if it may be transparent.
    ///
    /// - Throws: `RasterError` when the file is damaged.
    public func thumbnail(side: Int) throws -> [UInt8] {
        let scale = min(1, Double(side) / Double(max(size.columns, size.rows)))
        let columns = max(1, Int((Double(size.columns) * scale).rounded()))
        let rows = max(1, Int((Double(size.rows) * scale).rounded()))
        if format == .png, GDALGetRasterColorTable(GDALGetRasterBand(handle, 1)) != nil {
            // Keep the palette, which makes the thumbnail a fifth of the size.
            let copy = try Translation.run(handle, ["-of", "MEM", "-outsize", "\(columns)", "\(rows)"])
            defer { GDALClose(copy) }
            return try SmallImage.write("PNG", copy)
        }
        let pixels = try ImagePixels(handle, columns: columns, rows: rows)
        guard format == .jpeg else {
            return try SmallImage.png(columns: columns, rows: rows, planes: pixels.planes)
        }
        let orientation = GDALGetMetadataItem(handle, "EXIF_Orientation", nil).map { String(cString: $0) }
        return try pixels.turned(by: orientation.flatMap { Int($0) } ?? 1).jpeg()
    }
}

/// An image in memory, as consecutive red, green, blue and alpha planes.
struct ImagePixels {
    let columns: Int
    let rows: Int
    var planes: [UInt8]

    init(columns: Int, rows: Int, planes: [UInt8]) {
        self.columns = columns
        self.rows = rows
        self.planes = planes
    }

    /// Reads a whole dataset at a size.
    ///
    /// - Throws: `RasterError` when a part of the file is damaged.
    init(_ dataset: GDALDatasetH, columns: Int, rows: Int) throws {
        var options = ["-of", "MEM", "-outsize", "\(columns)", "\(rows)", "-ot", "Byte"]
        let band = GDALGetRasterBand(dataset, 1)
        // Palette indices cannot be averaged.
        let hasPalette = GDALGetRasterColorTable(band) != nil
        options += hasPalette ? ["-expand", "rgba"] : ["-r", "average"]
        if GDALGetRasterDataType(band) != GDALByte { options += ["-scale", "0", "65535", "0", "255"] }
        let memory = try Translation.run(dataset, options)
        defer { GDALClose(memory) }
        self.columns = columns
        self.rows = rows
        planes = [UInt8](repeating: 255, count: columns * rows * 4)
        let count = Int(GDALGetRasterCount(memory))
        // One to four bands mean grey, grey with alpha, RGB and RGBA.
        let bands = count < 3 ? [1, 1, 1] + (count == 2 ? [2] : []) : Array(1...min(4, count))
        for (plane, number) in bands.enumerated() { try read(memory, band: number, into: plane) }
    }

    private mutating func read(_ dataset: GDALDatasetH, band: Int, into plane: Int) throws {
        let width = Int32(columns)
        let height = Int32(rows)
        let count = columns * rows
        let outcome = planes.withUnsafeMutableBytes { target in
            GDALRuntime.capturing {
                GDALRasterIO(
                    GDALGetRasterBand(dataset, Int32(band)), GF_Read, 0, 0, width, height,
                    target.baseAddress! + plane * count, width, height, GDALByte, 0, 0)
            }
        }
        guard outcome.value == CE_None else {
            throw RasterError(
                "the image cannot be read: \((outcome.message ?? "GDAL gave no reason").asReason)")
        }
    }

    /// Returns the image upright, given its EXIF orientation from 1 to 8 (EXIF 2.32, section 4.6.4).
    func turned(by orientation: Int) -> ImagePixels {
        guard (2...8).contains(orientation) else { return self }
        let isTransposed = orientation >= 5
        let (width, height) = isTransposed ? (rows, columns) : (columns, rows)
        var turned = ImagePixels(
            columns: width, rows: height, planes: [UInt8](repeating: 0, count: planes.count))
        for y in 0..<height {
            for x in 0..<width {
                var (column, row) = isTransposed ? (y, x) : (x, y)
                if [2, 3, 7, 8].contains(orientation) { column = columns - 1 - column }
                if [3, 4, 6, 7].contains(orientation) { row = rows - 1 - row }
                for plane in 0..<4 {
                    turned.planes[plane * width * height + y * width + x] =
                        planes[plane * width * height + row * columns + column]
                }
            }
        }
        return turned
    }

    /// The colours as JPEG.
    ///
    /// - Throws: `RasterError` when GDAL cannot write JPEG.
    func jpeg() throws -> [UInt8] {
        var colours = Array(planes.prefix(columns * rows * 3))
        return try SmallImage.write("JPEG", columns: columns, rows: rows, bands: 3, planes: &colours)
    }
}

/// GDAL's conversion of one dataset into another in memory.
enum Translation {
    /// - Returns: a dataset for the caller to close.
    /// - Throws: `RasterError` with GDAL's reason.
    static func run(_ dataset: GDALDatasetH, _ options: [String]) throws -> GDALDatasetH {
        let outcome = GDALRuntime.capturing { () -> GDALDatasetH? in
            let parsed = StringList.with(options) { GDALTranslateOptionsNew($0, nil) }
            defer { GDALTranslateOptionsFree(parsed) }
            return GDALTranslate("", dataset, parsed, nil)
        }
        guard let result = outcome.value, outcome.message == nil else {
            if let result = outcome.value { GDALClose(result) }
            throw RasterError(
                "the image cannot be read: \((outcome.message ?? "GDAL gave no reason").asReason); save it "
                    + "again, or choose another"
            )
        }
        return result
    }
}
