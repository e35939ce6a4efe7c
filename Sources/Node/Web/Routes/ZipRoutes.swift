import Foundation
import HTTPTypes
import Hummingbird
import NodeRuntime
import Raster
import Synchronization

// All files of a finished job as one download.

extension WebServer {
    func addZipRoutes(to router: Router<BasicRequestContext>) {
        router.get("jobs/:id/results.zip") { _, context in
            let job = try await self.job(context)
            guard job.outputs != nil else { throw Problem(.notFound, job.lackOfOutputs) }
            let files = try await self.reaching { try await self.node.outputs(of: job) }
            return Response(
                status: .ok, headers: [.contentType: "application/zip"],
                body: self.archive(of: files, of: job, context))
        }
    }

    /// The archive is written while the files are read: it is nowhere as a whole.
    private func archive(
        of files: [JobOutput], of job: JobView, _ context: some RequestContext
    ) -> ResponseBody {
        let archive = ZipArchive(files.map { ZipArchive.File(name: $0.name, bytes: $0.bytes) }, time: Date())
        return ResponseBody(contentLength: archive.byteCount) { writer in
            var sums: [UInt32] = []
            for (file, output) in zip(archive.files, files) {
                try await writer.write(ByteBuffer(bytes: archive.header(of: file)))
                let body = try await body(of: output, of: job, nil, context)
                let sum = FileSum()
                try await body.write(SummingWriter(whole: writer, sum: sum))
                sums.append(sum.value)
                try await writer.write(ByteBuffer(bytes: archive.trailer(of: file, sum: sum.value)))
            }
            try await writer.write(ByteBuffer(bytes: archive.directory(sums: sums)))
            try await writer.finish(nil)
        }
    }
}

/// The CRC-32 of a file that is being sent.
private final class FileSum: Sendable {
    private let sum = Mutex(CRC32())

    var value: UInt32 { sum.withLock { $0.value } }

    func add(_ buffer: ByteBuffer) {
        sum.withLock { sum in buffer.withUnsafeReadableBytes { sum.add($0) } }
    }
}

/// Passes a file's bytes on to the answer that they are a part of.
private struct SummingWriter: ResponseBodyWriter {
    var whole: any ResponseBodyWriter
    let sum: FileSum

    mutating func write(_ buffer: ByteBuffer) async throws {
        sum.add(buffer)
        try await whole.write(buffer)
    }

    /// The answer goes on.
    consuming func finish(_ trailingHeaders: HTTPFields?) async throws {}
}
