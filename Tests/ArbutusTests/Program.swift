import Foundation
import Testing

/// Runs the built `arbutus` executable for tests, and captures its exit code, stdout and stderr.
enum Program {
    static let path = URL(filePath: CommandLine.arguments[0]).deletingLastPathComponent().path + "/arbutus"
    static let isBuilt = FileManager.default.isExecutableFile(atPath: path)

    struct ProcessResult {
        var code: Int32
        var output: String
        var errorOutput: String
    }

    /// Runs `arbutus` with these arguments and waits for it to exit.
    ///
    /// - Parameters:
    ///   - shell: shell syntax to append to the command, such as `>&-` or `| head -1`.
    ///   - openFiles: the soft limit on open files, or nil to inherit it.
    static func run(_ arguments: [String], shell: String? = nil, openFiles: Int? = nil) throws
        -> ProcessResult
    {
        let shell = openFiles.map { _ in shell ?? "" } ?? shell
        let limit = openFiles.map { "ulimit -Sn \($0); " } ?? ""
        let process = Process()
        process.executableURL = URL(filePath: shell == nil ? path : "/bin/bash")
        process.arguments =
            shell.map { ["-o", "pipefail", "-c", limit + "\"$@\" " + $0, "bash", path] + arguments }
            ?? arguments
        let folder = FileManager.default.temporaryDirectory.path
        let names = ["out", "err"].map { "\(folder)/arbutus-\(UUID().uuidString).\($0)" }
        defer { names.forEach(remove) }
        for name in names { try Data().write(to: URL(filePath: name)) }
        process.standardOutput = try FileHandle(forWritingTo: URL(filePath: names[0]))
        process.standardError = try FileHandle(forWritingTo: URL(filePath: names[1]))
        try process.run()
        process.waitUntilExit()
        let texts = try names.map { String(decoding: try Data(contentsOf: URL(filePath: $0)), as: UTF8.self) }
        return ProcessResult(code: process.terminationStatus, output: texts[0], errorOutput: texts[1])
    }

    static func remove(_ path: String) {
        do {
            try FileManager.default.removeItem(atPath: path)
        } catch {
            Issue.record("cannot remove \(path): \(error)")
        }
    }
}
