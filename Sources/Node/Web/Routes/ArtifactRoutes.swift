import API
import Foundation
import HTTPTypes
import Hummingbird
import NIOPosix
import NodeRuntime
import Raster

// The files of finished jobs, whole or in parts.

extension WebServer {
    func addArtifactRoutes(to router: Router<BasicRequestContext>) {
        router.get("artifacts/:id/:file") { request, context in
            try await self.artifact(of: try await self.job(context), request, context)
        }
    }

    /// The file of a job that the address names.
    func artifact(
        of job: JobView, _ request: Request, _ context: some RequestContext
    ) async throws -> Response {
        let name = try context.parameters.require("file")
        guard job.outputs != nil else { throw Problem(.notFound, job.lackOfOutputs) }
        let files = try await reaching { try await node.outputs(of: job) }
        guard let file = files.first(where: { $0.name == name }) else {
            if let joined = try await reaching({ try await joinedFile(name, of: job) }) { return joined }
            throw Problem(.notFound, "job \(job.id) has no file \(name)")
        }
        if let side = request.uri.queryParameters["side"] {
            return try await smallPicture(file, of: job, String(side), request)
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

    /// A table behind a byte order mark, without which Excel reads it as Windows-1252.
    private func tableForExcel(_ file: JobOutput, of job: JobView, _ context: some RequestContext)
        async throws -> Response
    {
        let (mark, table) = (
            ByteBuffer(bytes: [0xEF, 0xBB, 0xBF]), try await body(of: file, of: job, nil, context)
        )
        let body = ResponseBody(contentLength: mark.readableBytes + file.bytes) { writer in
            try await writer.write(mark)
            try await table.write(PartWriter(whole: writer))
            try await writer.finish(nil)
        }
        return Response(status: .ok, headers: [.contentType: OutputReport.type(of: file.name)], body: body)
    }

    /// A picture at most `side` pixels wide and high: the mosaic's own may have hundreds of megapixels.
    private func smallPicture(
        _ file: JobOutput, of job: JobView, _ side: String, _ request: Request
    ) async throws -> Response {
        guard let side = Int(side), (16...2048).contains(side) else {
            throw Problem(.badRequest, "invalid value \(side.prefix(20)) for side; use 16 to 2048 pixels")
        }
        guard file.name.hasSuffix(".png") else {
            throw Problem(.badRequest, "\(file.name) is not a picture; use side with the PNG files")
        }
        let tag = "\"\(file.digest)-\(side)\""
        if request.headers[.ifNoneMatch]?.contains(tag) == true {
            return Response(status: .notModified, headers: [.eTag: tag])
        }
        let bytes = try await withFile(file, of: job) { path in
            try await NIOThreadPool.singleton.runIfActive {
                try UserPicture(path, as: .png).small(side: side)
            }
        }
        return Response(
            status: .ok, headers: [.contentType: "image/png", .eTag: tag],
            body: ResponseBody(byteBuffer: ByteBuffer(bytes: bytes)))
    }

    /// A file whole, or the parts that the request wants.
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
        // Only GET knows ranges; those of another version make no sense here.
        let isWhole = request.method != .get || (request.headers[.ifRange] ?? tag) != tag
        switch ByteRanges(isWhole ? nil : request.headers[.range], of: file.bytes) {
        case .whole:
            let body = try await body(of: file, of: job, nil, context)
            return Response(status: .ok, headers: headers, body: body)
        case .beyond:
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

    /// Several parts as one body, each with its own head (RFC 9110, section 14.6).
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
                try await part.body.write(PartWriter(whole: writer))
            }
            try await writer.write(end)
            try await writer.finish(nil)
        }
    }
}

/// Writes a body that others follow in the same answer.
private struct PartWriter: ResponseBodyWriter {
    var whole: any ResponseBodyWriter

    mutating func write(_ buffer: ByteBuffer) async throws { try await whole.write(buffer) }

    /// The answer goes on.
    consuming func finish(_ trailingHeaders: HTTPFields?) async throws {}
}
