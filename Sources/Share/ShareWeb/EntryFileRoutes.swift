import Blobs
import Entries
import Foundation
import HTTPTypes
import Hummingbird
import ShareNode
import Vectors
import Web

// The routes that import and export map entries as files, and serve their photos and overlays.

extension WebServer {
    func addEntryFileRoutes(to router: Router<BasicRequestContext>) {
        router.post("entries/import") { request, _ in try await self.importEntries(request) }
        router.get("entries/export") { request, _ in try await self.exportEntries(request) }
        router.get("entries/files/:digest/:name") { request, context in
            try await self.entryFile(request, context)
        }
    }

    private func importEntries(_ request: Request) async throws -> Response {
        let fields = EntryQuery.fields(request.uri.query)
        let bytes = try await collect(request, within: .file(bytes: EntryFile.sizeLimit))
        let name = fields["name"] ?? ""
        let creator = fields["creator"].map { String($0.prefix(EntryQuery.creatorLimit)) }
        let isShared = fields["shared"].map { $0 == "true" }
        let again = fields["again"] == "true"
        return try await withEntryStore { store in
            var imported = try EntryFile.read(bytes, name: name) { files, maxFeatures in
                let places = try PlaceFile(files, maxFeatures: maxFeatures)
                return (places.layers, places.warnings)
            } projection: {
                try PlaceFile.inDegrees($0)
            }
            for index in imported.entries.indices {
                if let creator { imported.entries[index].creator = creator }
                if let isShared { imported.entries[index].isShared = isShared }
                let fullName = imported.entries[index].creator
                imported.entries[index].creator = String(fullName.prefix(EntryQuery.creatorLimit))
            }
            let (added, duplicateCount) = try store.add(imported.entries, again: again)
            if duplicateCount > 0 {
                let subject =
                    duplicateCount == 1
                    ? "1 entry is already on the map and was"
                    : "\(duplicateCount) entries are already on the map and were"
                imported.warnings.insert("\(subject) not added again.", at: 0)
            }
            return Self.feature(
                EntryFeature.imported(
                    added.map(\.feature), duplicateCount: duplicateCount, warnings: imported.warnings),
                type: "application/json")
        }
    }

    private func exportEntries(_ request: Request) async throws -> Response {
        let fields = EntryQuery.fields(request.uri.query)
        let query = try EntryQuery(fields)
        let text = fields["format"] ?? "geojson"
        guard let format = EntryFile.Format(rawValue: text) else {
            let known = EntryFile.Format.allCases.map(\.rawValue).joined(separator: ", ")
            throw Problem(.badRequest, "unknown format \(text.prefix(40)); use one of \(known)")
        }
        let most = fields["limit"] == nil ? Int.max : query.limit
        let bytes = try await node.withEntries { store in
            EntryFile.write(
                store.find(query.filter, from: query.start, most: most).entries.map(\.entry), as: format)
        }
        var response = Self.feature(bytes, type: format.mediaType)
        response.headers[.contentDisposition] = "attachment; filename=\"entries.\(format.rawValue)\""
        return response
    }

    private func entryFile(_ request: Request, _ context: some RequestContext) async throws -> Response {
        let text = try context.parameters.require("digest")
        let isSmall = request.uri.queryParameters["size"] == "small"
        let found = try await withEntryStore { store in
            try ContentHash(hexadecimal: text).flatMap { try store.file($0, isSmall: isSmall) }
        }
        guard let found else { throw Problem(.notFound, "no entry has the file \(text.prefix(80))") }
        let tag = "\"\(text)\(isSmall ? "-small" : "")\""
        var headers: HTTPFields = [
            .contentType: found.file.type, .eTag: tag, .cacheControl: "private, max-age=31536000, immutable",
        ]
        if request.headers[.ifNoneMatch] == tag { return Response(status: .notModified, headers: headers) }
        if found.file.type == "image/tiff" { headers[.contentDisposition] = "attachment" }
        let body = try await FileIO().loadFile(path: found.path, context: context)
        return Response(status: .ok, headers: headers, body: body)
    }
}
