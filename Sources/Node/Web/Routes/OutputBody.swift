import Blobs
import Foundation
import Hummingbird
import NodeRuntime
import NodeState
import Threads
import Transfers

/// Streams output files as response bodies, from the local disk or from a replica node.
extension WebServer {
    /// Returns the body for an output file. A whole file is hashed once more, because a replica node of
    /// release 0.7.0 verifies nothing. If it is damaged, the response is aborted before its end and a repair
    /// starts.
    ///
    /// - Parameter range: the bytes to send; nil for the whole file.
    func body(of file: JobOutput, of job: JobView, _ range: ClosedRange<Int>?) async throws -> ResponseBody {
        let body = try await withGatewayErrors { try await rangeBody(of: file, of: job, range) }
        guard (range?.count ?? file.bytes) == file.bytes else { return body }
        return ResponseBody(contentLength: file.bytes) { writer in
            do { try await body.write(CheckingWriter(file: file, response: writer)) } catch is DamagedBody {
                // The client is likely to retry at once, so the repair gets time to finish first.
                await awaitRepair(of: job)
                throw DamagedBody()
            }
        }
    }

    private func awaitRepair(of job: JobView) async {
        await node.clock.wait(for: Task { [node] in _ = await node.checker.check(job) }, atMost: .seconds(10))
    }

    /// Reads the start of a range. If all replicas are damaged there, one may be rebuilt from its tasks.
    private func piece(of range: Range<Int>, in file: JobOutput, of job: JobView) async throws -> [UInt8] {
        let piece = range.prefix(file.path == nil ? Self.remotePieceBytes : Self.localPieceBytes)
        do { return try await node.files.bytes(piece, of: file, of: job) } catch {
            if let failure = error as? BulkFailure, case .unreachable = failure { throw error }
            await awaitRepair(of: job)
            return try await node.files.bytes(piece, of: file, of: job)
        }
    }

    private func rangeBody(of file: JobOutput, of job: JobView, _ range: ClosedRange<Int>?) async throws
        -> ResponseBody
    {
        let wanted = range.map { Range($0) } ?? 0..<file.bytes
        // The first piece is read early, so that an immediate failure still gets an error status.
        let first = try await piece(of: wanted, in: file, of: job)
        return ResponseBody(contentLength: wanted.count) { writer in
            var (bytes, rest) = (first, wanted)
            while !bytes.isEmpty {
                rest = rest.dropFirst(bytes.count)
                // The next piece is read while the client receives this one.
                let next = rest
                async let following = next.isEmpty ? [] : piece(of: next, in: file, of: job)
                try await writer.write(ByteBuffer(bytes: bytes))
                bytes = try await following
            }
            try await writer.finish(nil)
        }
    }

    /// Calls `work` with the path of a temporary, verified copy of an output.
    func withFile<Result: Sendable>(
        _ file: JobOutput, of job: JobView, _ work: (_ path: String) async throws -> Result
    ) async throws -> Result {
        let path = NSTemporaryDirectory() + "arbutus-\(UUID().uuidString)"
        guard FileManager.default.createFile(atPath: path, contents: nil),
            let copy = FileHandle(forWritingAtPath: path)
        else { throw RuntimeError("cannot write \(path); free some space") }
        defer { unlink(path) }
        var rest = 0..<file.bytes
        while !rest.isEmpty {
            let bytes = try await withGatewayErrors { [rest] in try await piece(of: rest, in: file, of: job) }
            try copy.write(contentsOf: bytes)
            rest = rest.dropFirst(bytes.count)
        }
        try copy.close()
        return try await work(path)
    }

    private static let remotePieceBytes = 4 << 20
    private static let localPieceBytes = 512 << 10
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
