package import Foundation

/// Generates the headers, data descriptors and central directory for streaming an uncompressed ZIP archive
/// (PKWARE's APPNOTE.TXT 6.3.10).
///
/// The archive's length is known before any file is read. The CRC-32 of a file follows it, so that files are
/// read once.
package struct ZipArchive: Sendable {
    /// One file of the archive.
    package struct File: Sendable {
        let name: String
        let bytes: Int

        package init(name: String, bytes: Int) {
            self.name = name
            self.bytes = bytes
        }
    }

    let files: [File]
    /// Where each file's header begins, and where the last file ends.
    private let offsets: [Int]
    private let time: DosTime

    /// - Parameter time: the modification time of all files.
    package init(_ files: [File], time: Date) {
        self.files = files
        self.time = DosTime(time)
        offsets = files.reduce(into: [0]) { offsets, file in
            // A header's length does not depend on the time.
            let overhead = Self.header(of: file, DosTime(time)).count + Self.trailer(of: file, sum: 0).count
            offsets.append(offsets[offsets.count - 1] + overhead + file.bytes)
        }
    }

    /// Bytes of the whole archive.
    var byteCount: Int {
        offsets[files.count] + directory(sums: Array(repeating: 0, count: files.count)).count
    }

    /// Returns the local header that precedes a file's data.
    package func header(of file: File) -> [UInt8] { Self.header(of: file, time) }

    /// Returns the data descriptor that follows a file's data.
    package func trailer(of file: File, sum: UInt32) -> [UInt8] { Self.trailer(of: file, sum: sum) }

    /// Returns the central directory, which ends the archive.
    ///
    /// - Parameter sums: the CRC-32 of each file.
    package func directory(sums: [UInt32]) -> [UInt8] {
        var directory = ZipBytes()
        for ((file, sum), offset) in zip(zip(files, sums), offsets) {
            add(file, sum: sum, at: offset, to: &directory)
        }
        let start = offsets[files.count]
        let length = directory.bytes.count
        let count = files.count
        if start >= Self.zip64Threshold || length >= Self.zip64Threshold || count >= 0xFFFF {
            directory.add(UInt32(0x0606_4B50))  // Zip64 end of central directory (section 4.3.14)
            directory.add(UInt64(44))  // the length of the rest of this record
            directory.add(Self.unix | Self.zip64Version, Self.zip64Version)
            directory.add(UInt32(0), UInt32(0))
            directory.add(UInt64(count), UInt64(count), UInt64(length), UInt64(start))
            directory.add(UInt32(0x0706_4B50), UInt32(0))  // the locator of that record (4.3.15)
            directory.add(UInt64(start + length))
            directory.add(UInt32(1))
        }
        directory.add(UInt32(0x0605_4B50))  // end of central directory (4.3.16)
        directory.add(UInt16(0), UInt16(0), UInt16(clamping: count), UInt16(clamping: count))
        directory.add(UInt32(clamping: length), UInt32(clamping: start))
        directory.add(UInt16(0))
        return directory.bytes
    }

    // MARK: Records

    /// Sizes and offsets from this value on need Zip64.
    private static let zip64Threshold = 0xFFFF_FFFF
    /// Names are UTF-8, and the CRC follows the file's data.
    private static let flags: UInt16 = 0x0808
    private static let baseVersion: UInt16 = 20
    private static let zip64Version: UInt16 = 45
    /// Marks the file modes in the directory as Unix modes.
    private static let unix: UInt16 = 3 << 8

    private static func needsZip64(_ file: File) -> Bool { file.bytes >= zip64Threshold }

    private static func header(of file: File, _ time: DosTime) -> [UInt8] {
        let needsZip64 = Self.needsZip64(file)
        let size: UInt32 = needsZip64 ? .max : 0
        var header = ZipBytes()
        header.add(UInt32(0x0403_4B50))  // local file header (4.3.7)
        header.add(needsZip64 ? zip64Version : baseVersion, flags, 0, time.time, time.date)
        header.add(UInt32(0), size, size)
        header.add(UInt16(file.name.utf8.count), needsZip64 ? 20 : 0)
        header.bytes += file.name.utf8
        if needsZip64 {
            header.add(UInt16(1), UInt16(16))  // the id and length of the Zip64 extra field (4.5.3)
            header.add(UInt64(0), UInt64(0))
        }
        return header.bytes
    }

    private static func trailer(of file: File, sum: UInt32) -> [UInt8] {
        var trailer = ZipBytes()
        trailer.add(UInt32(0x0807_4B50), sum)  // data descriptor (4.3.9)
        if needsZip64(file) {
            trailer.add(UInt64(file.bytes), UInt64(file.bytes))
        } else {
            trailer.add(UInt32(file.bytes), UInt32(file.bytes))
        }
        return trailer.bytes
    }

    private func add(_ file: File, sum: UInt32, at offset: Int, to directory: inout ZipBytes) {
        var zip64Fields = ZipBytes()
        if Self.needsZip64(file) { zip64Fields.add(UInt64(file.bytes), UInt64(file.bytes)) }
        if offset >= Self.zip64Threshold { zip64Fields.add(UInt64(offset)) }
        let version = zip64Fields.bytes.isEmpty ? Self.baseVersion : Self.zip64Version
        directory.add(UInt32(0x0201_4B50))  // central directory header (4.3.12)
        directory.add(Self.unix | version, version, Self.flags, 0, time.time, time.date)
        directory.add(sum, UInt32(clamping: file.bytes), UInt32(clamping: file.bytes))
        directory.add(
            UInt16(file.name.utf8.count), UInt16(zip64Fields.bytes.isEmpty ? 0 : zip64Fields.bytes.count + 4))
        directory.add(UInt16(0), UInt16(0), UInt16(0))
        // A plain file that its owner may change and everybody may read.
        directory.add(UInt32(0o100644) << 16, UInt32(clamping: offset))
        directory.bytes += file.name.utf8
        guard !zip64Fields.bytes.isEmpty else { return }
        directory.add(UInt16(1), UInt16(zip64Fields.bytes.count))
        directory.bytes += zip64Fields.bytes
    }
}

/// A buffer of little-endian integers.
private struct ZipBytes {
    var bytes: [UInt8] = []

    mutating func add<Number: FixedWidthInteger>(_ numbers: Number...) {
        for number in numbers { withUnsafeBytes(of: number.littleEndian) { bytes += $0 } }
    }
}

/// A time in ZIP's MS-DOS format, which has a resolution of two seconds. This writer uses UTC.
private struct DosTime {
    let time: UInt16
    let date: UInt16

    init(_ moment: Date) {
        var calendar = Calendar(identifier: .gregorian)
        calendar.timeZone = .gmt
        let parts = calendar.dateComponents([.year, .month, .day, .hour, .minute, .second], from: moment)
        func part(_ value: Int?) -> UInt16 { UInt16(clamping: value ?? 0) }
        time = part(parts.hour) << 11 | part(parts.minute) << 5 | part(parts.second) / 2
        date = part((parts.year ?? 1980) - 1980) << 9 | part(parts.month) << 5 | part(parts.day)
    }
}
