import Basics

/// Names where a file's bytes come from, for timing statistics and reports of stalled reads.
extension SourceAccess {
    /// The id of the node, the host or the bucket that sends the bytes. It is empty for a local disk.
    public var origin: String {
        if case .peer(let disk) = way { return disk.node }
        return Self.server(of: address)
    }

    /// Names what a read waits for: a local path, a host without any secrets, or a file of another node.
    var sourceName: String {
        if Location(address).fileSystem == .job { return address }
        if case .peer(let disk) = way { return "node \(disk.node) (\(address))" }
        let location = Location(fileOf: address)
        return location.localFile ?? (location.isOnDisk ? address : origin)
    }

    /// Returns the host or the bucket of a URL, and an empty string for a path on a disk.
    public static func server(of address: String) -> String {
        Location(fileOf: address).isOnDisk ? "" : Location(ServerFile.container(address)).host
    }
}
