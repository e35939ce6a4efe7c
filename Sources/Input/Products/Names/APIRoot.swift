import Foundation
import Mosaic

/// The landing page of a STAC API, and what lies below it.
struct APIRoot {
    /// Without a slash at its end.
    let address: URLComponents

    /// - Throws: `SceneError` for an address that is none.
    init(_ text: String) throws {
        var root = text
        while root.hasSuffix("/") { root.removeLast() }
        if root.hasSuffix("/search") { root.removeLast("/search".count) }
        guard let address = URLComponents(string: root), let scheme = address.scheme?.lowercased(),
            ["http", "https"].contains(scheme), address.host?.isEmpty == false
        else {
            throw SceneError(
                "\(RequestError.quoted(root)) is not the address of a STAC API; it must start with https://")
        }
        self.address = address
    }

    /// An address below the landing page.
    func place(_ path: String) -> URLComponents {
        var place = address
        place.percentEncodedPath += path
        return place
    }

    /// The path of an address as the API has it: servers behind a proxy leave out the path at which they
    /// are reached, or write it twice. nil for what is not a page of the API.
    func ownPath(_ path: String) -> String? {
        let names = path.split(separator: "/")
        guard let start = names.lastIndex(where: { ["search", "collections"].contains($0) }) else {
            return nil
        }
        return address.percentEncodedPath + "/" + names[start...].joined(separator: "/")
    }

    /// The requests that a page's link to the next one may mean, the likely one first (STAC API 1.0,
    /// Pagination). A link says how to ask, and never whom: its address may be one that only the server
    /// itself knows.
    func next(after page: Json, by way: PageWay) -> [PageWay] {
        guard let link = page["links"]?.array?.first(where: { $0["rel"]?.string == "next" }),
            let href = link["href"]?.string, let base = way.url.url,
            let target = URL(string: href, relativeTo: base).flatMap({
                URLComponents(url: $0, resolvingAgainstBaseURL: true)
            })
        else { return [] }
        let isMerged = link["merge"]?.bool == true
        var next = way
        next.fields = isMerged ? way.fields : [:]
        for (name, value) in link["headers"]?.members ?? [] where Self.isHarmless(name) {
            let texts = (value.array ?? [value]).map { $0.string ?? String(decoding: $0.text, as: UTF8.self) }
            next.fields[name] = texts.joined(separator: ", ")
        }
        let members = link["body"]?.foundation as? [String: Any]
        if link["method"]?.string?.uppercased() == "POST" || members != nil {
            // Without a word on the body, the search stays as it is.
            next.body = (isMerged || members == nil ? way.body ?? [:] : [:]).merging(members ?? [:]) { $1 }
        } else {
            next.body = nil
        }
        next.url.percentEncodedQuery = target.percentEncodedQuery
        var paths = [ownPath(target.percentEncodedPath)].compactMap(\.self)
        for path in [target.percentEncodedPath, way.url.percentEncodedPath]
        where path.hasPrefix("/") && !paths.contains(path) { paths.append(path) }
        return paths.map { path in
            var way = next
            way.url.percentEncodedPath = path
            return way
        }
    }

    /// Whether a server may choose a header field: those that steer the connection, and those that tell who
    /// asks, are not its business.
    private static func isHarmless(_ name: String) -> Bool {
        let own = [
            "host", "connection", "content-length", "transfer-encoding", "expect", "authorization", "cookie",
            "upgrade", "te", "trailer",
        ]
        let isToken = name.utf8.allSatisfy { byte in
            (33...126).contains(byte) && !"()<>@,;:\\\"/[]?={}".utf8.contains(byte)
        }
        return !name.isEmpty && isToken && !own.contains(name.lowercased())
            && !name.lowercased().hasPrefix("proxy-")
    }
}
