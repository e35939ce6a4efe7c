import Basics
import Foundation

/// Lists the files and subfolders of a local folder, except hidden ones. Symbolic links are skipped, because
/// other nodes do not follow them and they may form cycles.
struct FolderEntries {
    private(set) var files: [String] = []
    private(set) var folders: [String] = []

    /// - Throws: `RasterError` with the system's reason when the folder cannot be read.
    init(_ path: String) throws {
        guard let stream = opendir(path) else {
            let reason = String(cString: strerror(errno))
            throw RasterError("cannot list \(path.onOneLine): \(reason); check the permissions and the disk")
        }
        defer { closedir(stream) }
        while let entry = readdir(stream) {
            let name = withUnsafePointer(to: &entry.pointee.d_name) {
                $0.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
            }
            guard !name.hasPrefix(".") else { continue }
            switch Int(entry.pointee.d_type) {
            case Int(DT_REG): files.append(name)
            case Int(DT_DIR): folders.append(name)
            case Int(DT_UNKNOWN): add(name, in: path)
            default: break
            }
        }
        files.sort()
        folders.sort()
    }

    /// Looks up the type of an entry, which some file systems do not report in `readdir`.
    private mutating func add(_ name: String, in folder: String) {
        var status = stat()
        guard lstat("\(folder)/\(name)", &status) == 0 else { return }
        switch status.st_mode & S_IFMT {
        case S_IFREG: files.append(name)
        case S_IFDIR: folders.append(name)
        default: break
        }
    }
}
