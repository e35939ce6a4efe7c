import Foundation

/// Decides which files of this machine a sandbox shows.
///
/// A hidden path is never mounted. A folder that contains one is rebuilt from its other entries, so a secret
/// stays invisible even if it is created or replaced while a function runs.
struct SandboxMounts {
    /// If the interpreter's prefix is itself one of the node's folders, only these entries are shown.
    private static let prefixEntries: Set = ["bin", "include", "lib", "lib64", "pyvenv.cfg", "share"]
    /// The kernel follows at most this many links in one path.
    private static let maxLinks = 40

    /// The options of bubblewrap that make the mounts.
    private(set) var arguments: [String] = []
    /// The folders that have to be made read-only after all mounts.
    private(set) var rebuilt: [String] = []
    private let hidden: Set<String>
    /// The paths that the sandbox has with everything below them.
    private var shown: Set<String> = []

    /// - Parameter visible: is shown even inside a hidden folder, with the links that lead to it.
    init(visible: [String], hidden: [String]) {
        self.hidden = Set(hidden.map { Self.resolve($0).real })
        let resolved = visible.map(Self.resolve)
        for path in Set(resolved.map(\.real) + resolved.flatMap(\.links)).sorted()
        where !rebuilt.contains(path) && !shown.contains(where: { (path + "/").hasPrefix($0 + "/") }) {
            show(path)
        }
    }

    private mutating func show(_ path: String) {
        if let target = try? FileManager.default.destinationOfSymbolicLink(atPath: path) {
            arguments += ["--symlink", target, path]
            shown.insert(path)
        } else if hidden.contains(where: { ($0 + "/").hasPrefix(path + "/") }) {
            // A folder that cannot be listed is left out.
            guard let names = try? FileManager.default.contentsOfDirectory(atPath: path) else { return }
            arguments += ["--tmpfs", path]
            rebuilt.append(path)
            for name in names.sorted() where !hidden.contains("\(path)/\(name)") {
                if !hidden.contains(path) || Self.prefixEntries.contains(name) { show("\(path)/\(name)") }
            }
        } else {
            arguments += ["--ro-bind-try", path, path]
            shown.insert(path)
        }
    }

    /// Returns the real path of a file that need not exist, and the symbolic links on the way to it.
    private static func resolve(_ path: String) -> (real: String, links: [String]) {
        let absolute = path.hasPrefix("/") ? path : "\(FileManager.default.currentDirectoryPath)/\(path)"
        var rest = absolute.split(separator: "/")
        var real: [Substring] = []
        var links: [String] = []
        while !rest.isEmpty {
            let name = rest.removeFirst()
            let next = "/" + (real + [name]).joined(separator: "/")
            if name == ".." {
                _ = real.popLast()
            } else if links.count < maxLinks,
                let target = try? FileManager.default.destinationOfSymbolicLink(atPath: next)
            {
                links.append(next)
                rest = target.split(separator: "/") + rest
                if target.hasPrefix("/") { real = [] }
            } else if name != "." {
                real.append(name)
            }
        }
        return ("/" + real.joined(separator: "/"), links)
    }
}
