import Basics
import CGDAL
public import Files

/// Checks that a tar file is complete by following its headers (POSIX.1-2017, pax, "ustar Interchange
/// Format"). GDAL silently omits the missing members of a truncated download, so a scene would lose bands.
public enum TarDirectory {
    private static let blockBytes = 512

    /// Follows the member headers to the end of the file. A gzipped tar is checked only at its start, because
    /// checking the rest would take as long as decompressing it.
    ///
    /// - Throws: `RasterError` when the file cannot be read, is no tar, or ends too early.
    public static func check(_ archive: String, called address: String? = nil) throws {
        let name = (address ?? archive).onOneLine
        let size = VirtualFile.status(archive)?.size ?? 0
        let file = try VirtualFile.open(archive, called: address)
        defer { GDALFileClose(file) }
        let isGzipped = VirtualFile.piece(of: file, bytes: 2) == [0x1F, 0x8B]
        let hasGzipName = !archive.lowercased().hasSuffix(".tar")
        // GDAL picks the format by the extension. Some browsers decompress downloads but keep the name.
        if isGzipped, !hasGzipName {
            throw RasterError(
                "cannot read \(name): the tar file is compressed with gzip; rename it to \(name).gz")
        }
        if isGzipped { return }
        guard let isComplete = isComplete(file, bytes: size) else {
            throw FileDiagnosis.error(of: archive, called: name, expected: "a tar file")
        }
        guard isComplete else {
            throw RasterError(
                "cannot read \(name): the tar file is incomplete or damaged; download it again, or "
                    + "remove it from the job")
        }
        guard !hasGzipName else {
            throw RasterError(
                "cannot read \(name): the tar file is not compressed, although its name says so; rename it "
                    + "to end in .tar"
            )
        }
    }

    /// Returns whether the headers reach the end of the file, or nil if the first header is invalid.
    private static func isComplete(_ file: GDALFile, bytes size: Int) -> Bool? {
        var offset = 0
        while offset < size {
            guard GDALFileSeek(file, vsi_l_offset(offset)) == 0 else { return false }
            let header = VirtualFile.piece(of: file, bytes: blockBytes)
            // Blocks of zeros mark the end. Some programs leave them out.
            if header.count == blockBytes, header.allSatisfy({ $0 == 0 }) { return true }
            guard header.count == blockBytes, let length = length(of: header) else {
                return offset == 0 ? nil : false
            }
            offset += blockBytes + (length + blockBytes - 1) / blockBytes * blockBytes
        }
        return size == 0 ? nil : offset == size
    }

    /// Returns the size in bytes of the member that follows a header, or nil for an invalid header.
    private static func length(of header: [UInt8]) -> Int? {
        // Bytes 148 to 155 hold the sum of all header bytes, in which they themselves count as spaces.
        guard let sum = octal(header[148..<156]) else { return nil }
        let checksum = header.enumerated().reduce(0) {
            $0 + ((148..<156).contains($1.offset) ? 32 : Int($1.element))
        }
        guard checksum == sum else { return nil }
        // Bytes 124 to 135 hold the size: in octal digits, or from 8 GiB on in binary with the top bit set.
        guard header[124] & 0x80 != 0 else { return octal(header[124..<136]) }
        return header[128..<136].reduce(0) { $0 << 8 & Int.max | Int($1) }
    }

    private static func octal(_ field: ArraySlice<UInt8>) -> Int? {
        let digits = field.drop { $0 == 32 }.prefix { $0 != 32 && $0 != 0 }
        return digits.isEmpty ? 0 : Int(String(decoding: digits, as: UTF8.self), radix: 8)
    }
}

extension TarDirectory {
    /// Checks a tar file on a local disk, another node or a server.
    ///
    /// - Throws: `RasterError` when the file cannot be read, is no tar, or ends too early.
    public static func check(_ archive: SourceAccess) throws {
        try archive.use { try check(archive.path, called: archive.address) }
    }
}
