import Foundation
import HTTPTypes
import Hummingbird
import NodeRuntime
import NodeState
import Platform
import Synchronization
import Threads

// The route that serves all outputs of a finished job as one ZIP archive.

extension WebServer {
    func addZipRoutes(to router: Router<BasicRequestContext>) {
        router.get("jobs/:id/results.zip") { _, context in
            let job = try await self.job(context)
            guard job.outputs != nil else { throw Problem(.notFound, job.lackOfOutputs) }
            let files = try await self.withGatewayErrors { try await self.node.outputs(of: job) }
            return Response(
                status: .ok, headers: [.contentType: "application/zip"],
                body: self.archive(of: files, of: job))
        }
    }

    /// Streams the archive while the files are read, without storing it.
    private func archive(of files: [JobOutput], of job: JobView) -> ResponseBody {
        let archive = ZipArchive(
            files.map { ZipArchive.File(name: $0.name, bytes: $0.bytes) }, time: node.clock.date)
        return ResponseBody(contentLength: archive.byteCount) { writer in
            var sums: [UInt32] = []
            for (file, output) in zip(archive.files, files) {
                try await writer.write(ByteBuffer(bytes: archive.header(of: file)))
                let body = try await body(of: output, of: job, nil)
                let sum = RunningChecksum()
                try await body.write(SummingWriter(response: writer, sum: sum))
                sums.append(sum.value)
                try await writer.write(ByteBuffer(bytes: archive.trailer(of: file, sum: sum.value)))
            }
            try await writer.write(ByteBuffer(bytes: archive.directory(sums: sums)))
            try await writer.finish(nil)
        }
    }
}

/// The CRC-32 of a file that is being sent.
private final class RunningChecksum: Sendable {
    private let sum = Mutex(CRC32())

    var value: UInt32 { sum.withLock { $0.value } }

    func add(_ buffer: ByteBuffer) {
        sum.withLock { sum in buffer.withUnsafeReadableBytes { sum.add($0) } }
    }
}

/// Forwards a file's bytes to the response, and computes their CRC-32.
private struct SummingWriter: ResponseBodyWriter {
    var response: any ResponseBodyWriter
    let sum: RunningChecksum

    mutating func write(_ buffer: ByteBuffer) async throws {
        sum.add(buffer)
        try await response.write(buffer)
    }

    /// Does nothing, because the enclosing response continues.
    consuming func finish(_ trailingHeaders: HTTPFields?) async throws {}
}
