import Blobs
import Foundation
import Hummingbird
import NodeRuntime

extension WebServer {
    /// The bytes of a job's file: from this node's disk, or passed on from a node that has them. An answer
    /// with all of a damaged file breaks off before its end, and has the file repaired.
    ///
    /// - Parameter range: nil: all.
    func body(
        of file: JobOutput, of job: JobView, _ range: ClosedRange<Int>?, _ context: some RequestContext
    ) async throws -> ResponseBody {
        let body = try await reaching { try await uncheckedBody(of: file, of: job, range, context) }
        guard (range?.count ?? file.bytes) == file.bytes else { return body }
        return ResponseBody(contentLength: file.bytes) { [node] writer in
            do { try await body.write(CheckingWriter(file: file, whole: writer)) } catch is DamagedBody {
                // The reader is likely to ask again at once, and gets a whole copy then.
                let timeout = Task { try await Task.sleep(for: .seconds(10)) }
                Task {
                    _ = await node.checker.check(job)
                    timeout.cancel()
                }
                _ = await timeout.result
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
        // What fails at once is still an answer of its own.
        let first =
            wanted.isEmpty
            ? [] : try await node.files.bytes(wanted.prefix(Self.pieceBytes), of: file, of: job)
        return ResponseBody(contentLength: wanted.count) { [node] writer in
            var (piece, place) = (first, wanted.lowerBound)
            while true {
                place += piece.count
                let next = (place..<wanted.upperBound).prefix(Self.pieceBytes)
                // The next piece is on its way while the reader takes this one.
                async let following = next.isEmpty ? [] : node.files.bytes(next, of: file, of: job)
                try await writer.write(ByteBuffer(bytes: piece))
                piece = try await following
                if piece.isEmpty { break }
            }
            try await writer.finish(nil)
        }
    }

    /// Works on a job's file on this node's disk; one that other nodes have is there for as long.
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
    var whole: any ResponseBodyWriter
    let hasher = ContentHasher()
    var count = 0

    mutating func write(_ buffer: ByteBuffer) async throws {
        guard buffer.readableBytes > 0 else { return }
        buffer.withUnsafeReadableBytes { hasher.update($0) }
        count += buffer.readableBytes
        if count >= file.bytes, hasher.finish().description != file.digest { throw DamagedBody() }
        try await whole.write(buffer)
    }

    consuming func finish(_ trailingHeaders: HTTPFields?) async throws {
        try await whole.finish(trailingHeaders)
    }
}
