import API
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
            if let joined = try await withGatewayErrors({ try await combinedSheetsFile(name, of: job) }) {
                return joined
            }
            throw Problem(.notFound, "job \(job.id) has no file \(name)")
        }
        if let side = request.uri.queryParameters["side"] {
            return try await thumbnail(file, of: job, String(side), request)
        }
        if let reader = request.uri.queryParameters["for"] {
            guard reader == "excel", name.hasSuffix(".csv") else {
                throw Problem(
                    .badRequest, "invalid value \(reader.prefix(20)) for `for`; use for=excel with a table")
            }
            return try await tableForExcel(file, of: job, context)
        }
        return try await response(file, of: job, request, context)
    }

    /// Prepends a byte order mark to a CSV file, without which Excel reads it as Windows-1252.
    private func tableForExcel(_ file: JobOutput, of job: JobView, _ context: some RequestContext)
        async throws -> Response
    {
        let byteOrderMark = ByteBuffer(bytes: [0xEF, 0xBB, 0xBF])
        let table = try await body(of: file, of: job, nil, context)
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

    /// Serves a whole file, or the requested byte ranges.
    private func response(
        _ file: JobOutput, of job: JobView, _ request: Request, _ context: some RequestContext
    ) async throws -> Response {
        let tag = "\"\(file.digest)\""
        var headers: HTTPFields = [.acceptRanges: "bytes", .eTag: tag]
        if request.headers[.ifNoneMatch]?.contains(tag) == true {
            return Response(status: .notModified, headers: headers)
        }
        let type = OutputReport.type(of: file.name)
        headers[.contentType] = type
        // Ranges apply only to GET, and only if `If-Range` matches this version of the file.
        let isWhole = request.method != .get || (request.headers[.ifRange] ?? tag) != tag
        switch ByteRanges(isWhole ? nil : request.headers[.range], of: file.bytes) {
        case .whole:
            let body = try await body(of: file, of: job, nil, context)
            return Response(status: .ok, headers: headers, body: body)
        case .unsatisfiable:
            return Response(
                status: .rangeNotSatisfiable,
                headers: [.acceptRanges: "bytes", .contentRange: "bytes */\(file.bytes)"])
        case .parts(let parts) where parts.count == 1:
            headers[.contentRange] = Self.contentRange(parts[0], of: file.bytes)
            let body = try await body(of: file, of: job, parts[0], context)
            return Response(status: .partialContent, headers: headers, body: body)
        case .parts(let parts):
            let boundary = "arbutus-\(UUID().uuidString)"
            headers[.contentType] = "multipart/byteranges; boundary=\(boundary)"
            let body = try await body(of: file, of: job, parts, type, boundary, context)
            return Response(status: .partialContent, headers: headers, body: body)
        }
    }

    private static func contentRange(_ range: ClosedRange<Int>, of size: Int) -> String {
        "bytes \(range.lowerBound)-\(range.upperBound)/\(size)"
    }

    /// Builds a multipart body with one part per range (RFC 9110, section 14.6).
    private func body(
        of file: JobOutput, of job: JobView, _ ranges: [ClosedRange<Int>], _ type: String,
        _ boundary: String, _ context: some RequestContext
    ) async throws -> ResponseBody {
        var parts: [(head: ByteBuffer, body: ResponseBody)] = []
        for range in ranges {
            let head =
                "\r\n--\(boundary)\r\nContent-Type: \(type)\r\n"
                + "Content-Range: \(Self.contentRange(range, of: file.bytes))\r\n\r\n"
            let body = try await body(of: file, of: job, range, context)
            parts.append((ByteBuffer(string: head), body))
        }
        let end = ByteBuffer(string: "\r\n--\(boundary)--\r\n")
        let length = parts.reduce(end.readableBytes) {
            $0 + $1.head.readableBytes + ($1.body.contentLength ?? 0)
        }
        return ResponseBody(contentLength: length) { [parts] writer in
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
