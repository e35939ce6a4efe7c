/// What is the matter with a file that is no raster and no archive: most are downloads that went wrong. GDAL
/// says only that it does not know the format.
package enum FileFault {
    /// Why a file on a disk cannot be what it is called, with the remedy; nil when its beginning does not
    /// tell.
    package static func reason(for path: String) -> String? {
        guard PeerAddress.isOnDisk(path), SubdatasetName(path) == nil, let status = VirtualFile.status(path),
            !status.isFolder, !status.isSpecial,
            let start = try? VirtualFile.start(path, bytes: 1024)
        else { return nil }
        guard !start.isEmpty else { return "the file is empty; download it again" }
        guard start.contains(where: { $0 != 0 }) || status.size <= 1024 else {
            return
                "it begins with nothing but zeros, as a file whose download did not finish; download it again"
        }
        let text = String(decoding: start, as: UTF8.self).drop { $0.isWhitespace || $0 == "\u{FEFF}" }
            .lowercased()
        if text.hasPrefix("<!doctype html") || text.hasPrefix("<html") || text.contains("<head") {
            return
                "it is a web page, probably the login page or an error of the server instead of the "
                + "file; sign in there and download it again"
        }
        let isMessage = ["<error", "<?xml", "{"].contains(where: text.hasPrefix) && status.size < 1 << 16
        if isMessage,
            ["<error>", "accessdenied", "\"error", "\"message\"", "nosuchkey"].contains(where: text.contains)
        {
            return "it is an error message of a server instead of the file; download it again"
        }
        return nil
    }

    /// The sentence for a file that is not what it is called.
    package static func error(of path: String, called shown: String, expected: String) -> RasterError {
        RasterError(
            "cannot read \(shown): \(reason(for: path) ?? "it is not \(expected); check the path")", .damaged)
    }
}
