import Basics
import CDispatch
import Client
import Foundation

/// The destination of the HTML report of `arbutus job ID --report`: a file, which is replaced, or stdout.
struct JobReportFile {
    private let path: String

    /// - Parameter path: `-` means stdout.
    /// - Throws: `RequestError` if the path is empty or is a folder.
    init(_ path: String) throws {
        guard !path.isEmpty else { throw RequestError("--report needs a file, or - for stdout") }
        var isFolder: ObjCBool = false
        if FileManager.default.fileExists(atPath: path, isDirectory: &isFolder), isFolder.boolValue {
            throw RequestError("cannot write \(path): it is a folder; give a file path")
        }
        self.path = path
    }

    var isStdout: Bool { path == "-" }

    /// Downloads the HTML report of a job.
    ///
    /// - Parameter job: the full job id.
    static func page(of job: String, from client: ClusterClient) async throws -> Data {
        // The lookup moves the client to a node that knows the job.
        _ = try await client.job(job)
        var call = ClusterClient.Call("/jobs/\(job)/report")
        call.isSlow = true
        return try await client.data(call).0
    }

    /// Writes the report. A regular file is replaced atomically.
    func write(_ page: Data) throws {
        guard !isStdout else {
            let failure = Terminal.write(String(decoding: page, as: UTF8.self), to: .standardOutput)
            if failure != 0 { throw StdoutWriteError(code: failure) }
            return
        }
        let file = URL(filePath: path).resolvingSymlinksInPath()
        var info = stat()
        // A device or a pipe cannot be replaced.
        let isSpecial = stat(path, &info) == 0 && info.st_mode & S_IFMT != S_IFREG
        do {
            try page.write(to: isSpecial ? URL(filePath: path) : file, options: isSpecial ? [] : .atomic)
        } catch {
            throw RequestError("cannot write \(path): \(error.localizedDescription)")
        }
    }
}
