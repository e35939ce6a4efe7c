package import Basics

/// Diagnoses a file that cannot be opened as a raster or an archive. Most such files are failed downloads,
/// for which GDAL only reports an unknown format.
package enum FileDiagnosis {
    /// Returns the likely cause and its remedy, or nil if the first bytes of the file give no clue.
    package static func reason(for path: String) -> String? {
        guard Location(fileOf: path).isOnDisk, SubdatasetName(path) == nil,
            let status = VirtualFile.status(path),
            !status.isFolder, !status.isSpecial,
            let start = try? VirtualFile.start(path, bytes: 1024)
        else { return nil }
        guard !start.isEmpty else { return "the file is empty; download it again" }
        guard start.contains(where: { $0 != 0 }) || status.size <= 1024 else {
            return
                "it begins with only zeros, probably because its download did not finish; download it again"
        }
        let text = String(decoding: start, as: UTF8.self).drop { $0.isWhitespace || $0 == "\u{FEFF}" }
            .lowercased()
        if text.hasPrefix("<!doctype html") || text.hasPrefix("<html") || text.contains("<head") {
            return
                "it is a web page, probably a server's login or error page, instead of the "
                + "file; sign in there and download it again"
        }
        let isMessage = ["<error", "<?xml", "{"].contains(where: text.hasPrefix) && status.size < 1 << 16
        if isMessage,
            ["<error>", "accessdenied", "\"error", "\"message\"", "nosuchkey"].contains(where: text.contains)
        {
            return "it contains a server's error message instead of the data; download it again"
        }
        return nil
    }

    /// Returns the error for a file that does not have the expected format.
    package static func error(of path: String, called shown: String, expected: String) -> RasterError {
        RasterError(
            "cannot read \(shown): \(reason(for: path) ?? "it is not \(expected); check the path")", .damaged)
    }
}
