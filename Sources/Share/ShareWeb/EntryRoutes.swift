import Basics
import Entries
import Foundation
import HTTPTypes
import Hummingbird
import ShareNode
import Web

// The routes that search, create, read, update and delete the entries that users add to the map.

extension WebServer {
    func addEntryRoutes(to router: Router<BasicRequestContext>) {
        router.get("entries") { request, _ in
            let query = try EntryQuery(EntryQuery.fields(request.uri.query))
            let found = try await self.node.withEntries {
                $0.find(query.filter, from: query.start, most: query.limit)
            }
            return Self.feature(EntryFeature.collection(found.entries.map(\.feature), matched: found.count))
        }
        router.post("entries") { request, _ in
            let draft = try await self.draft(request)
            let known = try await self.withEntryStore { try $0.add(draft) }
            var response = Self.answer(known, status: .created)
            response.headers[.location] = "/entries/\(known.entry.id.uuidString.lowercased())"
            return response
        }
        router.get("entries/:id") { _, context in
            let id = try Self.entryID(context)
            guard let known = try await self.node.withEntries({ $0.entry(id) }) else {
                throw Problem(.notFound, "there is no entry \(id.uuidString.lowercased())")
            }
            return Self.answer(known)
        }
        router.put("entries/:id") { request, context in
            let id = try Self.entryID(context)
            let versions = try Self.versions(request)
            let draft = try await self.draft(request)
            return Self.answer(try await self.withEntryStore { try $0.replace(id, versions, with: draft) })
        }
        router.delete("entries/:id") { request, context in
            let id = try Self.entryID(context)
            let versions = try Self.versions(request)
            guard let survivor = try await self.withEntryStore({ try $0.delete(id, versions) }) else {
                return Response(status: .noContent)
            }
            return Self.answer(survivor)
        }
        addEntryFileRoutes(to: router)
        addUploadRoutes(to: router)
        addShareRoutes(to: router)
    }

    /// Runs an operation on the entries, and converts its errors to HTTP problems.
    func withEntryStore<T: Sendable>(
        _ work: @escaping @Sendable (ClusterEntries) throws -> T
    ) async throws -> T {
        do { return try await node.withEntries(work) } catch { throw Problem(entry: error) }
    }

    private func draft(_ request: Request) async throws -> EntryDraft {
        let body = try await collect(request)
        do {
            let draft = try EntryDraft(body)
            guard draft.creator.count <= EntryQuery.creatorLimit else {
                throw Problem(
                    .badRequest,
                    "the creator's name has more than \(EntryQuery.creatorLimit) characters; shorten it")
            }
            return draft
        } catch { throw Problem(entry: error) }
    }

    private static func entryID(_ context: some RequestContext) throws -> UUID {
        let text = try context.parameters.require("id")
        guard let id = UUID(uuidString: text) else {
            throw Problem(.notFound, "there is no entry \(text.prefix(60)); an id is a UUID")
        }
        return id
    }

    /// Returns the versions that the client lists in `If-Match`, or nil if the edit applies to all versions.
    private static func versions(_ request: Request) throws -> [String]? {
        guard let text = request.headers[.ifMatch] else {
            throw Problem(
                HTTPResponse.Status(code: 428, reasonPhrase: "Precondition Required"),
                "the If-Match header is missing; set it to the entry's \"version\", or to *")
        }
        guard text.trimmingCharacters(in: .whitespaces) != "*" else { return nil }
        return try text.split(separator: ",").map { part in
            let name = part.trimmingCharacters(in: CharacterSet(charactersIn: " \""))
            guard name.utf8.count == 64, name.allSatisfy({ $0.isASCII && $0.isHexDigit }) else {
                throw Problem(
                    .badRequest,
                    "the If-Match header contains \(name.prefix(80)), which is not a version; use the "
                        + "entry's \"version\"")
            }
            return name.lowercased()
        }
    }

    private static func answer(_ known: KnownEntry, status: HTTPResponse.Status = .ok) -> Response {
        var response = feature(known.feature.json)
        response.status = status
        response.headers[.eTag] = "\"\(known.version.name)\""
        return response
    }

    static func feature(_ bytes: [UInt8], type: String = "application/geo+json") -> Response {
        Response(
            status: .ok, headers: [.contentType: type, .cacheControl: "no-cache"],
            body: ResponseBody(byteBuffer: ByteBuffer(bytes: bytes)))
    }
}

extension KnownEntry {
    /// The entry as the API shows it.
    var feature: EntryFeature {
        func feature(_ version: EntryIndex.Version, _ entry: Entry) -> EntryFeature {
            EntryFeature(
                entry, created: Timestamp.text(Double(version.record.created) / 1000),
                updated: Timestamp.text(Double(version.record.updated) / 1000), version: version.name)
        }
        var shown = feature(version, entry)
        shown.copies = copies
        shown.others = others.compactMap { other in other.record.entry.map { feature(other, $0) } }
        return shown
    }
}

extension Problem {
    /// Converts an error from an operation on entries to an HTTP problem.
    init(entry error: any Error) {
        switch error {
        case let problem as Problem: self = problem
        case let refusal as EntryRefusal: self.init(Self.status(refusal.kind), "\(refusal)")
        case is EntryError, is RasterError: self.init(.badRequest, "\(error)")
        default: self.init(.internalServerError, "\(error)")
        }
    }

    private static func status(_ kind: EntryRefusal.Kind) -> HTTPResponse.Status {
        switch kind {
        case .wrong: .badRequest
        case .absent: .notFound
        case .gone: .gone
        case .tooLarge: .contentTooLarge
        case .noRoom: HTTPResponse.Status(code: 507, reasonPhrase: "Insufficient Storage")
        case .conflict: .conflict
        }
    }
}
