public import Cluster
import Foundation
import Sodium

// The key file preserves a node's identity across restarts. It names the machine that created it, so that a
// cloned machine generates a new key instead of duplicating the node. The old file is kept under another
// name, in case the disk was moved on purpose. The format is:
//
//     arbutus node key 1
//     machine 4c4c4544…
//     seed 9d61b19d…

/// A node's key on disk: one file, readable by its owner only.
public struct NodeKeyFile: Sendable {
    /// Tells the log where the key returned by `load` came from.
    public enum Origin: Equatable, Sendable, CustomStringConvertible {
        /// The key was read from an existing file.
        case kept
        /// The key was generated, because this is the node's first start.
        case made
        /// The file was made on another machine; it was moved to this path.
        case replaced(NodeID, keptAt: String)

        public var description: String {
            switch self {
            case .kept: "read the node's key"
            case .made: "created a new node key"
            case .replaced(let old, let path):
                "the key of node \(old) was created on another machine, so this machine got a new key. The "
                    + "old key is now \(path); to use it here, move it back and remove the file's `machine` "
                    + "line"
            }
        }
    }

    /// An error in reading or creating the key file.
    public struct Failure: Error, Equatable, CustomStringConvertible {
        /// What failed, which file, why, and what to do.
        public let description: String
    }

    /// Where the file is.
    public let path: String
    /// A hash of the machine ID. It is empty if there is no ID, and then any key file is accepted.
    public let machine: String

    private static let heading = "arbutus node key 1"

    /// - Parameter machine: the machine ID, which a real node gets from `machineName()`.
    public init(path: String, machine: String) {
        self.path = path
        self.machine = machine.isEmpty ? "" : Self.fingerprint(machine)
    }

    /// systemd's machine id, or the D-Bus one; empty in a container that has neither.
    public static func machineName(
        paths: [String] = ["/etc/machine-id", "/var/lib/dbus/machine-id"]
    ) -> String {
        for path in paths {
            guard let bytes = FileManager.default.contents(atPath: path) else { continue }
            let name = String(decoding: bytes.prefix(128), as: UTF8.self)
                .trimmingCharacters(in: .whitespacesAndNewlines)
            if !name.isEmpty, name != "uninitialized" { return name }
        }
        return ""
    }

    /// The node's identity, made on the first start.
    ///
    /// - Throws: `Failure` when the file cannot be read or written, can be read by others, or is damaged.
    public func load() throws(Failure) -> (identity: NodeIdentity, origin: Origin) {
        guard let (seed, keyMachine) = try read() else { return (try make(), .made) }
        let identity = NodeIdentity(seed: Secret(copying: seed))
        guard !keyMachine.isEmpty, !machine.isEmpty, keyMachine != machine else { return (identity, .kept) }
        let aside = try setAside(identity.id)
        return (try make(), .replaced(identity.id, keptAt: aside))
    }

    /// Returns what `load` would find, without creating a key.
    ///
    /// - Returns: nil when there is no file; `.made` for a key of another machine.
    /// - Throws: `Failure` when the file cannot be read, can be read by others, or is damaged.
    public func existingOrigin() throws(Failure) -> Origin? {
        guard let (_, keyMachine) = try read() else { return nil }
        return keyMachine.isEmpty || machine.isEmpty || keyMachine == machine ? .kept : .made
    }

    /// Renames the key file, so that the next start generates a new key.
    ///
    /// - Returns: the file's new path.
    /// - Throws: `Failure` when the folder cannot be written.
    public func setAside(_ node: NodeID) throws(Failure) -> String {
        let aside = "\(path).of-\(node)"
        guard rename(path, aside) == 0 else { throw failure("cannot move", "to \(aside)", errno) }
        return aside
    }

