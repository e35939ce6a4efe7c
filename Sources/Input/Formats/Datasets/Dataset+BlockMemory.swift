import CGDAL
import Files

/// Estimates the extra memory that files with very large blocks need.
extension Dataset {
    /// The blocks of ordinary files are smaller, and covered by the memory of a task.
    private static let largeBlock = 8 << 20

    /// The memory that decoding one block takes, or nil if it is small. A file in one strip, or with many
    /// interleaved bands, is decoded in very large pieces.
    var blockMemory: Int? {
        guard bandCount > 0, let band = try? band(1) else { return nil }
        var (width, height) = (Int32(0), Int32(0))
        GDALGetBlockSize(band, &width, &height)
        let plane =
            min(Int(width) * Int(height), 1 << 36)
            * Int(GDALGetDataTypeSizeBytes(GDALGetRasterDataType(band)))
        let isInterleaved =
            bandCount > 1
            && GDALGetMetadataItem(handle, "INTERLEAVE", "IMAGE_STRUCTURE").map { String(cString: $0) }
                == "PIXEL"
        let decoded = plane * (isInterleaved ? min(bandCount, 1 << 16) + 1 : 1)
        guard decoded > Self.largeBlock else { return nil }
        let compressed = min(decoded, VirtualFile.status(access)?.size ?? decoded)
        // Rounding lets the scenes of one product share a template in a compact plan.
        return ((decoded + compressed) / Self.largeBlock + 1) * Self.largeBlock
    }
}
