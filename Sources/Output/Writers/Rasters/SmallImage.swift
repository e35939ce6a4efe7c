import Basics
package import CGDAL
import CPNG
import Files
import Foundation

/// Encodes previews and thumbnails in memory. libpng writes RGBA pixels, and GDAL writes JPEG and copies of
/// its datasets.
public enum SmallImage {
    /// - Parameter planes: the red, green, blue and alpha planes in sequence, each in row-major order.
    /// - Throws: `RasterError` when libpng fails.
    public static func png(columns: Int, rows: Int, planes: [UInt8]) throws -> [UInt8] {
        let count = columns * rows
        precondition(planes.count == 4 * count)
        var pixels = planes
        for index in pixels.indices { pixels[index] = planes[index % 4 * count + index / 4] }
        var image = png_image()
        image.version = UInt32(PNG_IMAGE_VERSION)
        image.format = arb_png_rgba
        (image.width, image.height) = (UInt32(columns), UInt32(rows))
        var length = arb_png_max_bytes(&image)
        var file = [UInt8](repeating: 0, count: length)
        guard png_image_write_to_memory(&image, &file, &length, 0, pixels, 0, nil) != 0 else {
            let message = withUnsafeBytes(of: image.message) { Array($0.prefix { $0 != 0 }) }
            throw RasterError("cannot write a PNG: \(String(decoding: message, as: UTF8.self))")
        }
        return Array(file[..<length])
    }

    /// - Parameter format: GDAL's short name.
    package static func write(
        _ format: String, columns: Int, rows: Int, bands: Int, planes: inout [UInt8]
    ) throws -> [UInt8] {
        precondition(planes.count == columns * rows * bands)
        let (width, height, count) = (Int32(columns), Int32(rows), Int32(bands))
        let filled = GDALRuntime.capturing { () -> GDALDatasetH? in
            let memory = GDALCreate(GDALGetDriverByName("MEM"), "", width, height, count, GDALByte, nil)
            guard let memory else { return nil }
            let written = GDALDatasetRasterIO(
                memory, GF_Write, 0, 0, width, height, &planes, width, height, GDALByte, count, nil, 0, 0, 0)
            if written == CE_None { return memory }
            GDALClose(memory)
            return nil
        }
        guard let memory = filled.value else {
            throw RasterError("cannot write a \(format): \(filled.message ?? "GDAL gave no reason")")
        }
        defer { GDALClose(memory) }
        return try write(format, memory)
    }

    /// The bytes of a dataset's copy in another format.
    package static func write(_ format: String, _ dataset: GDALDatasetH) throws -> [UInt8] {
        let path = "/vsimem/arbutus-picture-\(UUID().uuidString)"
        defer { for name in [path, path + ".aux.xml"] { VSIUnlink(name) } }
        let outcome = GDALRuntime.capturing { () -> [UInt8]? in
            guard let copy = GDALCreateCopy(GDALGetDriverByName(format), path, dataset, 0, nil, nil, nil)
            else {
                return nil
            }
            GDALClose(copy)
            var length: vsi_l_offset = 0
            return VSIGetMemFileBuffer(path, &length, 0).map {
                Array(UnsafeBufferPointer(start: $0, count: Int(length)))
            }
        }
        guard let bytes = outcome.value else {
            throw RasterError("cannot write a \(format): \(outcome.message ?? "GDAL gave no reason")")
        }
        return bytes
    }
}