    /// The seed and the machine; nil when there is no file.
    private func read() throws(Failure) -> (seed: [UInt8], machine: String)? {
        let file = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW)
        guard file >= 0 else {
            if errno == ENOENT { return nil }
            throw failure("cannot read", "", errno)
        }
        defer { close(file) }
        var status = stat()
        guard fstat(file, &status) == 0 else { throw failure("cannot read", "", errno) }
        guard status.st_mode & S_IFMT == S_IFREG else {
            throw Failure(description: "the node key \(path) is not a file")
        }
        // Kubernetes opens the files of a volume to the pod's group whenever it mounts it.
        let isSharedWithGroup = status.st_uid == geteuid() && status.st_mode & 0o077 == 0o060
        guard status.st_mode & 0o077 == 0 || isSharedWithGroup && fchmod(file, 0o600) == 0 else {
            throw Failure(
                description:
                    "other users can read the node key \(path); restrict access with chmod 600. If others "
                    + "may have copied the key, remove the file: the node then gets a new identity")
        }
        var bytes = [UInt8](repeating: 0, count: 1024)
        let count = Glibc.read(file, &bytes, bytes.count)
        guard count >= 0 else { throw failure("cannot read", "", errno) }
        return try parse(String(decoding: bytes.prefix(count), as: UTF8.self))
    }

    private func parse(_ text: String) throws(Failure) -> (seed: [UInt8], machine: String) {
        let lines = text.split(separator: "\n", omittingEmptySubsequences: true)
        func field(_ name: String) -> Substring? {
            lines.first { $0.hasPrefix(name + " ") }?.dropFirst(name.count + 1)
        }
        let digits = (field("seed") ?? "").compactMap(\.hexDigitValue)
        guard lines.first == Self.heading[...], digits.count == 2 * SigningKey.seedByteCount else {
            throw Failure(
                description: "the node key \(path) is damaged; restore it from a backup, or remove it: the "
                    + "node then gets a new identity")
        }
        let seed = stride(from: 0, to: digits.count, by: 2).map { (index: Int) -> UInt8 in
            let (high, low) = (digits[index], digits[index + 1])
            return UInt8(high << 4 | low)
        }
        return (seed, String(field("machine") ?? ""))
    }

    /// Generates a key and writes it atomically, through a synced temporary file.
    private func make() throws(Failure) -> NodeIdentity {
        let seed = RandomBytes.make(SigningKey.seedByteCount)
        let digits = seed.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
        let text = Self.heading + "\n" + (machine.isEmpty ? "" : "machine \(machine)\n") + "seed \(digits)\n"
        let temporary = "\(path).\(getpid()).part"
        let file = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0o600)
        guard file >= 0 else { throw failure("cannot create", "", errno) }
        let bytes = Array(text.utf8)
        let isWritten = write(file, bytes, bytes.count) == bytes.count && fsync(file) == 0
        let reason = errno
        close(file)
        // Unlike a rename, a hard link fails if the file exists, so only one of two concurrent starts wins.
        guard isWritten, link(temporary, path) == 0 else {
            let code = isWritten ? errno : reason
            unlink(temporary)
            throw failure("cannot create", "", code)
        }
        unlink(temporary)
        syncFolder()
        return NodeIdentity(seed: Secret(copying: seed))
    }

    private func syncFolder() {
        let folder = open(URL(filePath: path).deletingLastPathComponent().path, O_RDONLY | O_CLOEXEC)
        guard folder >= 0 else { return }
        fsync(folder)
        close(folder)
    }

    private func failure(_ what: String, _ extra: String, _ code: Int32) -> Failure {
        let reason = String(cString: strerror(code))
        return Failure(
            description: "\(what) the node key \(path)\(extra.isEmpty ? "" : " " + extra): \(reason); "
                + "check the data folder's owner and its free space")
    }

    /// Hashes the machine ID, which is confidential and should not be copied with the file.
    private static func fingerprint(_ machine: String) -> String {
        Blake2b.digest(Array("arbutus machine".utf8), Array(machine.utf8), size: 16)
            .map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
}
