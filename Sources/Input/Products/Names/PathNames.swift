import Basics
import Foundation

/// Splits a path into file and folder names, which often reveal a scene's product, date and radiometry.
package enum PathNames {
    /// Returns the names of a file and its parent folders, nearest first. For a symbolic link, the names of
    /// its target follow.
    ///
    /// - Parameter isHere: false if the path is on another node, where links cannot be resolved.
    package static func of(_ path: String, isHere: Bool = true) -> [String] {
        if let raster = SubdatasetName(path) { return [raster.variable] + of(raster.file, isHere: isHere) }
        guard isHere, !Location(path).isVirtual, realPath(path) != path else { return names(path) }
        let file = URL(filePath: path).standardizedFileURL
        let real = file.resolvingSymlinksInPath()
        return names(file.path) + (real.path == file.path ? [] : names(real.path))
    }

    /// Returns a path without links, or nil if nothing is there.
    package static func realPath(_ path: String) -> String? {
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
