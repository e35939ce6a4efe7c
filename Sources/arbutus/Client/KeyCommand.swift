import ArgumentParser
import CDispatch
import Foundation

/// `arbutus key` groups the subcommands that create and rotate the cluster key, the secret that nodes share.
struct KeyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "key", abstract: "Creates cluster keys and replaces them without downtime.",
        discussion: """
            To replace a key: `key new > new.key`; `key install new.key`; `key use ID`; copy new.key over \
            the key file of every node; `key retire OLD-ID`. `key list` shows which nodes lack a key. `key \
            deny` bans a node.
            """,
        subcommands: [New.self, KeyInstall.self, KeyUse.self, KeyRetire.self, KeyDeny.self, KeyList.self])

    struct New: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "new",
            abstract: "Prints a new cluster key.",
            discussion: """
                Store the key in a file that only the node's user can read, copy that file to every \
                machine, and set cluster.key_file to its path. For example: umask 077; arbutus key new > \
                cluster.key
                """)

        mutating func run() throws {
            let bytes = (0..<32).map { _ in UInt8.random(in: 0 ... .max) }
            try Terminal.print(bytes.map { String(format: "%02x", $0) }.joined())
        }
    }
}

/// Reads key and token files, and rejects any that other users can read.
enum SecretFile {
    /// The text of the file without the white space around it.
    ///
    /// - Throws: `SettingsError` when the file cannot be read, is empty, or others may read it.
    static func text(_ path: String, called kind: String) throws -> String {
        var info = stat()
        guard stat(path, &info) == 0, let bytes = FileManager.default.contents(atPath: path),
            bytes.count <= 4096, let text = String(data: bytes, encoding: .utf8)
        else { throw SettingsError("cannot read the \(kind) file \(path); check its path and owner") }
        guard isPrivate(info) else {
            throw SettingsError("other users can read the \(kind) file \(path); run: chmod 600 \(path)")
        }
        let trimmed = text.trimmingCharacters(in: .whitespacesAndNewlines)
        guard !trimmed.isEmpty else { throw SettingsError("the \(kind) file \(path) is empty") }
        return trimmed
    }

    /// Returns whether a file is readable only by its owner, or belongs to root and is readable by a group of
    /// this process, like a Kubernetes secret. The exception does not apply to root, which needs no group.
    static func isPrivate(_ info: stat, user: uid_t = geteuid(), groups: [gid_t] = processGroups) -> Bool {
        info.st_mode & 0o077 == 0
            || info.st_mode & 0o077 == 0o040 && info.st_uid == 0 && user != 0
                && groups.contains(info.st_gid)
    }

    /// The groups of this process.
    static var processGroups: [gid_t] {
        var groups = [gid_t](repeating: 0, count: Int(max(0, getgroups(0, nil))))
        let count = getgroups(Int32(groups.count), &groups)
        return groups.prefix(Int(max(0, count))) + [getegid()]
    }

    /// Reads a cluster key as hexadecimal text, for the HTTP API.
    static func hexadecimal(_ path: String) throws -> String {
        try key(path).map { String(format: "%02x", $0) }.joined()
    }

    /// Reads a cluster key in the format that `arbutus key new` prints.
    static func key(_ path: String) throws -> [UInt8] {
        let text = try text(path, called: "key")
        let digits = text.compactMap(\.hexDigitValue)
        guard text.utf8.count == 64, digits.count == 64 else {
            throw SettingsError(
                "the key file \(path) does not contain a cluster key (64 hexadecimal digits); to create "
                    + "one, run arbutus key new"
            )
        }
        return stride(from: 0, to: 64, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) }
    }
}
