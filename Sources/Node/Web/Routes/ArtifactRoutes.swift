import API
import Blobs
import Foundation
import HTTPTypes
import Hummingbird
import MapTiles
import NIOPosix
import NodeRuntime
import NodeState

// The routes that serve the output files of finished jobs, with support for byte ranges.

extension WebServer {
    func addArtifactRoutes(to router: Router<BasicRequestContext>) {
        router.get("artifacts/:id/:file") { request, context in
            if let response = try await self.namedFile(request, context) { return response }
            return try await self.artifact(of: try await self.job(context), request, context)
        }
    }

    /// Serves the output file that the URL names.
    func artifact(
        of job: JobView, _ request: Request, _ context: some RequestContext
    ) async throws -> Response {
        let name = try context.parameters.require("file")
        guard job.outputs != nil else { throw Problem(.notFound, job.lackOfOutputs) }
        let files = try await withGatewayErrors { try await node.outputs(of: job) }
        guard let file = files.first(where: { $0.name == name }) else {
            guard let text = try await withGatewayErrors({ try await node.results.joinedFile(name, of: job) })
            else { throw Problem(.notFound, "job \(job.id) has no file \(name)") }
            let type = name == SheetFiles.itemName ? "application/json" : SheetFiles.vrtType
            return try await response(text, type: type, request)
        }
        if let side = request.uri.queryParameters["side"] {
            return try await thumbnail(file, of: job, String(side), request)
        }
        if let reader = request.uri.queryParameters["for"] {
            guard reader == "excel", name.hasSuffix(".csv") else {
                throw Problem(
                    .badRequest, "invalid value \(reader.prefix(20)) for `for`; use for=excel with a table")
            }
            return try await tableForExcel(file, of: job)
        }
        return try await response(
            size: file.bytes, digest: file.digest, type: OutputReport.type(of: name), request
        ) { try await body(of: file, of: job, $0) }
    }

    /// Prepends a byte order mark to a CSV file, without which Excel reads it as Windows-1252.
    private func tableForExcel(_ file: JobOutput, of job: JobView) async throws -> Response {
        let byteOrderMark = ByteBuffer(bytes: [0xEF, 0xBB, 0xBF])
        let table = try await body(of: file, of: job, nil)
        let body = ResponseBody(contentLength: byteOrderMark.readableBytes + file.bytes) { writer in
            try await writer.write(byteOrderMark)
            try await table.write(PartWriter(response: writer))
            try await writer.finish(nil)
        }
        return Response(status: .ok, headers: [.contentType: OutputReport.type(of: file.name)], body: body)
    }

    /// Serves an image at most `side` pixels wide and high; the original may have hundreds of megapixels.
    private func thumbnail(
        _ file: JobOutput, of job: JobView, _ side: String, _ request: Request
    ) async throws -> Response {
        guard let side = Int(side), (16...2048).contains(side) else {
            throw Problem(
                .badRequest,
                "invalid value \(side.prefix(20)) for the parameter \"side\"; use 16 to 2048 pixels")
        }
        guard file.name.hasSuffix(".png") else {
            throw Problem(.badRequest, "\(file.name) is not an image; `side` applies only to PNG files")
        }
        let tag = "\"\(file.digest)-\(side)\""
        if request.headers[.ifNoneMatch]?.contains(tag) == true {
            return Response(status: .notModified, headers: [.eTag: tag])
        }
        let bytes = try await withFile(file, of: job) { path in
            try await NIOThreadPool.singleton.runIfActive {
                try UserImage(path, as: .png).thumbnail(side: side)
            }
        }
        return Response(
            status: .ok, headers: [.contentType: "image/png", .eTag: tag],
            body: ResponseBody(byteBuffer: ByteBuffer(bytes: bytes)))
    }

    /// Serves a text that is generated for each request. GDAL reads it in ranges, like any other file.
    func response(_ text: String, type: String, _ request: Request) async throws -> Response {
        let bytes = Array(text.utf8)
        return try await response(size: bytes.count, digest: "\(ContentHash(of: bytes))", type: type, request)
        { range in
            ResponseBody(byteBuffer: ByteBuffer(bytes: range.map { bytes[$0] } ?? bytes[...]))
        }
    }

    /// Serves a whole file, or the requested byte ranges.
    ///
    /// - Parameter body: returns a range of the file, or the whole file for nil.
    private func response(
        size: Int, digest: String, type: String, _ request: Request,
        body: (ClosedRange<Int>?) async throws -> ResponseBody
    ) async throws -> Response {
        let tag = "\"\(digest)\""
        var headers: HTTPFields = [.acceptRanges: "bytes", .eTag: tag]
        if request.headers[.ifNoneMatch]?.contains(tag) == true {
            return Response(status: .notModified, headers: headers)
        }
        headers[.contentType] = type
        // Ranges apply only to GET, and only if `If-Range` matches this version of the file.
        let isWhole = request.method != .get || (request.headers[.ifRange] ?? tag) != tag
        switch ByteRanges(isWhole ? nil : request.headers[.range], of: size) {
        case .whole: return Response(status: .ok, headers: headers, body: try await body(nil))
        case .unsatisfiable:
            return Response(
                status: .rangeNotSatisfiable,
                headers: [.acceptRanges: "bytes", .contentRange: "bytes */\(size)"])
        case .parts(let ranges) where ranges.count == 1:
            headers[.contentRange] = Self.contentRange(ranges[0], of: size)
            return Response(status: .partialContent, headers: headers, body: try await body(ranges[0]))
        case .parts(let ranges):
            let boundary = "arbutus-\(UUID().uuidString)"
            headers[.contentType] = "multipart/byteranges; boundary=\(boundary)"
            var parts: [(head: ByteBuffer, body: ResponseBody)] = []
            for range in ranges {
                let head =
                    "\r\n--\(boundary)\r\nContent-Type: \(type)\r\n"
                    + "Content-Range: \(Self.contentRange(range, of: size))\r\n\r\n"
                parts.append((ByteBuffer(string: head), try await body(range)))
            }
            return Response(status: .partialContent, headers: headers, body: Self.multipart(parts, boundary))
        }
    }

    private static func contentRange(_ range: ClosedRange<Int>, of size: Int) -> String {
        "bytes \(range.lowerBound)-\(range.upperBound)/\(size)"
    }

    /// Builds a multipart body with one part per range (RFC 9110, section 14.6).
    private static func multipart(_ parts: [(head: ByteBuffer, body: ResponseBody)], _ boundary: String)
        -> ResponseBody
    {
        let end = ByteBuffer(string: "\r\n--\(boundary)--\r\n")
        let length = parts.reduce(end.readableBytes) {
            $0 + $1.head.readableBytes + ($1.body.contentLength ?? 0)
        }
        return ResponseBody(contentLength: length) { writer in
            for part in parts {
                try await writer.write(part.head)
                try await part.body.write(PartWriter(response: writer))
            }
            try await writer.write(end)
            try await writer.finish(nil)
        }
    }
}

/// Writes one part of a multipart response, without ending the response.
private struct PartWriter: ResponseBodyWriter {
    var response: any ResponseBodyWriter

    mutating func write(_ buffer: ByteBuffer) async throws { try await response.write(buffer) }

    /// Does nothing, because the enclosing response continues.
    consuming func finish(_ trailingHeaders: HTTPFields?) async throws {}
}
