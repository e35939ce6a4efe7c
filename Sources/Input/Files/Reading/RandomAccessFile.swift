import CGDAL
import Foundation

/// A file read by position through GDAL's virtual file systems; used by one thread at a time.
package final class RandomAccessFile {
    private let handle: GDALFile

    /// Returns nil if the file cannot be opened.
    package init?(opening address: String) {
        guard let handle = GDALFileOpen(address, "rb") else { return nil }
        self.handle = handle
    }

    deinit { GDALFileClose(handle) }

    /// Reads exactly `count` bytes; false when the file ends before.
    package func read(into target: UnsafeMutableRawPointer, at offset: Int, count: Int) -> Bool {
        readUpTo(into: target, at: offset, count: count) == count
    }

    /// Reads up to `count` bytes.
    ///
    /// - Returns: how many there were.
    func readUpTo(into target: UnsafeMutableRawPointer, at offset: Int, count: Int) -> Int {
        GDALFileSeek(handle, vsi_l_offset(offset)) == 0 ? GDALFileRead(target, count, handle) : 0
    }

    /// At most `count` bytes, fewer at the file's end.
    package func piece(at offset: Int, bytes count: Int) -> [UInt8] {
        guard GDALFileSeek(handle, vsi_l_offset(offset)) == 0 else { return [] }
        return VirtualFile.piece(of: handle, bytes: count)
    }

    /// Whether the file begins with the little-endian TIFF signature `II`.
    package var isLittleEndianTiff: Bool {
        var signature: (UInt8, UInt8) = (0, 0)
        return withUnsafeMutableBytes(of: &signature) { read(into: $0.baseAddress!, at: 0, count: 2) }
            && signature == (0x49, 0x49)
    }
}
