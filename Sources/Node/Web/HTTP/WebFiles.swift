import Foundation
import HTTPTypes
import Hummingbird
import Logging
import Platform

/// Serves the static files of the web UI. They are read into memory at startup and requests never touch the
/// disk, which rules out path traversal.
///
/// This is a middleware, because the time to build the router grows with the square of the number of routes.
final class WebFiles: RouterMiddleware {
    /// A file as it is sent.
    struct File: Sendable {
        let type: String
        let bytes: ByteBuffer
        /// The gzip version, if one is installed beside the file.
        let compressed: ByteBuffer?
        let tag: String
        /// Browsers may cache such a file (Leaflet) for a day without revalidating it.
        let isThirdParty: Bool
    }

    private let files: [String: File]

    /// The folder of Leaflet: beside the program, or that of Debian's libjs-leaflet.
    static let leaflet = ProgramFiles.path("leaflet", else: "/usr/share/javascript/leaflet")
    /// The folder of marked, which renders the manual: beside the program, or that of Debian's libjs-marked.
    private static let marked = ProgramFiles.path("marked", else: "/usr/share/javascript/marked")
    /// The manual of the checkout that a development build was compiled from.
    private static let checkoutManual = URL(filePath: #filePath).deletingLastPathComponent()
        .appending(path: "../../../../docs").standardizedFileURL.path

    /// - Parameter parts: further modules, whose files override earlier ones of the same name.
    init(parts: [String], logger: Logger) {
        var files: [String: File] = [:]
        for (folder, prefix) in Self.folders(of: ["Web"] + parts) {
            for name in FileManager.default.subpaths(atPath: folder) ?? [] {
                files[prefix + name] = Self.file("\(folder)/\(name)", isThirdParty: false)
            }
        }
        if files["index.html"] == nil {
            logger.warning("the files of the web UI are missing; reinstall Arbutus")
        }
        let leafletFiles = [
            "leaflet.css": "leaflet.css", "leaflet.min.js": "leaflet.js",
            "images/marker-icon.png": "images/marker-icon.png",
        ]
        for (source, name) in leafletFiles {
            files["leaflet/\(name)"] = Self.file("\(Self.leaflet)/\(source)", isThirdParty: true)
        }
        if files["leaflet/leaflet.js"] == nil {
            logger.warning("the web UI has no maps; install Debian's libjs-leaflet, or run scripts/setup")
        }
        files["marked/marked.js"] = Self.file("\(Self.marked)/marked.min.js", isThirdParty: true)
        self.files = files
    }

    /// Returns the folders with the web files, and the prefix of their URLs. A development build has one
    /// folder per module beside the executable. An installation has a single one, which includes the manual.
    private static func folders(of modules: [String]) -> [(String, String)] {
        let program = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
        let built = modules.map { program.appending(path: "arbutus_\($0).resources/Resources").path }
        guard FileManager.default.fileExists(atPath: built[0]) else {
            return [(ProgramFiles.folder + "/web", "")]
        }
        return built.map { ($0, "") } + [(checkoutManual, "manual/")]
    }

    /// The URL paths of all served files.
    var paths: Set<String> { Set(files.keys.map { "/" + $0 }).union(["/"]) }

    /// A file by its name below the root.
    subscript(name: String) -> File? { files[name] }

    private static func file(_ path: String, isThirdParty: Bool) -> File? {
        guard let bytes = FileManager.default.contents(atPath: path) else { return nil }
        let compressed = FileManager.default.contents(atPath: path + ".gz")
        return File(
            type: type(of: path), bytes: ByteBuffer(bytes: bytes),
            compressed: compressed.map { ByteBuffer(bytes: $0) },
            tag: tag(of: bytes), isThirdParty: isThirdParty)
    }

    /// Returns an entity tag, which tells one version of a file from another.
    private static func tag(of bytes: Data) -> String {
        var sum = CRC32()
        bytes.withUnsafeBytes { sum.add($0) }
        return "\"\(bytes.count)-\(String(sum.value, radix: 16))\""
    }

    private static func type(of path: String) -> String {
        switch path.split(separator: ".").last {
        case "html": "text/html; charset=utf-8"
        case "js": "text/javascript; charset=utf-8"
        case "css": "text/css; charset=utf-8"
        case "svg": "image/svg+xml"
        case "png": "image/png"
        case "jpg": "image/jpeg"
        case "md": "text/markdown; charset=utf-8"
        case "json": "application/json"
        case "webmanifest": "application/manifest+json"
        default: "application/octet-stream"
        }
    }

    /// Returns the name of the file that a request reads. Like the router, this ignores repeated slashes.
    func name(for request: Request) -> String? {
        guard request.method == .get || request.method == .head else { return nil }
        let name = request.uri.path.split(separator: "/").joined(separator: "/")
        if name.isEmpty { return "index.html" }
        return files[name] == nil ? nil : name
    }

    func handle(
        _ request: Request, context: BasicRequestContext,
        next: (Request, BasicRequestContext) async throws -> Response
    ) async throws -> Response {
        guard let name = name(for: request) else { return try await next(request, context) }
        return try response(name, request)
    }

    private func response(_ name: String, _ request: Request) throws -> Response {
        guard let file = files[name] else {
            throw Problem(
                .notFound, "there is no page \(name); the files of the web UI are missing. Reinstall Arbutus")
        }
        var headers: HTTPFields = [.contentType: file.type, .eTag: file.tag]
        headers[.cacheControl] = file.isThirdParty ? "max-age=86400" : "no-cache"
        if request.headers[.ifNoneMatch] == file.tag {
            return Response(status: .notModified, headers: headers)
        }
        if let compressed = file.compressed, request.headers[.acceptEncoding]?.contains("gzip") == true {
            headers[.contentEncoding] = "gzip"
            headers[.vary] = "Accept-Encoding"
            return Response(status: .ok, headers: headers, body: ResponseBody(byteBuffer: compressed))
        }
        return Response(status: .ok, headers: headers, body: ResponseBody(byteBuffer: file.bytes))
    }
}
