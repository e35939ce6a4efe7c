import Foundation
import Platform

/// Compares the mounted file systems with those that `/etc/fstab` lists. An unmounted network share looks
/// like an empty folder, and writing to it would fill the underlying disk.
package struct MountTable {
    private let mounted: Set<String>
    private let expected: [String]

    /// - Parameters:
    ///   - mounts: the text of `/proc/self/mountinfo` (proc(5)).
    ///   - fstab: the text of `/etc/fstab`; entries with `noauto` are mounted on demand.
    init(mounts: String, fstab: String) {
        let points = mounts.split(separator: "\n").compactMap { line in
            line.split(separator: " ").dropFirst(4).first.map(Self.unescaped)
        }
        mounted = Set(points)
        expected = fstab.split(separator: "\n").compactMap { line in
            let fields = line.split(whereSeparator: \.isWhitespace)
            guard fields.count > 3, !fields[0].hasPrefix("#"), fields[1].hasPrefix("/"),
                !fields[3].split(separator: ",").contains("noauto")
            else { return nil }
            return Self.unescaped(fields[1])
        }
    }

    /// Reads the current mounts of this process.
    package static func now() -> MountTable {
        MountTable(mounts: ProcFile.text("/proc/self/mountinfo"), fstab: ProcFile.text("/etc/fstab"))
    }

    /// Returns a mount point at or above a path that `/etc/fstab` lists but that is not mounted.
    package func missing(above path: String) -> String? {
        expected.filter { Self.contains($0, path) && !mounted.contains($0) }.max { $0.count < $1.count }
    }

    /// Returns the mount point of the file system for a path, which need not exist.
    func disk(of path: String) -> String {
        mounted.filter { Self.contains($0, path) }.max { $0.count < $1.count } ?? "/"
    }

    private static func contains(_ point: String, _ path: String) -> Bool {
        point == "/" || path == point || path.hasPrefix(point + "/")
    }

    /// Decodes octal escapes, such as `\040` for a space.
    private static func unescaped(_ text: Substring) -> String {
        String(text).replacing(/\\([0-7]{3})/) { match -> String in
            guard let byte = UInt8(match.1, radix: 8) else { return String(match.0) }
            return String(UnicodeScalar(byte))
        }
    }
}
