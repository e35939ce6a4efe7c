import Mosaic

extension String {
    /// The text without what may open something: of URLs in it the user, the password and the query, where
    /// signatures stand.
    public var withoutSecrets: String {
        guard containsBytes(of: "://") else { return self }
        return replacing(
            compiled(/([A-Za-z][A-Za-z0-9+.\-]*:\/\/)(?:[^\/\s@?#]*@)?([^\s?#'"]*)(?:[?#][^\s'"]*)?/)
        ) {
            "\($0.1)\($0.2)"
        }
    }

    /// Text from a file or a user, fit for one line of a message: control characters shown as `?`, at most
    /// 300 characters, without secrets.
    public var onOneLine: String {
        if utf8.count <= 300, utf8.allSatisfy({ (32..<127).contains($0) }) { return withoutSecrets }
        let shown = String(
            String.UnicodeScalarView(
                withoutSecrets.unicodeScalars.prefix(301).map { $0.isPrintable ? $0 : "?" }))
        return shown.unicodeScalars.count > 300 ? String(shown.unicodeScalars.prefix(299)) + "…" : shown
    }

    /// GDAL's message as the reason in a sentence of ours: on one line, without its full stop, and the two
    /// that every user meets in plain words.
    package var asReason: String {
        if saysUnknownFormat { return "not a raster that GDAL can read" }
        if contains("does not exist in the file system") { return "no such file" }
        let line = onOneLine
        return line.hasSuffix(".") ? String(line.dropLast()) : line
    }

    /// Whether GDAL says that it knows no format for a file; 3.10 has other words for it than 3.6.
    var saysUnknownFormat: Bool {
        firstMatch(of: compiled(/not recognized as (?:being in )?a supported (?:file )?format/)) != nil
    }

    /// GDAL's message as a reason in a sentence that names `address` already: without the address in front,
    /// which GDAL and libtiff write up to three times.
    package func asReason(about address: String) -> String {
        var rest = self[...]
        while rest.hasPrefix(address), rest.dropFirst(address.count).hasPrefix(":") {
            rest = rest.dropFirst(address.count + 1).drop { $0 == " " }
        }
        return String(rest).asReason
    }

    /// Text on one line between quotation marks.
    public var quoted: String { "'\(onOneLine)'" }
}
