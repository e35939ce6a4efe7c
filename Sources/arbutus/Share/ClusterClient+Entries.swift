import Client
import Foundation

// This file has the HTTP client calls for map entries: the points, lines, areas and overlays that users add
// to the shared map.

/// One map entry, as the HTTP API lists it.
struct EntryReport: Decodable, Equatable, Sendable {
    /// The entry's GeoJSON properties.
    struct Properties: Decodable, Equatable, Sendable {
        let name: String
        let date: String?
        let creator: String
        let shared: Bool
        let kind: String
    }

    let id: String
    let properties: Properties
}

extension ClusterClient {
    /// The result of importing a file of entries.
    struct EntryImport: Decodable, Sendable {
        let entries: [EntryReport]
        /// The number of entries that were already on the map.
        let duplicateCount: Int
        let warnings: [String]

        enum CodingKeys: String, CodingKey {
            case entries, warnings
            case duplicateCount = "standing"
        }
    }

    /// Returns the matching entries, newest first, with their total count and the raw JSON response.
    ///
    /// - Parameter filter: the query parameters of `/entries`.
    func entries(
        _ filter: [String: String]
    ) async throws -> (entries: [EntryReport], count: Int, json: Data) {
        struct List: Decodable {
            let features: [EntryReport]
            let numberMatched: Int
        }
        let (body, node) = try await data(Call("/entries" + Self.query(filter)))
        let list = try Self.read(List.self, body, of: node)
        return (list.features, list.numberMatched, body)
    }

    /// One entry as a GeoJSON Feature.
    func entry(_ id: String) async throws -> Data {
        try await data(Call("/entries/" + Self.escaped(id))).0
    }

    /// Exports the matching entries in a file format.
    func exportEntries(as format: String, _ filter: [String: String]) async throws -> Data {
        var filter = filter
        filter["format"] = format
        var call = Call("/entries/export" + Self.query(filter))
        call.isSlow = true
        return try await data(call).0
    }

    /// Imports the entries in a file.
    ///
    /// - Parameter again: whether to also add entries that are already on the map.
    func importEntries(
        _ file: Data, name: String, creator: String, isShared: Bool, again: Bool = false
    ) async throws -> EntryImport {
        var filter = ["name": name, "creator": creator, "shared": "\(isShared)"]
        if again { filter["again"] = "true" }
        var call = Call("/entries/import" + Self.query(filter))
        call.method = "POST"
        call.body = file
        call.isSlow = true
        call.fields["Content-Type"] = "application/octet-stream"
        return try await value(EntryImport.self, call)
    }

    /// Adds an entry.
    ///
    /// - Parameter feature: GeoJSON with an id, which makes a retry idempotent.
    func addEntry(_ feature: Data) async throws -> EntryReport {
        var call = Call("/entries")
        call.method = "POST"
        call.body = feature
        call.isSlow = true
        return try await value(EntryReport.self, call)
    }

    /// Uploads a photo or an overlay in chunks, skipping the bytes that the node already has.
    ///
    /// - Parameter progress: receives the number of bytes uploaded so far.
    /// - Returns: the file's digest, for an entry.
    func upload(_ path: String, progress: @Sendable (Int) -> Void = { _ in }) async throws -> String {
        struct Uploaded: Decodable { let file: String }
        guard let file = FileHandle(forReadingAtPath: path) else {
            throw ClientError.file("cannot read \(path); check the path")
        }
        let size = try file.seekToEnd()
        let name = URL(filePath: path).lastPathComponent
        var begin = Call("/uploads")
        begin.method = "POST"
        begin.fields = [
            "Upload-Length": "\(size)",
            "Upload-Metadata": "filename \(Data(name.utf8).base64EncodedString())",
        ]
        let begun = try await send(begin)
        // Keep only the upload's id, because the node's URL already includes any proxy's base path.
        guard let uploadPath = begun.field("Location")?.split(separator: "/").last.map({ "/uploads/\($0)" })
        else {
            throw ClientError.notUnderstood("\(begun.node)", reason: "it returned no upload URL")
        }
        var offset: UInt64 = 0
        while true {
            try file.seek(toOffset: offset)
            var piece = Call(uploadPath)
            piece.method = "PATCH"
            piece.isSlow = true
            piece.body = try file.read(upToCount: Self.pieceBytes) ?? Data()
            piece.fields = ["Upload-Offset": "\(offset)", "Content-Type": "application/offset+octet-stream"]
            let answer = try await send(piece)
            if answer.status == 200 {
                let body = try await readBody(answer)
                return try Self.read(Uploaded.self, body, of: answer.node).file
            }
            guard let next = answer.field("Upload-Offset").flatMap({ UInt64($0) }), next > offset else {
                throw ClientError.notUnderstood("\(answer.node)", reason: "the upload did not advance")
            }
            offset = next
            progress(Int(offset))
        }
    }

    private static let pieceBytes = 8 << 20

    private static func query(_ filter: [String: String]) -> String {
        let parts = filter.sorted { $0.key < $1.key }.map { "\($0.key)=\(escaped($0.value))" }
        return parts.isEmpty ? "" : "?" + parts.joined(separator: "&")
    }

    private static func escaped(_ text: String) -> String {
        let plain = CharacterSet(
            charactersIn: "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~,:/")
        return text.addingPercentEncoding(withAllowedCharacters: plain) ?? ""
    }
}
