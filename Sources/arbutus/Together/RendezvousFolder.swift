import CDispatch
import Engine
import Foundation
import NodeState

/// The shared folder through which the processes of `run --together` find each other and agree on the result.
/// Its file system may have neither locks nor hard links, so each one-time decision is made by renaming a
/// folder into place, which only the first process can do.
///
///     DIR/job-1f0e…/store/        finished tasks
///                   writer-1/     the lease on writing the outputs (`WriterLease`)
///                   round-1/key   the cluster key of this round
///                           members/TIME-NODE
///                           end/verdict.json
///
/// A round is one run of the job. A process that starts after its end begins the next round, and an
/// interrupted process leaves its round open.
struct RendezvousFolder: Sendable {
    /// The address and counters that a process publishes for the others.
    struct Member: Codable, Equatable {
        var address: String
        /// The tasks that the process rendered.
        var tasks = IndexSet()
        var bytesRead = 0
        var bytesDownloaded: Int?
        /// A heartbeat that rises while the process has no peers, to show that it is alive though
        /// unreachable.
        var pulse = 0
    }

    /// The result of a round, with which all of its processes exit.
    struct RoundResult: Codable {
        var status: Int32
        /// The error message for stderr.
        var complaint = ""
        var summary: JobSummary?
        /// A hash of the plan and of the output files' sizes and times.
        var stamp: String?
    }

    /// The job's subfolder of the shared folder.
    let path: String
    private let round: Int

    /// Joins the current round, creating its folders and key if needed.
    ///
    /// - Parameter command: the hexadecimal hash that identifies the command.
    /// - Throws: `SettingsError` when the folder cannot be made, or other users could change it.
    init(_ folder: String, command: String) throws {
        let path = "\(folder)/job-\(command.prefix(16))"
        self.path = path
        try Self.createPrivate(folder)
        var info = stat()
        guard mkdir(path, 0o700) == 0 || errno == EEXIST, lstat(path, &info) == 0 else {
            throw Self.writeError(folder)
        }
        guard info.st_mode & S_IFMT == S_IFDIR, info.st_uid == geteuid(),
            info.st_mode & 0o077 == 0 || chmod(path, 0o700) == 0
        else { throw SettingsError("--together: \(path) does not belong to this user; name a new folder") }
        var round = 1
        while access("\(path)/round-\(round)/end", F_OK) == 0 { round += 1 }
        self.round = round
        let key = (0..<32).map { _ in String(format: "%02x", UInt8.random(in: 0 ... .max)) }.joined()
        try Self.createOnce("\(path)/round-\(round)", holding: "key", Data(key.utf8))
        guard mkdir(membersPath, 0o700) == 0 || errno == EEXIST else { throw Self.writeError(membersPath) }
    }

    private var roundPath: String { "\(path)/round-\(round)" }
    private var membersPath: String { roundPath + "/members" }

    /// The cluster key of this round.
    func key() throws -> [UInt8] { try SecretFile.key(roundPath + "/key") }

    // MARK: Members

    /// Returns the file name for a joining process. Names sort by arrival, as far as the clocks agree.
    static func name(of node: String) -> String { "\(Int(Date().timeIntervalSince1970 * 1000))-\(node)" }

    /// Extracts the node id from a member's file name.
    static func node(in name: String) -> String { String(name.split(separator: "-").last ?? "") }

    /// The names of all processes that ever came to this round, in order.
    var names: [String] {
        ((try? FileManager.default.contentsOfDirectory(atPath: membersPath)) ?? [])
            .filter { !$0.hasPrefix(".") }.sorted()
    }

    func member(_ name: String) -> Member? { Self.read("\(membersPath)/\(name)") }

    /// - Throws: `RuntimeError` if the folder cannot be written.
    func write(_ member: Member, as name: String) throws {
        let temporaryPath = "\(membersPath)/.\(name)"
        guard Self.write(try JSONEncoder().encode(member), to: temporaryPath),
            rename(temporaryPath, "\(membersPath)/\(name)") == 0
        else { throw Self.writeError(membersPath) }
    }

