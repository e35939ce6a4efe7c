import Foundation

// Finds the disk and the archive that hold a file. A file on a node's disk has two paths. Cache keys and
// outputs use the local one, `/vsizip//data/x.zip/B04.jp2`, and other nodes open
// `/vsizip//vsipeer/5f1c…/data/x.zip/B04.jp2`.

extension Location {
    /// GDAL reads the outputs of jobs as the files of a node with this name.
    package static let resultNode = "job"

    /// Whether this is a member of an archive, or an archive that is opened as a folder.
    package var isArchived: Bool { fileSystem == .zip || fileSystem == .tar }

    /// Splits the path after its archive prefixes, and after the brace that may enclose the archive's path.
    private var unwrapped: (wrapper: String, storage: Location) {
        guard isArchived || path.hasPrefix("{") else { return ("", self) }
        let rest = unwrapping([.zip, .tar]).path
        let storage = rest.hasPrefix("{") ? String(rest.dropFirst()) : rest
        return (String(Substring(path.utf8.dropLast(storage.utf8.count))), Location(storage))
    }

    /// The path of the archive that contains the file, or nil if the file is not in an archive.
    package var archive: String? {
        let (wrapper, storage) = unwrapped
        guard !wrapper.isEmpty else { return nil }
        if wrapper.hasSuffix("{") { return String(storage.path.prefix { $0 != "}" }) }
        let last = storage.path.split(separator: "/").first {
            [".zip", ".tar", ".tar.gz", ".tgz"].contains(where: $0.lowercased().hasSuffix)
        }
        return last.map { String(storage.path[..<$0.endIndex]) }
    }

    /// Returns this archive as a folder. GDAL needs braces around a URL that has a query.
    package func opened(as format: FileSystem, inBraces: Bool = false) -> Location {
        Location(format, inBraces || isVirtual && path.contains("?") ? "{\(path)}" : path)
    }

    /// Whether the file or its archive is on a disk of this machine or of another node.
    package var isOnDisk: Bool {
        let storage = unwrapped.storage
        return !storage.isVirtual || storage.fileSystem == .peer || storage.fileSystem == .job
    }

    /// The path of the file or its archive on this machine's disk. It is nil for relative paths.
    package var localFile: String? {
        let storage = unwrapped.storage
        return storage.isAbsoluteLocal ? archive ?? storage.path : nil
    }

    /// Returns the location at which other nodes read this file, or nil unless it is local and absolute.
    ///
    /// - Parameter node: the node's ID, optionally followed by `@` and the number of a file source.
    package func onPeer(_ node: String) -> Location? {
        if fileSystem == .job { return Location(.peer, "\(node)/\(name)") }
        let (wrapper, storage) = unwrapped
        return storage.isAbsoluteLocal ? Location(wrapper + Location(.peer, node + storage.path).path) : nil
    }

    /// The node that stores the file and the file's path there, for a location on another node.
    package var peer: (node: String, path: String)? {
        let (wrapper, storage) = unwrapped
        guard storage.fileSystem == .peer else { return nil }
        let name = storage.name
        guard let slash = name.firstIndex(of: "/"), slash > name.startIndex else { return nil }
        return (Self.nodeID(in: name[..<slash]), wrapper + name[slash...])
    }

    /// Removes the number of the file source from the first component of a peer's path.
    package static func nodeID(in component: some StringProtocol) -> String {
        String(component.prefix { $0 != "@" })
    }

    /// Rewrites the peer paths or cache paths in a message from GDAL as the paths that the user gave.
    package static func restoringPaths(in message: String) -> String {
        guard message.contains(FileSystem.peer.prefix) else { return removingCache(from: message) }
        return message.replacing(Location(.peer, resultNode + "/").path, with: FileSystem.job.prefix)
            .replacing(/\/vsipeer\/[^\/\s]+\//, with: "/")
    }

    /// Rewrites every cache path in a text as the path of the original file.
    package static func removingCache(from text: String) -> String {
        let prefix = FileSystem.cache.prefix
        return strstr(text, prefix) == nil ? text : text.replacing(prefix, with: "/vsi")
    }
}
