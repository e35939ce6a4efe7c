import Foundation
import Raster

/// The files and folders in a folder of this machine's disks. Links are left out: other nodes do not follow
/// them, and they may lead in circles. So are hidden names.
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

    /// Some file systems do not tell what a name is.
    private mutating func add(_ name: String, in folder: String) {
        var facts = stat()
        guard lstat("\(folder)/\(name)", &facts) == 0 else { return }
        switch facts.st_mode & S_IFMT {
        case S_IFREG: files.append(name)
        case S_IFDIR: folders.append(name)
        default: break
        }
    }
}
