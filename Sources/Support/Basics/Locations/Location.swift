import Foundation

/// Where a file is stored: on a local disk, on a server, in an archive, on another node or in memory.
///
/// A location is a GDAL path, parsed into its file system and the name within that file system. Parsing
/// normalises nothing, because stored plans and cache keys contain the path. File systems nest:
/// `/vsizip//vsis3/bucket/a.zip/B04.tif` is in a zip archive, which is in a bucket.
package struct Location: Sendable {
    /// An object storage service. The raw value is GDAL's name for it.
    package enum Store: String, CaseIterable, Sendable {
        case s3, oss, swift
        case google = "gs"
        case azure = "az"
        case dataLake = "adls"

        /// The URL schemes that users may write. Arbutus writes the first one.
        fileprivate var schemes: [String] {
            switch self {
            case .s3, .google, .azure: [rawValue]
            case .dataLake: ["abfs", "abfss"]
            case .oss, .swift: []
            }
        }
    }

    /// The operating system's file system, or one of GDAL's virtual file systems.
    package enum FileSystem: Hashable, Sendable {
        case local, memory, zip, tar, gzip, byteRange, web, webStream
        /// The URL is one of several options, as in `/vsicurl?max_retry=3&url=…`.
        case webWithOptions
        case bucket(Store)
        /// The file is on another node's disk, as in `/vsipeer/5f1c…/data/B04.jp2`.
        case peer
        /// The file is an output of a job on the cluster, as in `job:5f1c…/ndvi.tif`.
        case job
        /// The file is read through the download cache, where `/vsis3/a` is called `/vsikept/s3/a`.
        case cache
        /// Any other virtual file system. It may lead anywhere, including to a local disk.
        case unknown

        /// The text with which the paths of this file system begin.
        package var prefix: String {
            switch self {
            case .local: ""
            case .memory: "/vsimem/"
            case .zip: "/vsizip/"
            case .tar: "/vsitar/"
            case .gzip: "/vsigzip/"
            case .byteRange: "/vsisubfile/"
            case .web: "/vsicurl/"
            case .webStream: "/vsicurl_streaming/"
            case .webWithOptions: "/vsicurl?"
            case .bucket(let store): "/vsi\(store.rawValue)/"
            case .peer: "/vsipeer/"
            case .job: "job:"
            case .cache: "/vsikept/"
            case .unknown: "/vsi"
            }
        }
    }

    /// The most frequent file systems come first, because planning parses the path of every file.
    private static let prefixes: [(text: String, fileSystem: FileSystem)] = {
        let frequent: [FileSystem] = [.web, .cache, .peer, .zip] + Store.allCases.map(FileSystem.bucket)
        let rare: [FileSystem] = [.tar, .gzip, .memory, .byteRange, .webWithOptions, .webStream]
        return (frequent + rare).map { ($0.prefix, $0) }
    }()

    /// The path that GDAL opens.
    package let path: String
    /// The outermost file system.
    package let fileSystem: FileSystem

    /// Parses a GDAL path. Every text that is not a virtual path counts as a local path.
    package init(_ path: String) {
        self.path = path
        fileSystem =
            path.hasPrefix("/vsi")
            ? Self.prefixes.first { path.hasPrefix($0.text) }?.fileSystem ?? .unknown
            : path.hasPrefix(FileSystem.job.prefix) ? .job : .local
    }

    package init(_ fileSystem: FileSystem, _ name: some StringProtocol) {
        self.init(fileSystem.prefix + String(name))
    }

    package init(bytes: Range<Int>, of path: String) {
        self.init(.byteRange, "\(bytes.lowerBound)_\(bytes.count),\(path)")
    }

    /// Parses a web, bucket or file URL. Returns nil for other schemes and for an invalid file URL.
    package init?(url: String) {
        guard let scheme = Self.scheme(of: url)?.lowercased() else { return nil }
        let name = url.dropFirst(scheme.count + "://".count)
        if scheme == "http" || scheme == "https" {
            self.init(.web, url)
        } else if let store = Store.allCases.first(where: { $0.schemes.contains(scheme) }) {
            self.init(.bucket(store), name)
        } else if scheme == "file", name.hasPrefix("/"), let path = name.removingPercentEncoding {
            self.init(path)
        } else {
            return nil
        }
    }

    /// Returns the scheme of a URL as it is written, or nil if the text is not a URL.
    package static func scheme(of text: String) -> Substring? {
        let scheme = text.prefix { $0.isASCII && ($0.isLetter || $0.isNumber || "+.-".contains($0)) }
        return scheme.first?.isLetter == true && text[scheme.endIndex...].hasPrefix("://") ? scheme : nil
    }

    /// The location as users write it: a URL where there is one, and otherwise the path.
    package var spelling: String {
        fileSystem == .web ? name : store?.schemes.first.map { "\($0)://\(name)" } ?? path
    }

    /// The name within the file system, such as a URL, or a bucket with a key.
    package var name: String { String(Substring(path.utf8.dropFirst(fileSystem.prefix.utf8.count))) }

    /// Returns the location inside any number of these file systems. A member's name stays at the end.
    package func unwrapping(_ wrappers: [FileSystem], andBraces: Bool = false) -> Location {
        let prefixes = wrappers.filter { $0 != .local }.map(\.prefix) + (andBraces ? ["{"] : [])
        var rest = path[...]
        while let prefix = prefixes.first(where: rest.hasPrefix) { rest = rest.dropFirst(prefix.count) }
        return Location(String(rest))
    }

    /// The object storage service, for a location in a bucket.
    package var store: Store? { if case .bucket(let store) = fileSystem { store } else { nil } }

    /// Whether only GDAL can open the path.
    package var isVirtual: Bool { fileSystem != .local }

    /// Whether this is an absolute path that the operating system can open.
    package var isAbsoluteLocal: Bool { !isVirtual && path.hasPrefix("/") }
}
