import Foundation
import HTTPTypes
import Hummingbird
import ShareNode
import Web

// The routes for resumable uploads of photos and overlays. They implement tus 1.0.0
// (https://tus.io/protocols/resumable-upload) with its extension "creation".

extension WebServer {
    func addUploadRoutes(to router: Router<BasicRequestContext>) {
        router.post("uploads") { request, _ in
            guard let length = request.headers[.uploadLength].flatMap({ Int($0) }), length >= 0 else {
                throw Problem(.badRequest, "set the Upload-Length header to the size of the file in bytes")
            }
            let name = Self.metadata(request.headers[.uploadMetadata] ?? "")["filename"] ?? ""
            let id = try await self.uploading { try $0.begin(length: length, name: name) }
            return Response(
                status: .created, headers: [.location: "/uploads/\(id)", .tusResumable: Self.tusVersion])
        }
        router.head("uploads/:id") { _, context in
            let id = try context.parameters.require("id")
            guard let progress = try await self.uploading({ $0.progress(of: id) }) else {
                throw Problem(.notFound, "there is no upload \(id.prefix(40)); start it again")
            }
            return Response(
                status: .ok,
                headers: [
                    .uploadOffset: "\(progress.offset)", .uploadLength: "\(progress.upload.length)",
                    .cacheControl: "no-store", .tusResumable: Self.tusVersion,
                ])
        }
        router.patch("uploads/:id") { request, context in
            try await self.resumeUpload(with: try context.parameters.require("id"), request)
        }
    }

    private func resumeUpload(with id: String, _ request: Request) async throws -> Response {
        guard let offset = request.headers[.uploadOffset].flatMap({ Int($0) }), offset >= 0 else {
            throw Problem(.badRequest, "set the Upload-Offset header to the byte offset of this part")
        }
        do {
            let writer = try await uploading { try $0.writer(of: id, at: offset) }
            // The bytes received so far are kept if the connection breaks.
            for try await piece in request.body {
                try piece.withUnsafeReadableBytes { try writer.take($0) }
            }
            var headers: HTTPFields = [.uploadOffset: "\(writer.offset)", .tusResumable: Self.tusVersion]
            guard let upload = try await uploading({ try $0.finish(id) }), let file = upload.file else {
                return Response(status: .noContent, headers: headers)
            }
            var response = try Self.json(
                UploadedFile(file: file, type: upload.type ?? "", size: upload.length, name: upload.name))
            headers[.contentType] = response.headers[.contentType]
            response.headers = headers
            return response
        } catch { throw Problem(entry: error) }
    }

    private struct UploadedFile: Encodable {
        let file: String
        let type: String
        let size: Int
        let name: String
    }

    private func uploading<T: Sendable>(
        _ work: @escaping @Sendable (UploadStore) throws -> T
    ) async throws -> T {
        try await withEntryStore { try work($0.uploads) }
    }

    private static let tusVersion = "1.0.0"

    /// Parses tus metadata, which has keys with Base64 values: `filename d29ybGQucG5n,filetype aW1hZ2UvcG5n`.
    static func metadata(_ text: String) -> [String: String] {
        let pairs = text.split(separator: ",").map { pair -> (String, String) in
            let parts = pair.split(separator: " ")
            let value = parts.count > 1 ? Data(base64Encoded: String(parts[1])) : nil
            let key = parts.first.map(String.init) ?? ""
            return (key, value.map { String(decoding: $0, as: UTF8.self) } ?? "")
        }
        return Dictionary(pairs) { first, _ in first }
    }
}

extension HTTPField.Name {
    fileprivate static let uploadLength = HTTPField.Name("Upload-Length")!
    fileprivate static let uploadOffset = HTTPField.Name("Upload-Offset")!
    fileprivate static let uploadMetadata = HTTPField.Name("Upload-Metadata")!
    fileprivate static let tusResumable = HTTPField.Name("Tus-Resumable")!
}