    // MARK: The end

    /// The result of this round, or nil until it has ended.
    var result: RoundResult? {
        // NFS believes for up to a minute that a file is missing, unless its folder is opened anew.
        if let folder = opendir(roundPath) { closedir(folder) }
        return Self.read(roundPath + "/end/verdict.json")
    }

    /// The result of the previous round.
    var previousResult: RoundResult? { Self.read("\(path)/round-\(round - 1)/end/verdict.json") }

    /// Ends the round.
    ///
    /// - Returns: false when another process has ended it.
    func end(_ verdict: RoundResult) throws -> Bool {
        try Self.createOnce(roundPath + "/end", holding: "verdict.json", try JSONEncoder().encode(verdict))
    }

    // MARK: Files

    /// Atomically creates a folder with one file in it.
    ///
    /// - Returns: false if the folder already exists.
    /// - Throws: `RuntimeError` when it cannot be made.
    @discardableResult
    static func createOnce(_ folder: String, holding name: String, _ bytes: Data) throws -> Bool {
        guard access(folder, F_OK) != 0 else { return false }
        let temporaryPath = "\(folder).\(UUID().uuidString).part"
        defer { if unlink("\(temporaryPath)/\(name)") == 0 || errno == ENOENT { rmdir(temporaryPath) } }
        guard mkdir(temporaryPath, 0o700) == 0, write(bytes, to: "\(temporaryPath)/\(name)") else {
            throw writeError(folder)
        }
        if rename(temporaryPath, folder) == 0 { return true }
        guard errno == ENOTEMPTY || errno == EEXIST else { throw writeError(folder) }
        return false
    }

    /// - Returns: false when it fails; `errno` says why.
    static func write(_ bytes: Data, to path: String) -> Bool {
        let file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0o600)
        guard file >= 0 else { return false }
        let count = bytes.withUnsafeBytes { Foundation.write(file, $0.baseAddress, $0.count) }
        if (0..<bytes.count).contains(count) { errno = ENOSPC }
        // Network file systems may report a full disk only on close.
        return Foundation.close(file) == 0 && count == bytes.count
    }

    private static func read<Value: Decodable>(_ path: String) -> Value? {
        FileManager.default.contents(atPath: path).flatMap { try? JSONDecoder().decode(Value.self, from: $0) }
    }

    /// Creates the folder that the user named, and makes it private unless it holds unrelated files.
    private static func createPrivate(_ folder: String) throws {
        let parent = URL(filePath: folder).deletingLastPathComponent()
        // If this fails, the `mkdir` below reports the error.
        try? FileManager.default.createDirectory(at: parent, withIntermediateDirectories: true)
        var info = stat()
        guard mkdir(folder, 0o700) == 0 || errno == EEXIST, stat(folder, &info) == 0 else {
            throw writeError(folder)
        }
        guard info.st_mode & S_IFMT == S_IFDIR else {
            throw SettingsError("--together: \(folder) is a file; name a folder shared by all processes")
        }
        let isOwner = info.st_uid == geteuid()
        let isSticky = info.st_mode & S_ISVTX != 0
        let names = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
        if isOwner, !isSticky, names.allSatisfy({ $0.wholeMatch(of: /job-[0-9a-f]{16}/) != nil }),
            chmod(folder, 0o700) == 0
        {
            return
        }
        guard isOwner || info.st_uid == 0, info.st_mode & 0o022 == 0 || isSticky else {
            throw SettingsError(
                "--together: other users can change the folder \(folder); name a new one, such as "
                    + "\(folder)/together")
        }
    }

    private static func writeError(_ path: String) -> RuntimeError {
        RuntimeError(
            "cannot write to \(path): \(String(cString: strerror(errno))); give --together a folder that all "
                + "processes can write to")
    }
}
