import Foundation

/// The bubblewrap sandbox in which a node runs functions (SECURITY.md, Functions).
///
/// The process has no network, no variables of the node and no capabilities. It sees the system's libraries,
/// the interpreter's environment and the job's files, all read-only, and can write only to a small `/tmp`.
public struct Sandbox: Codable, Sendable {
    /// The folder of the job's files inside the sandbox.
    static let jobFolder = "/job"
    /// The size of `/tmp`, which is memory.
    public static let temporaryBytes = 64 << 20
    /// The writable folders and their sizes. Python keeps its semaphores in `/dev/shm`.
    static let writable = [(path: "/tmp", bytes: temporaryBytes), (path: "/dev/shm", bytes: 1 << 20)]

    /// The interpreter as it names itself, which is not the shim that may have started it.
    let python: String
    /// Bubblewrap limits the size of a folder since version 0.7. With an older one, the node watches it.
    let limitsFolders: Bool
    private let bubblewrap: String
    /// The interpreter, and the folders of its environment.
    private let environment: [String]
    /// The node's own files and folders.
    private let hidden: [String]

    private static let system = [
        "/usr", "/bin", "/lib", "/lib32", "/lib64", "/etc/alternatives", "/etc/ld.so.cache",
    ]

    /// Asks the interpreter, which the administrator chose, where its environment is.
    ///
    /// - Throws: `FunctionFailure` if bubblewrap or the interpreter is missing.
    init(for python: String, hiding hidden: [String]) throws {
        guard let bubblewrap = PythonSetup.find("bwrap") else {
            throw FunctionFailure("bubblewrap is not installed; install it with: apt-get install bubblewrap")
        }
        let script =
            "import site, sys; "
            + "print(sys.executable, sys.prefix, sys.base_prefix, *site.getsitepackages(), sep=chr(10))"
        environment = try Self.output(of: python, "-Ic", script).split(separator: "\n").map(String.init)
        guard environment.count >= 3, environment.allSatisfy({ $0.hasPrefix("/") && $0 != "/" }) else {
            throw FunctionFailure("\(python) is not a Python 3 interpreter installed in its own folder")
        }
        self.python = environment[0]
        limitsFolders = try Self.output(of: bubblewrap, "--help").contains("--size")
        self.bubblewrap = bubblewrap
        self.hidden = hidden
    }

    private static func output(of program: String, _ arguments: String...) throws -> String {
        let process = Process()
        let output = Pipe()
        process.executableURL = URL(filePath: program)
        process.arguments = arguments
        process.standardOutput = output
        process.standardError = FileHandle.nullDevice
        do { try process.run() } catch {
            throw FunctionFailure("cannot start \(program): \(error.localizedDescription)")
        }
        defer { process.waitUntilExit() }
        return String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
    }

    /// Returns the command that precedes the interpreter's.
    ///
    /// - Parameters:
    ///   - filter: the descriptor from which bubblewrap reads `systemCallFilter`.
    ///   - info: the descriptor to which it writes the id of the process.
    func command(job: String, filter: Int32, info: Int32) -> [String] {
        var arguments = [
            bubblewrap, "--unshare-all", "--unshare-user", "--uid", "65534", "--gid", "65534",
            "--cap-drop", "ALL", "--hostname", "arbutus", "--die-with-parent", "--new-session", "--as-pid-1",
            "--seccomp", "\(filter)", "--info-fd", "\(info)", "--proc", "/proc", "--dev", "/dev",
        ]
        for (path, bytes) in Self.writable {
            arguments += (limitsFolders ? ["--size", "\(bytes)"] : []) + ["--tmpfs", path]
        }
        let mounts = SandboxMounts(visible: Self.system + environment, hidden: hidden)
        arguments += mounts.arguments + ["--ro-bind", job, Self.jobFolder, "--chdir", "/tmp"]
        for path in mounts.rebuilt + ["/dev", "/proc", "/"] { arguments += ["--remount-ro", path] }
        return arguments + ["--"]
    }

    /// A seccomp program that allows threads but no further processes, and no memory outside the process. One
    /// process is then all that the node has to watch. It also closes the kernel's keyrings and namespaces.
    static var systemCallFilter: [UInt8] {
        #if arch(x86_64)
            let (architecture, clone): (UInt32, UInt32) = (0xC000_003E, 56)
            // fork, vfork, unshare, memfd_create, shmget, msgget, semget, add_key, request_key, keyctl
            let denied: [UInt32] = [57, 58, 272, 319, 29, 68, 64, 248, 249, 250]
        #else
            let (architecture, clone): (UInt32, UInt32) = (0xC000_00B7, 220)
            let denied: [UInt32] = [97, 279, 194, 186, 190, 217, 218, 219]
        #endif
        // The C library falls back to clone if clone3 is missing. The others are io_uring and memfd_secret.
        let missing: [UInt32] = [435, 425, 447]
        // These are classic BPF instructions (seccomp(2)). A comparison skips `ifTrue` or `ifFalse` of them.
        // They load the call's number from offset 0, its architecture from 4, and its flags from 16.
        typealias Instruction = (code: UInt16, ifTrue: UInt8, ifFalse: UInt8, value: UInt32)
        let (load, equals, atLeast, hasBits, returns): (UInt16, UInt16, UInt16, UInt16, UInt16) = (
            0x20, 0x15, 0x35, 0x45, 0x06
        )
        let allow: Instruction = (returns, 0, 0, 0x7FFF_0000)
        func fail(_ error: Int32) -> Instruction { (returns, 0, 0, 0x0005_0000 | UInt32(error)) }
        var program: [Instruction] = [(load, 0, 0, 4), (equals, 1, 0, architecture), fail(ENOSYS)]
        // The numbers from 2³⁰ are those of the x32 interface.
        program += [(load, 0, 0, 0), (atLeast, 0, 1, 1 << 30), fail(ENOSYS)]
        for number in denied { program += [(equals, 0, 1, number), fail(EPERM)] }
        for number in missing { program += [(equals, 0, 1, number), fail(ENOSYS)] }
        let threadFlag: UInt32 = 0x1_0000
        program += [(equals, 0, 3, clone), (load, 0, 0, 16), (hasBits, 1, 0, threadFlag), fail(EPERM), allow]
        return program.flatMap { step -> [UInt8] in
            let head = UInt64(step.code) | UInt64(step.ifTrue) << 16 | UInt64(step.ifFalse) << 24
            return withUnsafeBytes(of: head | UInt64(step.value) << 32) { Array($0) }
        }
    }
}
