import Foundation
import Raster

/// Which disks and shares are mounted, and which should be: a share that is not there looks like an empty
/// folder, and what is written into it fills the disk below.
struct MountTable {
    private let mounted: Set<String>
    private let expected: [String]

    /// - Parameters:
    ///   - mounts: as `/proc/self/mountinfo` (proc(5)).
    ///   - fstab: as `/etc/fstab`; entries with `noauto` are mounted when somebody wishes.
    init(mounts: String, fstab: String) {
        let points = mounts.split(separator: "\n").compactMap { line in
            line.split(separator: " ").dropFirst(4).first.map(Self.plain)
        }
        mounted = Set(points)
        expected = fstab.split(separator: "\n").compactMap { line in
            let fields = line.split(whereSeparator: \.isWhitespace)
            guard fields.count > 3, !fields[0].hasPrefix("#"), fields[1].hasPrefix("/"),
                !fields[3].split(separator: ",").contains("noauto")
            else { return nil }
            return Self.plain(fields[1])
        }
    }

    /// Those of this process.
    static func now() -> MountTable {
        MountTable(mounts: ProcFile.text("/proc/self/mountinfo"), fstab: ProcFile.text("/etc/fstab"))
    }

    /// The mount point at or above a path at which nothing is mounted, though `/etc/fstab` says so.
    func missing(above path: String) -> String? {
        expected.filter { Self.contains($0, path) && !mounted.contains($0) }.max { $0.count < $1.count }
    }

    /// Where the disk is mounted on which a path lies, or would lie.
    func disk(of path: String) -> String {
        mounted.filter { Self.contains($0, path) }.max { $0.count < $1.count } ?? "/"
    }

    private static func contains(_ point: String, _ path: String) -> Bool {
        point == "/" || path == point || path.hasPrefix(point + "/")
    }

    /// Blanks and the like are written as `\040`.
    private static func plain(_ text: Substring) -> String {
        String(text).replacing(/\\([0-7]{3})/) { match -> String in
            guard let byte = UInt8(match.1, radix: 8) else { return String(match.0) }
            return String(UnicodeScalar(byte))
        }
    }
}
