import CGDAL
public import Raster

/// The headers in a tar (POSIX.1-2017, pax, "ustar Interchange Format"). GDAL leaves out, without a word,
/// what lies behind the end of a file that was downloaded in part: a scene would lose bands.
public enum TarDirectory {
    private static let block = 512

    /// Walks from member to member up to the end. Of a packed tar only the beginning is read: the rest would
    /// take as long as to unpack it.
    ///
    /// - Throws: `RasterError` when the file cannot be read, is no tar, or ends too early.
    public static func check(_ archive: String, called address: String? = nil) throws {
        let shown = (address ?? archive).onOneLine
        let size = VirtualFile.status(archive)?.size ?? 0
        let file = try VirtualFile.open(archive, called: address)
        defer { GDALFileClose(file) }
        let isPacked = VirtualFile.piece(of: file, bytes: 2) == [0x1F, 0x8B]
        let isCalledPacked = !archive.lowercased().hasSuffix(".tar")
        // GDAL goes by the name. Some browsers unpack what they download, and keep the name.
        if isPacked, !isCalledPacked {
            throw RasterError(
                "cannot read \(shown): the tar file is packed with gzip; rename it to \(shown).gz")
        }
        if isPacked { return }
        guard let isWhole = isWhole(file, bytes: size) else {
            throw FileFault.error(of: archive, called: shown, expected: "a tar file")
        }
        guard isWhole else {
            throw RasterError(
                "cannot read \(shown): the tar file is incomplete or damaged; download it again, or "
                    + "remove it from the job")
        }
        guard !isCalledPacked else {
            throw RasterError(
                "cannot read \(shown): the tar file is not packed, although its name says so; rename "
                    + "it to end in .tar")
        }
    }

    /// Whether headers lead to the end; nil where not even the first one is any.
    private static func isWhole(_ file: GDALFile, bytes size: Int) -> Bool? {
        var place = 0
        while place < size {
            guard GDALFileSeek(file, vsi_l_offset(place)) == 0 else { return false }
            let header = VirtualFile.piece(of: file, bytes: block)
            // Blocks of zeros mark the end. Some programs leave them out.
            if header.count == block, header.allSatisfy({ $0 == 0 }) { return true }
            guard header.count == block, let length = length(of: header) else {
                return place == 0 ? nil : false
            }
            place += block + (length + block - 1) / block * block
        }
        return size == 0 ? nil : place == size
    }

    /// Bytes of the member behind a header; nil when it is none.
    private static func length(of header: [UInt8]) -> Int? {
        guard let sum = octal(header[148..<156]) else { return nil }
        let own = header.enumerated().reduce(0) {
            $0 + ((148..<156).contains($1.offset) ? 32 : Int($1.element))
        }
        guard own == sum else { return nil }
        // Sizes from 8 GiB on are binary.
        guard header[124] & 0x80 != 0 else { return octal(header[124..<136]) }
        return header[128..<136].reduce(0) { $0 << 8 & Int.max | Int($1) }
    }

    private static func octal(_ field: ArraySlice<UInt8>) -> Int? {
        let digits = field.drop { $0 == 32 }.prefix { $0 != 32 && $0 != 0 }
        return digits.isEmpty ? 0 : Int(String(decoding: digits, as: UTF8.self), radix: 8)
    }
}

extension TarDirectory {
    /// The same by the way that this process has to the file.
    ///
    /// - Throws: `RasterError` when the file cannot be read, is no tar, or ends too early.
    public static func check(_ archive: SourceAccess) throws {
        try archive.use { try check(archive.path, called: archive.address) }
    }
}
