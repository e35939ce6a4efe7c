package import Basics
import CGDAL
import CISAL
import Platform

/// Applies `ZipReader` to an archive in any of GDAL's file systems. GDAL silently omits the entries that it
/// cannot read, so a scene could otherwise lose a band or its cloud mask.
public enum ZipDirectory {
    /// Checks the central directory against its end record and, on a disk, against each local header.
    ///
    /// - Throws: `RasterError` when the file cannot be read or they do not agree.
    public static func check(_ archive: String, called address: String? = nil) throws {
        let checksNames = Location(fileOf: archive).isOnDisk
        try withReader(of: archive, called: address) { reader in
            try reader.forEachMember { if checksNames { try reader.checkHeader(of: $0) } }
        }
    }

    /// Checks an archive, and reads it with the credentials and options of its `SourceAccess`.
    public static func check(_ archive: SourceAccess) throws {
        try archive.use { try check(archive.path, called: archive.address) }
    }

    /// Returns the last entry of each name that the archive has several times. Writers replace a file by
    /// appending it, but GDAL reads the first.
    package static func replacements(in archive: String) throws -> [String: ZipReader.Member] {
        var names = Set<[UInt8]>()
        var found = [String: ZipReader.Member]()
        try withReader(of: archive, called: Location.restoringPaths(in: archive)) { reader in
            try reader.forEachMember {
                if !names.insert($0.name).inserted { found[String(decoding: $0.name, as: UTF8.self)] = $0 }
            }
        }
        return found
    }

    /// Returns the content of a member that is stored (method 0) or deflated (method 8).
    package static func read(_ member: ZipReader.Member, in archive: String) throws -> [UInt8] {
        let address = Location.restoringPaths(in: archive)
        guard [0, 8].contains(member.method), max(member.size, member.storedSize) <= 256 << 20 else {
            throw RasterError(
                "cannot read \(address.onOneLine): the zip file has two versions of an entry, and the newer "
                    + "one is too large or uses an unsupported compression; unpack the zip file")
        }
        return try withReader(of: archive, called: address) { reader in
            var bytes = try reader.storedBytes(of: member)
            if member.method == 8 {
                let stored = exchange(&bytes, with: [UInt8](repeating: 0, count: member.size))
                _ = bytes.withUnsafeMutableBytes {
                    Inflater().inflate(beginning: stored, isRaw: true, into: $0)
                }
            }
            guard bytes.count == member.size,
                crc32_gzip_refl(0, bytes, UInt64(bytes.count)) == member.checksum
            else { throw ZipReader.Failure.damaged }
            return bytes
        }
    }

    private static func withReader<Value>(
        of archive: String, called address: String?, _ body: (ZipReader) throws -> Value
    ) throws -> Value {
        let file = try VirtualFile.open(archive, called: address)
        defer { GDALFileClose(file) }
        let reader = ZipReader(size: VirtualFile.status(archive)?.size ?? 0) {
            GDALFileSeek(file, vsi_l_offset($0.lowerBound)) == 0
                ? VirtualFile.piece(of: file, bytes: $0.count) : []
        }
        do { return try body(reader) } catch let failure as ZipReader.Failure {
            let reason =
                failure == .incomplete
                ? FileDiagnosis.reason(for: archive) ?? "the zip file is incomplete; download it again"
                : "the directory of the zip file is damaged, and files may be missing; download it again"
            throw RasterError(
                "cannot read \((address ?? archive).onOneLine): \(reason), or remove it from the job")
        }
    }
}
