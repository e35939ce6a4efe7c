package import Basics
package import Foundation

/// Builds the URLs of a STAC API from its landing page, and interprets its pagination links.
package struct APIRoot {
    /// The URL of the landing page, without a trailing slash.
    package let address: URLComponents

    /// - Throws: `SceneError` for an invalid address.
    package init(_ text: String) throws {
        var root = text
        while root.hasSuffix("/") { root.removeLast() }
        if root.hasSuffix("/search") { root.removeLast("/search".count) }
        guard let address = URLComponents(string: root), let scheme = address.scheme?.lowercased(),
            ["http", "https"].contains(scheme), address.host?.isEmpty == false
        else {
            throw SceneError(
                "\(RequestError.quoted(root)) is not the URL of a STAC API; it must start with https://")
        }
        self.address = address
    }

    /// Returns the URL of a path below the landing page.
    package func endpoint(_ path: String) -> URLComponents {
        var components = address
        components.percentEncodedPath += path
        return components
    }

    /// Rebases a link's path onto the landing page, because servers behind a proxy omit or repeat their path
    /// prefix. Returns nil if the path is not an API endpoint.
    func rebasedPath(_ path: String) -> String? {
        let names = path.split(separator: "/")
        guard let start = names.lastIndex(where: { ["search", "collections"].contains($0) }) else {
            return nil
        }
        return address.percentEncodedPath + "/" + names[start...].joined(separator: "/")
    }

    /// Returns candidate requests for a page's `next` link, the most likely first (STAC API 1.0, Pagination).
    /// The link's host is ignored, because it may be internal to the server.
    package func next(after page: Json, by current: PageQuery) -> [PageQuery] {
        guard let link = page["links"]?.array?.first(where: { $0["rel"]?.string == "next" }),
            let href = link["href"]?.string, let base = current.url.url,
            let target = URL(string: href, relativeTo: base).flatMap({
                URLComponents(url: $0, resolvingAgainstBaseURL: true)
            })
        else { return [] }
        let isMerged = link["merge"]?.bool == true
        var next = current
        next.fields = isMerged ? current.fields : [:]
        for (name, value) in link["headers"]?.members ?? [] where Self.isHarmless(name) {
            let texts = (value.array ?? [value]).map { $0.string ?? String(decoding: $0.text, as: UTF8.self) }
            next.fields[name] = texts.joined(separator: ", ")
        }
        let members = try? link["body"].map(JSONValue.init(copying:))?.fields
        if link["method"]?.string?.uppercased() == "POST" || members != nil {
            // A link without a body repeats the previous body.
            next.body = (isMerged || members == nil ? current.body ?? [:] : [:]).merging(members ?? [:]) {
                $1
            }
        } else {
            next.body = nil
        }
        next.url.percentEncodedQuery = target.percentEncodedQuery
        var paths = [rebasedPath(target.percentEncodedPath)].compactMap(\.self)
        for path in [target.percentEncodedPath, current.url.percentEncodedPath]
        where path.hasPrefix("/") && !paths.contains(path) { paths.append(path) }
        return paths.map { path in
            var candidate = next
            candidate.url.percentEncodedPath = path
            return candidate
        }
    }

    /// Returns whether a link may set a header. Connection and authentication headers are not allowed.
    private static func isHarmless(_ name: String) -> Bool {
        let reserved = [
            "host", "connection", "content-length", "transfer-encoding", "expect", "authorization", "cookie",
            "upgrade", "te", "trailer",
        ]
        let isToken = name.utf8.allSatisfy { byte in
            (33...126).contains(byte) && !"()<>@,;:\\\"/[]?={}".utf8.contains(byte)
        }
        return !name.isEmpty && isToken && !reserved.contains(name.lowercased())
            && !name.lowercased().hasPrefix("proxy-")
    }
}
