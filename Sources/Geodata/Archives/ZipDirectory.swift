import CGDAL
public import Raster

/// The directory at the end of a zip (PKWARE's APPNOTE.TXT, 4.3). GDAL leaves out, without a word, what it
/// cannot read there: a scene would lose a band, or its classification and with it the masks of its clouds.
public struct ZipDirectory {
    /// Bytes of a directory: room for a million members. A damaged record can name the whole file.
    private static let longest = 1 << 28
    private let archive: String
    /// What messages call it.
    private let address: String
    private let file: GDALFile

    /// Compares the directory of a zip with its own end record, and on a disk with the name that stands
    /// before each member.
    ///
    /// - Throws: `RasterError` when the file cannot be read or they do not agree.
    public static func check(_ archive: String, called address: String? = nil) throws {
        let file = try VirtualFile.open(archive, called: address)
        defer { GDALFileClose(file) }
        let directory = ZipDirectory(archive: archive, address: address ?? archive, file: file)
        let end = try directory.end()
        let bytes = try directory.bytes(at: end.start, count: end.length)
        let shift = end.start - end.statedStart
        let isOnDisk = PeerAddress.isOnDisk(archive)
        var (place, members) = (0, 0)
        while place < bytes.count {
            guard place + 46 <= bytes.count, bytes.number(at: place, bytes: 4) == 0x0201_4b50 else { break }
            let name = bytes.number(at: place + 28, bytes: 2)
            let extra = bytes.number(at: place + 30, bytes: 2)
            let next = place + 46 + name + extra + bytes.number(at: place + 32, bytes: 2)
            guard next <= bytes.count else { break }
            let shown = bytes[place + 46..<place + 46 + name]
            if isOnDisk { try directory.checkMember(named: shown, at: shift &+ bytes.memberStart(of: place)) }
            (place, members) = (next, members + 1)
        }
        guard place == bytes.count, members == end.members else { throw directory.damaged }
    }

    private struct End {
        var members: Int
        /// Where the directory begins, in bytes of the file, and what the record says of that: another number
        /// where something was put before the archive.
        var start: Int
        var statedStart: Int
        var length: Int
    }

    /// Reads the end record, of 22 bytes and a comment; in large archives, the one that it replaces.
    private func end() throws -> End {
        let size = VirtualFile.status(archive)?.size ?? 0
        let tail = min(size, 22 + 0xFFFF)
        let bytes = try bytes(at: size - tail, count: tail)
        let places = stride(from: bytes.count - 22, through: 0, by: -1)
        guard let place = places.first(where: { bytes.number(at: $0, bytes: 4) == 0x0605_4b50 }) else {
            if let fault = FileFault.reason(for: archive) {
                throw RasterError("cannot read \(address.onOneLine): \(fault), or remove it from the job")
            }
            throw RasterError(
                "cannot read \(address.onOneLine): the zip file is incomplete; download it "
                    + "again, or remove it from the job")
        }
        // An archive in several files has numbers here.
        guard bytes.number(at: place + 4, bytes: 4) == 0,
            bytes.number(at: place + 8, bytes: 2) == bytes.number(at: place + 10, bytes: 2)
        else { throw damaged }
        var end = End(
            members: bytes.number(at: place + 10, bytes: 2), start: 0,
            statedStart: bytes.number(at: place + 16, bytes: 4),
            length: bytes.number(at: place + 12, bytes: 4))
        var limit = size - tail + place
        // Some programs write it before the short fields are full.
        if place >= 76, bytes.number(at: place - 76, bytes: 4) == 0x0606_4b50,
            bytes.number(at: place - 20, bytes: 4) == 0x0706_4b50
        {
            limit -= 76
            end.members = bytes.number(at: place - 76 + 32, bytes: 8)
            end.length = bytes.number(at: place - 76 + 40, bytes: 8)
            end.statedStart = bytes.number(at: place - 76 + 48, bytes: 8)
        }
        guard (0...min(limit, Self.longest)).contains(end.length) else { throw damaged }
        end.start = limit - end.length
        return end
    }

    private func checkMember(named name: ArraySlice<UInt8>, at start: Int) throws {
        let header = try bytes(at: start, count: 30 + name.count)
        guard header.number(at: 0, bytes: 4) == 0x0403_4b50, header[30...] == name else { throw damaged }
    }

    private func bytes(at start: Int, count: Int) throws -> [UInt8] {
        guard start >= 0, GDALFileSeek(file, vsi_l_offset(start)) == 0 else { throw damaged }
        let bytes = VirtualFile.piece(of: file, bytes: count)
        guard bytes.count == count else { throw damaged }
        return bytes
    }

    private var damaged: RasterError {
        RasterError(
            "cannot read \(address.onOneLine): the directory of the zip file is damaged, and "
                + "files may be missing; download it again, or remove it from the job")
    }
}

extension [UInt8] {
    /// An unsigned little-endian number; what would not fit is cut off.
    fileprivate func number(at place: Int, bytes: Int) -> Int {
        self[place..<place + bytes].reversed().reduce(0) { $0 << 8 & Int.max | Int($1) }
    }

    /// Where the member begins whose entry stands at `place`: a number of 4 bytes or, in large archives, the
    /// last one of the extra field with id 1.
    fileprivate func memberStart(of place: Int) -> Int {
        let short = number(at: place + 42, bytes: 4)
        guard short == 0xFFFF_FFFF else { return short }
        var field = place + 46 + number(at: place + 28, bytes: 2)
        let end = field + number(at: place + 30, bytes: 2)
        while field + 4 <= end {
            let length = number(at: field + 2, bytes: 2)
            guard field + 4 + length <= end else { break }
            if number(at: field, bytes: 2) == 1, length >= 8 {
                // Before it stand the sizes, each only where its short form is full.
                let sizes = [20, 24].count { number(at: place + $0, bytes: 4) == 0xFFFF_FFFF }
                return length >= 8 * sizes + 8 ? number(at: field + 4 + 8 * sizes, bytes: 8) : short
            }
            field += 4 + length
        }
        return short
    }
}

extension ZipDirectory {
    /// Compares the directory of a zip with its own end record, as `check(_:)` of its path does.
    ///
    /// - Throws: `RasterError` when the file cannot be read or they do not agree.
    public static func check(_ archive: SourceAccess) throws {
        try archive.use { try check(archive.path, called: archive.address) }
    }
}
