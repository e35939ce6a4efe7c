import Foundation

/// Reads files of the Linux `/proc` file system, such as `/proc/self/mountinfo`.
public enum ProcFile {
    /// Returns the whole text, or an empty string if the file does not exist.
    ///
    /// Foundation takes a short read for the end, and these files come in pieces of 4 KB.
    public static func text(_ path: String) -> String {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return "" }
        defer { close(file) }
        var bytes = [UInt8]()
        var piece = [UInt8](repeating: 0, count: 1 << 16)
        while true {
            let count = read(file, &piece, piece.count)
            if count < 0 && errno == EINTR { continue }
            guard count > 0 else { return String(decoding: bytes, as: UTF8.self) }
            bytes += piece[..<count]
        }
    }

    /// Returns the file name of a library that this process has loaded, or nil if it is linked statically.
    public static func loadedLibrary(beginning prefix: String) -> String? {
        // The file has thousands of lines, and bytes are split much faster than characters.
        for line in Array(text("/proc/self/maps").utf8).split(separator: UInt8(ascii: "\n")) {
            guard let name = line.split(separator: UInt8(ascii: "/")).last else { continue }
            if name.starts(with: prefix.utf8) { return String(decoding: name, as: UTF8.self) }
        }
        return nil
    }
}
