import Engine
import Foundation
import NodeRuntime

/// Where the processes of one command meet: a folder that all see, on a file system that may have neither
/// locks nor hard links. What has to be decided once is a folder that is renamed into its place, which fails
/// for all but the first.
///
///     DIR/job-1f0e…/store/        finished tasks
///                   writer-1/     who writes the outputs (`WriterClaim`)
///                   round-1/key   of the processes that work until the job ends
///                           members/TIME-NODE
///                           end/verdict.json
///
/// A process that comes after the end begins the next round. One that was stopped leaves its round open.
struct MeetingFolder: Sendable {
    /// What a process tells the others of itself.
    struct Member: Codable, Equatable {
        var address: String
        /// Tasks that it rendered.
        var tasks = IndexSet()
        var bytesRead = 0
        /// Rises while it is alone, so that those who cannot reach it see that it lives.
        var pulse = 0
    }

    /// How a round ended.
    struct Verdict: Codable {
        var status: Int32
        /// For stderr.
        var complaint = ""
        var summary: JobSummary?
        /// Names the plan, and the outputs as they were written.
        var stamp: String?
    }

    /// The folder of this command.
    let path: String
    private let round: Int

    /// Makes what is missing.
    ///
    /// - Parameter command: names the command, in hexadecimal.
    /// - Throws: `SettingsError` when the folder cannot be made, or other users could change it.
    init(_ folder: String, command: String) throws {
        let path = "\(folder)/job-\(command.prefix(16))"
        self.path = path
        try Self.close(folder)
        var facts = stat()
        guard mkdir(path, 0o700) == 0 || errno == EEXIST, lstat(path, &facts) == 0 else {
            throw Self.refusal(folder)
        }
        guard facts.st_mode & S_IFMT == S_IFDIR, facts.st_uid == geteuid(),
            facts.st_mode & 0o077 == 0 || chmod(path, 0o700) == 0
        else { throw SettingsError("--together: \(path) is not this user's folder; name a new folder") }
        var round = 1
        while access("\(path)/round-\(round)/end", F_OK) == 0 { round += 1 }
        self.round = round
        let key = (0..<32).map { _ in String(format: "%02x", UInt8.random(in: 0 ... .max)) }.joined()
        try Self.once("\(path)/round-\(round)", holding: "key", Data(key.utf8))
        guard mkdir(members, 0o700) == 0 || errno == EEXIST else { throw Self.refusal(members) }
    }

    private var roundPath: String { "\(path)/round-\(round)" }
    private var members: String { roundPath + "/members" }

    /// The cluster key of this round.
    func key() throws -> [UInt8] { try SecretFile.key(roundPath + "/key") }

    // MARK: Members

    /// The name of a process that comes now. Names sort by arrival, as far as the clocks agree.
    static func name(of node: String) -> String { "\(Int(Date().timeIntervalSince1970 * 1000))-\(node)" }

    /// The node of such a name.
    static func node(in name: String) -> String { String(name.split(separator: "-").last ?? "") }

    /// The names of all processes that ever came to this round, in order.
    var names: [String] {
        ((try? FileManager.default.contentsOfDirectory(atPath: members)) ?? []).filter { !$0.hasPrefix(".") }
            .sorted()
    }

    func member(_ name: String) -> Member? { Self.read("\(members)/\(name)") }

    /// - Throws: `RuntimeError` when the folder takes nothing.
    func write(_ member: Member, as name: String) throws {
        let part = "\(members)/.\(name)"
        guard Self.write(try JSONEncoder().encode(member), to: part), rename(part, "\(members)/\(name)") == 0
        else { throw Self.refusal(members) }
    }

    // MARK: The end

    /// Nil until the round has ended.
    var verdict: Verdict? {
        // NFS believes for up to a minute that a file is missing, unless its folder is opened anew.
        if let folder = opendir(roundPath) { closedir(folder) }
        return Self.read(roundPath + "/end/verdict.json")
    }

    /// How the round before ended.
    var formerVerdict: Verdict? { Self.read("\(path)/round-\(round - 1)/end/verdict.json") }

    /// Ends the round.
    ///
    /// - Returns: false when another process has ended it.
    func end(_ verdict: Verdict) throws -> Bool {
        try Self.once(roundPath + "/end", holding: "verdict.json", try JSONEncoder().encode(verdict))
    }

    // MARK: Files

    /// Makes a folder with one file in it.
    ///
    /// - Returns: false when it was there.
    /// - Throws: `RuntimeError` when it cannot be made.
    @discardableResult
    static func once(_ folder: String, holding name: String, _ bytes: Data) throws -> Bool {
        guard access(folder, F_OK) != 0 else { return false }
        let part = "\(folder).\(UUID().uuidString).part"
        defer { if unlink("\(part)/\(name)") == 0 || errno == ENOENT { rmdir(part) } }
        guard mkdir(part, 0o700) == 0, write(bytes, to: "\(part)/\(name)") else { throw refusal(folder) }
        if rename(part, folder) == 0 { return true }
        guard errno == ENOTEMPTY || errno == EEXIST else { throw refusal(folder) }
        return false
    }

    /// - Returns: false when it fails; `errno` says why.
    static func write(_ bytes: Data, to path: String) -> Bool {
        let file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0o600)
        guard file >= 0 else { return false }
        let count = bytes.withUnsafeBytes { Foundation.write(file, $0.baseAddress, $0.count) }
        if (0..<bytes.count).contains(count) { errno = ENOSPC }
        // Network drives say only now that they are full.
        return Foundation.close(file) == 0 && count == bytes.count
    }

    private static func read<Value: Decodable>(_ path: String) -> Value? {
        FileManager.default.contents(atPath: path).flatMap { try? JSONDecoder().decode(Value.self, from: $0) }
    }

    /// Makes the folder that the user named, and closes it to other users unless it holds other things, too.
    private static func close(_ folder: String) throws {
        let above = URL(filePath: folder).deletingLastPathComponent()
        // What fails here is told by the next step.
        try? FileManager.default.createDirectory(at: above, withIntermediateDirectories: true)
        var facts = stat()
        guard mkdir(folder, 0o700) == 0 || errno == EEXIST, stat(folder, &facts) == 0 else {
            throw refusal(folder)
        }
        guard facts.st_mode & S_IFMT == S_IFDIR else {
            throw SettingsError("--together: \(folder) is a file; name a folder that all processes see")
        }
        let (isOwn, isSticky) = (facts.st_uid == geteuid(), facts.st_mode & S_ISVTX != 0)
        let names = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
        if isOwn, !isSticky, names.allSatisfy({ $0.wholeMatch(of: /job-[0-9a-f]{16}/) != nil }),
            chmod(folder, 0o700) == 0
        {
            return
        }
        guard isOwn || facts.st_uid == 0, facts.st_mode & 0o022 == 0 || isSticky else {
            throw SettingsError(
                "--together: other users can change the folder \(folder); name a new one, such as "
                    + "\(folder)/together")
        }
    }

    private static func refusal(_ path: String) -> RuntimeError {
        RuntimeError(
            "cannot write to \(path): \(String(cString: strerror(errno))); give --together a folder that all "
                + "processes can write to")
    }
}
