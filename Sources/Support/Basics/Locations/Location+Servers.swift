import Foundation

// Describes files on web servers and in buckets. The download cache replaces GDAL's web file
// system. Buckets get separate cache paths, because GDAL's own file system still has to log in and fetch.

extension Location {
    private var usesCurl: Bool {
        fileSystem == .web || fileSystem == .webWithOptions || fileSystem == .webStream
    }
    private var needsCachePath: Bool { store != nil || fileSystem == .webWithOptions }

    /// Whether the file is read with requests to a server. Members of archives do not count.
    package var isAtServer: Bool { usesCurl || store != nil || fileSystem == .cache }

    /// Whether the file is read with requests to a server or to another node.
    package var isRemote: Bool { isAtServer || fileSystem == .peer }

    /// Whether the download cache serves exactly this path.
    package var isCached: Bool { fileSystem == .web || fileSystem == .cache && uncached.needsCachePath }

    /// The location at which GDAL reads the file, or its archive, through the download cache.
    package var cached: Location {
        if needsCachePath { return Location(.cache, path.dropFirst("/vsi".count)) }
        guard isArchived else { return self }
        let braces = String(name.prefix { $0 == "{" })
        return Location(fileSystem, braces + Location(String(name.dropFirst(braces.count))).cached.path)
    }

    /// The location from which `cached` was made.
    package var uncached: Location { Location(Self.removingCache(from: path)) }

    /// The location at which GDAL fetches the file itself, bypassing the download cache.
    package var direct: Location {
        guard fileSystem == .web else { return uncached }
        if name.prefix(while: { $0 != ":" }).contains("url=") { return Location(.webWithOptions, name) }
        let url = name.addingPercentEncoding(
            withAllowedCharacters: .alphanumerics.union(.init(charactersIn: "./:-_")))
        return Location(.webWithOptions, "url=" + (url ?? ""))
    }

    /// The URL of a web location, if its scheme is HTTP or HTTPS.
    package var httpURL: String? {
        guard fileSystem == .web, let scheme = Self.scheme(of: name)?.lowercased() else { return nil }
        return scheme == "http" || scheme == "https" ? name : nil
    }

    /// The URL among a path's options. It is nil if another option, such as `proxy`, could divert the
    /// request.
    package var urlOption: String? {
        guard fileSystem == .webWithOptions else { return nil }
        let harmless = ["use_head=", "max_retry=", "retry_delay=", "list_dir=", "empty_dir="]
        let options = name.components(separatedBy: "&").filter { !harmless.contains(where: $0.hasPrefix) }
        guard options.count == 1, options[0].hasPrefix("url=") else { return nil }
        return options[0].dropFirst("url=".count).removingPercentEncoding
    }

    /// The index in `path` at which the query of a web location starts, or else the end of the path.
    package var queryStart: String.Index {
        (fileSystem == .web ? path.firstIndex(of: "?") : nil) ?? path.endIndex
    }

    /// The host and port, or the file system and bucket, by which requests are limited and counted.
    package var host: String {
        let mark = path.withCString { start in strstr(start, "://").map { UnsafePointer($0) - start } }
        guard let mark else { return uncached.path.split(separator: "/").prefix(2).joined(separator: "/") }
        let authority = Array(
            path.utf8.dropFirst(mark + 3).prefix { $0 != UInt8(ascii: "/") && $0 != UInt8(ascii: "?") })
        let host = authority[((authority.lastIndex(of: UInt8(ascii: "@")) ?? -1) + 1)...]
        return String(decoding: host.map { (65...90).contains($0) ? $0 + 32 : $0 }, as: UTF8.self)
    }

    /// Whether a bucket's name is unsafe. GDAL puts it into the host name, where `#` or `@` would send the
    /// credentials to another server.
    package var hasInvalidBucket: Bool {
        !usesCurl
            && path.utf8.split(separator: 0x2F).prefix(2).joined().contains(where: "#?@\\".utf8.contains)
    }
}
