import Blobs
public import Requests

/// The version of a Python interpreter and of its installed packages. Tasks of one job run only in equal
/// environments, because another version of a library may give other values.
public struct PythonEnvironment: Codable, Hashable, Sendable {
    /// The interpreter's version, such as `3.11.2`.
    public let python: String
    /// The version of each package, by its name.
    public let packages: [String: String]
    /// The top-level modules that can be imported.
    public let modules: [String]

    /// These packages only install others.
    private static let installers: Set = ["pip", "setuptools", "wheel", "uv"]

    private var versions: [String: String] {
        packages.filter { !Self.installers.contains($0.key) }.merging(["Python": python]) { $1 }
    }

    /// A hash of all versions, for task keys and the membership record.
    public var fingerprint: UInt64 {
        let text = versions.map { "\($0) \($1)" }.sorted().joined(separator: "\n")
        return ContentHash(of: Array(text.utf8)).bytes.prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }

    /// Says why a probed function cannot be loaded in this environment, or returns nil if it can.
    public func obstacle(to request: MosaicRequest) -> String? {
        guard let probe = request.functionProbe else { return nil }
        if let missing = probe.imports.first(where: { !modules.contains($0) }) {
            return "it imports \(missing), which is not installed there; ask the administrator to install it"
        }
        guard request.function?.contains(":") == false, !python.hasPrefix(probe.python + ".") else {
            return nil
        }
        return "it was pickled by Python \(probe.python), which Python \(python) cannot load; give the "
            + "function as a file, such as methods.py:smooth"
    }

    /// Names the first differences from another environment, such as `numpy 2.1.0 instead of 2.2.0`.
    public func differences(from other: PythonEnvironment) -> String {
        let ours = versions
        let theirs = other.versions
        let changes = Set(ours.keys).union(theirs.keys).sorted().filter { ours[$0] != theirs[$0] }.map {
            name in
            guard let version = ours[name] else { return "no \(name)" }
            return theirs[name].map { "\(name) \(version) instead of \($0)" } ?? "the extra package \(name)"
        }
        return changes.prefix(3).joined(separator: ", ")
            + (changes.count > 3 ? " and \(changes.count - 3) more" : "")
    }
}
