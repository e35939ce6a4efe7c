import Basics
import Blobs
public import Foundation
public import Plans
public import Requests
import Synchronization

/// A temporary folder with what a function's process reads: our Python modules, the user's code and the
/// user's files. It is removed with this object.
public final class FunctionFiles: Sendable {
    /// The folders of this process, or nil once it exits. They change only under this lock, so that no thread
    /// writes or removes a file while `removeAll` runs.
    private static let folders = Mutex<Set<String>?>([])
    let folder: String

    /// - Throws: `FunctionFailure` if the folder cannot be written, or a file has changed since planning.
    init(_ program: PlannedFunction.Program?, in parent: String) throws {
        folder = "\(URL(filePath: parent).path)/function-\(getpid())-\(UUID().uuidString)"
        Self.removeAbandoned(in: parent)
        do {
            try Self.folders.withLock { [folder] folders in
                guard folders?.insert(folder) != nil else { throw CancellationError() }
                try FileManager.default.createDirectory(
                    atPath: "\(folder)/arbutus_worker", withIntermediateDirectories: true,
                    attributes: [.posixPermissions: 0o700])
            }
            for (name, text) in embeddedModules { try write(Data(text.utf8), "arbutus_worker/\(name)") }
            guard let program else { return }
            let paths = Self.paths(of: program)
            try write(Self.content(of: program.code), paths.code)
            for (keyword, path) in paths.files {
                if let file = program.files[keyword] { try write(Self.content(of: file), path) }
            }
        } catch let error as CocoaError {
            throw FunctionFailure(
                "cannot write the function's files to \(parent): \(error.localizedDescription)")
        }
    }

    deinit {
        Self.folders.withLock { [folder] folders in
            folders?.remove(folder)
            // A folder that stays is removed after this process has ended.
            try? FileManager.default.removeItem(atPath: folder)
        }
    }

    /// Removes all folders of this process before it exits, because the code may hold secrets.
    public static func removeAll() {
        folders.withLock { folders in
            // A folder that stays is removed after this process has ended.
            for folder in folders.take() ?? [] { try? FileManager.default.removeItem(atPath: folder) }
        }
    }

    /// Returns where the code and each file are, relative to the folder. They keep their names and lie side
    /// by side, unless two have the same name.
    static func paths(of program: PlannedFunction.Program) -> (code: String, files: [String: String]) {
        let source = program.name.split(separator: ":").dropLast().joined(separator: ":")
        let code = "uploaded/" + (plainName(source) ?? "code")
        var files: [String: String] = [:]
        for (keyword, file) in program.files.sorted(by: { $0.key < $1.key }) {
            let own = "file-" + keyword.filter { $0 != "/" }
            let name = file.name.flatMap(plainName) ?? own
            let path = "uploaded/\(name)"
            files[keyword] = path == code || files.values.contains(path) ? "\(own)/\(name)" : path
        }
        return (code, files)
    }

    /// Returns the last component of an untrusted path, if it can name a file.
    private static func plainName(_ path: String) -> String? {
        let bytes = path.utf8.split(separator: UInt8(ascii: "/")).last.map(Array.init) ?? []
        let name = String(decoding: bytes, as: UTF8.self)
        return ["", ".", ".."].contains(name) || bytes.contains(0) || bytes.count > 255 ? nil : name
    }

    private func write(_ content: Data, _ name: String) throws {
        try Self.folders.withLock { _ in
            let file = URL(filePath: "\(folder)/\(name)")
            mkdir(file.deletingLastPathComponent().path, 0o700)
            try content.write(to: file)
        }
        chmod("\(folder)/\(name)", 0o400)
    }

    /// Removes the folders that killed processes have left. Other machines may share the parent folder, so a
    /// process id alone does not tell that one is unused.
    private static func removeAbandoned(in parent: String) {
        for name in (try? FileManager.default.contentsOfDirectory(atPath: parent)) ?? [] {
            var status = stat()
            guard name.hasPrefix("function-"),
                let id = name.split(separator: "-").dropFirst().first.flatMap({ pid_t($0) }),
                kill(id, 0) != 0, errno == ESRCH, stat("\(parent)/\(name)", &status) == 0,
                status.st_mtim.tv_sec < time(nil) - 7 * 86_400
            else { continue }
            // It is tried again with the next function.
            try? FileManager.default.removeItem(atPath: "\(parent)/\(name)")
        }
    }

    private static func content(of file: PlannedFunction.File) throws -> Data {
        let data = try content(at: file.source)
        guard digest(of: data) == file.digest else {
            throw FunctionFailure(
                "\(file.source.prefix(200)) has changed since the job began; run the job again")
        }
        return data
    }

    /// Returns the bytes of a path or of inline data.
    ///
    /// - Throws: `RequestError` if they cannot be read.
    public static func content(at source: String) throws -> Data {
        guard PlannedModel.isAddress(source) else {
            guard let data = Data(base64Encoded: String(source.dropFirst(PlannedModel.inlinePrefix.count)))
            else { throw RequestError("the function's code or one of its files is not valid Base64") }
            return data
        }
        var status = stat()
        let isFile = stat(source, &status) == 0 && status.st_mode & S_IFMT == S_IFREG
        guard isFile, let data = try? Data(contentsOf: URL(filePath: source), options: .alwaysMapped) else {
            throw RequestError("cannot read \(source.onOneLine) for the function; give the path of a file")
        }
        return data
    }

    private static func digest(of data: Data) -> String {
        let hasher = ContentHasher()
        if !data.isEmpty { data.withUnsafeBytes { hasher.update($0) } }
        return hasher.finish().description
    }

    /// Returns the hash of inline data, or nil if it is invalid.
    public static func digest(ofInline text: String) -> String? { (try? content(at: text)).map(digest) }

    /// Returns the program of a request whose code is embedded.
    ///
    /// - Parameter readsPaths: whether its files may be paths on this machine, which a node never reads.
    /// - Throws: `RequestError` if the code or a file is missing.
    public static func program(of request: MosaicRequest, readsPaths: Bool) throws -> PlannedFunction.Program
    {
        func file(_ source: String?, isPathAllowed: Bool) throws -> PlannedFunction.File {
            guard let source, isPathAllowed || !PlannedModel.isAddress(source) else {
                throw RequestError(
                    "the request lacks the code or the files of its function, because they are not saved "
                        + "with a result; pass `function=FILE.py:NAME` to arbutus again, or use the Python "
                        + "module"
                )
            }
            return PlannedFunction.File(source: source, digest: digest(of: try content(at: source)))
        }
        var files = try (request.functionFiles ?? [:]).mapValues { try file($0, isPathAllowed: readsPaths) }
        for (keyword, source) in request.functionFiles ?? [:] {
            files[keyword]?.name =
                PlannedModel.isAddress(source)
                ? plainName(source) : request.functionProbe?.fileNames?[keyword]
        }
        return PlannedFunction.Program(
            name: request.function ?? "", code: try file(request.functionCode, isPathAllowed: false),
            arguments: request.functionArguments ?? [:],
            files: files)
    }
}
