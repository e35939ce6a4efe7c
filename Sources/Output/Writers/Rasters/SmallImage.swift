import CGDAL
import Foundation

/// A picture that fits in memory, as PNG by GDAL.
public enum SmallPicture {
    /// - Parameter planes: red, green, blue and opacity, one behind the other, row by row.
    /// - Throws: `RasterError` when GDAL cannot write PNG.
    public static func png(columns: Int, rows: Int, planes: [UInt8]) throws -> [UInt8] {
        var planes = planes
        return try write("PNG", columns: columns, rows: rows, bands: 4, planes: &planes)
    }

    /// - Parameter format: GDAL's short name.
    static func write(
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
    static func write(_ format: String, _ dataset: GDALDatasetH) throws -> [UInt8] {
        let path = "/vsimem/arbutus-picture-\(UUID().uuidString)"
        defer { VSIUnlink(path) }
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
