package import Foundation

/// The frame of a ZIP archive whose files are stored as they are: what stands before, between and behind
/// their bytes (PKWARE's APPNOTE.TXT 6.3.10).
///
/// Its length is known before any file is read. The CRC-32 of a file follows it, so that files are read once.
package struct ZipArchive: Sendable {
    /// One file of the archive.
    package struct File: Sendable {
        let name: String
        let bytes: Int

        /// A file of so many bytes.
        package init(name: String, bytes: Int) { (self.name, self.bytes) = (name, bytes) }
    }

    let files: [File]
    /// Where each file's header begins, and where the last file ends.
    private let offsets: [Int]
    private let time: DosTime

    /// - Parameter time: shown as that of all files.
    package init(_ files: [File], time: Date) {
        (self.files, self.time) = (files, DosTime(time))
        offsets = files.reduce(into: [0]) { offsets, file in
            // A header's length does not depend on the time.
            let frame = Self.header(of: file, DosTime(time)).count + Self.trailer(of: file, sum: 0).count
            offsets.append(offsets[offsets.count - 1] + frame + file.bytes)
        }
    }

    /// Bytes of the whole archive.
    var byteCount: Int {
        offsets[files.count] + directory(sums: Array(repeating: 0, count: files.count)).count
    }

    /// What stands before a file's bytes.
    package func header(of file: File) -> [UInt8] { Self.header(of: file, time) }

    /// What stands behind a file's bytes.
    package func trailer(of file: File, sum: UInt32) -> [UInt8] { Self.trailer(of: file, sum: sum) }

    /// The end of the archive.
    ///
    /// - Parameter sums: the CRC-32 of each file.
    package func directory(sums: [UInt32]) -> [UInt8] {
        var directory = ZipBytes()
        for ((file, sum), offset) in zip(zip(files, sums), offsets) {
            add(file, sum: sum, at: offset, to: &directory)
        }
        let (start, length, count) = (offsets[files.count], directory.bytes.count, files.count)
        if start >= Self.limit || length >= Self.limit || count >= 0xFFFF {
            directory.add(UInt32(0x0606_4B50))
            directory.add(UInt64(44))
            directory.add(Self.unix | Self.longVersion, Self.longVersion)
            directory.add(UInt32(0), UInt32(0))
            directory.add(UInt64(count), UInt64(count), UInt64(length), UInt64(start))
            directory.add(UInt32(0x0706_4B50), UInt32(0))
            directory.add(UInt64(start + length))
            directory.add(UInt32(1))
        }
        directory.add(UInt32(0x0605_4B50))
        directory.add(UInt16(0), UInt16(0), UInt16(clamping: count), UInt16(clamping: count))
        directory.add(UInt32(clamping: length), UInt32(clamping: start))
        directory.add(UInt16(0))
        return directory.bytes
    }

    // MARK: Parts

    /// Sizes and places from here on need the long form (Zip64).
    private static let limit = 0xFFFF_FFFF
    /// Names are UTF-8, and the sum stands behind the file.
    private static let flags: UInt16 = 0x0808
    private static let shortVersion: UInt16 = 20
    private static let longVersion: UInt16 = 45
    /// The system whose file modes the directory tells.
    private static let unix: UInt16 = 3 << 8

    private static func isLong(_ file: File) -> Bool { file.bytes >= limit }

    private static func header(of file: File, _ time: DosTime) -> [UInt8] {
        let isLong = Self.isLong(file)
        let size: UInt32 = isLong ? .max : 0
        var header = ZipBytes()
        header.add(UInt32(0x0403_4B50))
        header.add(isLong ? longVersion : shortVersion, flags, 0, time.time, time.date)
        header.add(UInt32(0), size, size)
        header.add(UInt16(file.name.utf8.count), isLong ? 20 : 0)
        header.bytes += file.name.utf8
        if isLong {
            header.add(UInt16(1), UInt16(16))
            header.add(UInt64(0), UInt64(0))
        }
        return header.bytes
    }

    private static func trailer(of file: File, sum: UInt32) -> [UInt8] {
        var trailer = ZipBytes()
        trailer.add(UInt32(0x0807_4B50), sum)
        if isLong(file) {
            trailer.add(UInt64(file.bytes), UInt64(file.bytes))
        } else {
            trailer.add(UInt32(file.bytes), UInt32(file.bytes))
        }
        return trailer.bytes
    }

    private func add(_ file: File, sum: UInt32, at offset: Int, to directory: inout ZipBytes) {
        var long = ZipBytes()
        if Self.isLong(file) { long.add(UInt64(file.bytes), UInt64(file.bytes)) }
        if offset >= Self.limit { long.add(UInt64(offset)) }
        let version = long.bytes.isEmpty ? Self.shortVersion : Self.longVersion
        directory.add(UInt32(0x0201_4B50))
        directory.add(Self.unix | version, version, Self.flags, 0, time.time, time.date)
        directory.add(sum, UInt32(clamping: file.bytes), UInt32(clamping: file.bytes))
        directory.add(UInt16(file.name.utf8.count), UInt16(long.bytes.isEmpty ? 0 : long.bytes.count + 4))
        directory.add(UInt16(0), UInt16(0), UInt16(0))
        // A plain file that its owner may change and everybody may read.
        directory.add(UInt32(0o100644) << 16, UInt32(clamping: offset))
        directory.bytes += file.name.utf8
        guard !long.bytes.isEmpty else { return }
        directory.add(UInt16(1), UInt16(long.bytes.count))
        directory.bytes += long.bytes
    }
}

/// Numbers as ZIP writes them, the lowest byte first.
private struct ZipBytes {
    var bytes: [UInt8] = []

    mutating func add<Number: FixedWidthInteger>(_ numbers: Number...) {
        for number in numbers { withUnsafeBytes(of: number.littleEndian) { bytes += $0 } }
    }
}

/// A time in steps of two seconds, as ZIP has it from MS-DOS; UTC here.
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
