import Foundation
import Raster

/// The names that a file stands under: exports and unpacked products keep what tells their numbers in them.
enum PathNames {
    /// A file's own name and those of the folders above it, nearest first; behind a link also those of the
    /// place that it leads to.
    ///
    /// - Parameter isHere: whether the path is one of this machine's disks, if it is one of a disk.
    static func of(_ path: String, isHere: Bool = true) -> [String] {
        if let raster = SubdatasetName(path) { return [raster.variable] + of(raster.file, isHere: isHere) }
        guard isHere, !path.hasPrefix("/vsi"), realPath(path) != path else { return names(path) }
        let file = URL(filePath: path).standardizedFileURL
        let real = file.resolvingSymlinksInPath()
        return names(file.path) + (real.path == file.path ? [] : names(real.path))
    }

    /// Returns a path without links, or nil if nothing is there.
    static func realPath(_ path: String) -> String? {
        guard let real = realpath(path, nil) else { return nil }
        defer { free(real) }
        return String(cString: real)
    }

    private static func names(_ path: String) -> [String] {
        var names: [String] = []
        var rest = path
        while !rest.isEmpty, rest != "/" {
            names.append(SourceAddress.name(of: rest))
            rest = SourceAddress.folder(of: rest)
        }
        return names
    }
}
