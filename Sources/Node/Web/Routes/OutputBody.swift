import Blobs
import Foundation
import Hummingbird
import NodeRuntime
import NodeState
import Threads

/// Streams output files as response bodies, from the local disk or from a replica node.
extension WebServer {
    /// Returns the body for an output file. If a whole file turns out to be damaged, the response is aborted
    /// before its end and a repair starts.
    ///
    /// - Parameter range: the bytes to send; nil for the whole file.
    func body(
        of file: JobOutput, of job: JobView, _ range: ClosedRange<Int>?, _ context: some RequestContext
    ) async throws -> ResponseBody {
        let body = try await withGatewayErrors { try await uncheckedBody(of: file, of: job, range, context) }
        guard (range?.count ?? file.bytes) == file.bytes else { return body }
        return ResponseBody(contentLength: file.bytes) { [node] writer in
            do { try await body.write(CheckingWriter(file: file, response: writer)) } catch is DamagedBody {
                // The client is likely to retry at once, so the repair gets time to finish first.
                await node.clock.wait(for: Task { _ = await node.checker.check(job) }, atMost: .seconds(10))
                throw DamagedBody()
            }
        }
    }

    private func uncheckedBody(
        of file: JobOutput, of job: JobView, _ range: ClosedRange<Int>?, _ context: some RequestContext
    ) async throws -> ResponseBody {
        if let path = file.path {
            guard let range else { return try await FileIO().loadFile(path: path, context: context) }
            return try await FileIO().loadFile(path: path, range: range, context: context)
        }
        let wanted = range.map { Range($0) } ?? 0..<file.bytes
        // The first chunk is fetched early, so that an immediate failure still gets an error status.
        let first =
            wanted.isEmpty
            ? [] : try await node.files.bytes(wanted.prefix(Self.pieceBytes), of: file, of: job)
        return ResponseBody(contentLength: wanted.count) { [node] writer in
            var piece = first
            var offset = wanted.lowerBound
            while true {
                offset += piece.count
                let next = (offset..<wanted.upperBound).prefix(Self.pieceBytes)
                // Prefetch the next chunk while the client receives this one.
                async let following = next.isEmpty ? [] : node.files.bytes(next, of: file, of: job)
                try await writer.write(ByteBuffer(bytes: piece))
                piece = try await following
                if piece.isEmpty { break }
            }
            try await writer.finish(nil)
        }
    }

    /// Calls `work` with a local path of an output. A remote file is copied to a temporary file first.
    func withFile<Result: Sendable>(
        _ file: JobOutput, of job: JobView, _ work: (_ path: String) async throws -> Result
    ) async throws -> Result {
        if let path = file.path { return try await work(path) }
        let path = NSTemporaryDirectory() + "arbutus-\(UUID().uuidString)"
        guard FileManager.default.createFile(atPath: path, contents: nil),
            let copy = FileHandle(forWritingAtPath: path)
        else { throw RuntimeError("cannot write \(path); free some space") }
        defer { unlink(path) }
        for start in stride(from: 0, to: file.bytes, by: Self.pieceBytes) {
            let piece = start..<min(file.bytes, start + Self.pieceBytes)
            try copy.write(contentsOf: try await node.files.bytes(piece, of: file, of: job))
        }
        try copy.close()
        return try await work(path)
    }

    private static let pieceBytes = 4 << 20
}

/// A file does not match its digest.
private struct DamagedBody: Error {}

/// Hashes a whole file on its way out, and holds back the last piece of a damaged one.
private struct CheckingWriter: ResponseBodyWriter {
    let file: JobOutput
    var response: any ResponseBodyWriter
    let hasher = ContentHasher()
    var count = 0

    mutating func write(_ buffer: ByteBuffer) async throws {
        guard buffer.readableBytes > 0 else { return }
        buffer.withUnsafeReadableBytes { hasher.update($0) }
        count += buffer.readableBytes
        if count >= file.bytes, hasher.finish().description != file.digest { throw DamagedBody() }
        try await response.write(buffer)
    }

    consuming func finish(_ trailingHeaders: HTTPFields?) async throws {
        try await response.finish(trailingHeaders)
    }
}
