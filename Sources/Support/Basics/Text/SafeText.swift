/// Prepares text from files, users and GDAL for error messages: on one line, and without credentials.
extension String {
    /// The text with the user name, the password and the query, which may hold a signature, removed from each
    /// URL.
    public var withoutSecrets: String {
        guard containsBytes(of: "://"), utf8.contains(where: "@?#".utf8.contains) else { return self }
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

    /// A GDAL message as a clause for our error messages: on one line and without its full stop. The two most
    /// common messages are reworded.
    package var asReason: String {
        if saysUnknownFormat { return "not a raster that GDAL can read" }
        // The second wording is that of S3, where a key is the name of a file.
        if contains("does not exist in the file system") || contains("specified key does not exist") {
            return "no such file"
        }
        let line = split(whereSeparator: \.isNewline).joined(separator: " ").trimmed.onOneLine
        return line.hasSuffix(".") ? String(line.dropLast()) : line
    }

    /// Whether this is GDAL's message for an unknown format, in the wording of 3.6 or 3.10.
    package var saysUnknownFormat: Bool {
        firstMatch(of: compiled(/not recognized as (?:being in )?a supported (?:file )?format/)) != nil
    }

    /// Returns `asReason` without the leading `address`, which GDAL and libtiff repeat up to three times.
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

extension String {
    package var trimmed: String {
        String(drop(while: \.isWhitespace).reversed().drop(while: \.isWhitespace).reversed())
    }

}

extension Substring {
    package var withoutOuterSpaces: String {
        var text = drop { $0 == " " }
        while text.last == " " { text.removeLast() }
        return String(text)
    }
}
