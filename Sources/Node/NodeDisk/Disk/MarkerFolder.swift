import Foundation

/// A folder of small files that outlive a crash. An empty one marks work in progress, and each byte of
/// another counts a death. Errors are ignored, because the work has to go on without its marker.
///
/// The files are not synced: the page cache survives a crash, and a power cut is not the work's fault.
package struct MarkerFolder: Sendable {
    package let path: String

    /// Creates the folder if possible.
    package init(_ path: String) {
        self.path = path
        try? FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
    }

    /// Creates a file if it is missing, and adds bytes to it.
    package func mark(_ name: String, adding count: Int = 0) {
        let file = open("\(path)/\(name)", O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        guard file >= 0 else { return }
        if count > 0 { write(file, [UInt8](repeating: 1, count: count), count) }
        close(file)
    }

    package func remove(_ name: String) { unlink("\(path)/\(name)") }

    /// The files with their sizes and their times in seconds since 1970, the latest first.
    package var files: [(name: String, count: Int, time: Double)] {
        ((try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []).compactMap { name in
            var info = stat()
            guard stat("\(path)/\(name)", &info) == 0 else { return nil }
            return (name, info.st_size, Double(info.st_mtim.tv_sec) + Double(info.st_mtim.tv_nsec) / 1e9)
        }.sorted { $0.2 > $1.2 }
    }
}
