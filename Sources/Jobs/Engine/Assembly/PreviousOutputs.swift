import Blobs
import Foundation
import Requests

/// The files that an earlier job wrote to a folder, as listed in its `mosaic.json`. All other files there
/// belong to the user, and no job removes them.
public struct PreviousOutputs: Sendable {
    /// The size and checksum with which a file was written, where known.
    private struct Entry: Sendable {
        var bytes: Int?
        var checksum: String?
    }

    /// Larger files are recognised by their size alone. Files up to this size are also hashed, because an
    /// edit may have left the size unchanged.
    private static let maxHashedBytes = 1 << 20

    private let folder: String
    private var entries: [String: Entry] = [:]

    /// Reads the list of files from the folder's `mosaic.json`.
    public init(in folder: String) { self.init(in: folder, published: []) }

    /// - Parameter published: files that a killed job published before it could publish `mosaic.json`.
    init(in folder: String, published: Set<String>) {
        self.folder = folder
        for name in published { entries[name] = Entry() }
        guard let bytes = FileManager.default.contents(atPath: "\(folder)/mosaic.json"),
            let item = ResultItem(parsing: bytes), item.isFromArbutus
        else { return }
        entries["mosaic.json"] = Entry()
        entries["provenance.json"] = Entry()
        let sideFiles = item.sideFiles
        for asset in item.assets.values {
            let name = asset.href.split(separator: "/").last.map(String.init) ?? asset.href
            entries[name] = Entry(bytes: asset.size, checksum: asset.checksum)
            // Version 1 of `mosaic.json` does not list sidecar files.
            guard sideFiles == nil else { continue }
            for side in Self.companions(of: name) { entries[side] = Entry() }
        }
        for (name, checksum) in sideFiles ?? [:] { entries[name] = Entry(checksum: checksum) }
    }

    private static func companions(of name: String) -> [String] {
        let stem = name.split(separator: ".").dropLast().joined(separator: ".")
        return name.hasSuffix(".png") ? ["\(stem).pgw", "\(name).aux.xml"] : ["\(stem).qml"]
    }

    /// Returns whether an earlier job wrote the file and it is unchanged.
    func wrote(_ name: String) -> Bool {
        guard let entry = entries[name] else { return false }
        var status = stat()
        guard lstat("\(folder)/\(name)", &status) == 0, status.st_mode & S_IFMT == S_IFREG else {
            return false
        }
        if let bytes = entry.bytes, off_t(bytes) != status.st_size { return false }
        guard let checksum = entry.checksum, status.st_size <= off_t(Self.maxHashedBytes) else { return true }
        guard let content = FileManager.default.contents(atPath: "\(folder)/\(name)") else { return false }
        return checksum.hasSuffix("\(ContentHash(of: Array(content)))")
    }

    /// Removes the file `name`, if an earlier job wrote it.
    public func remove(_ name: String) { if wrote(name) { unlink("\(folder)/\(name)") } }

    /// Moves a user's file to a backup name, so that an output can take its place.
    ///
    /// - Returns: the new name; nil when there is nothing to keep.
    public func setAside(_ name: String) -> String? {
        var status = stat()
        guard lstat("\(folder)/\(name)", &status) == 0, status.st_mode & S_IFMT != S_IFDIR, !wrote(name)
        else {
            return nil
        }
        return Self.backUp("\(folder)/\(name)", named: name, in: folder)
    }

    /// Moves the file at `path` to a name that is free: `name~`, `name~2`…
    static func backUp(_ path: String, named name: String, in folder: String) -> String? {
        for number in 1...1000 {
            let new = number == 1 ? "\(name)~" : "\(name)~\(number)"
            // Unlike rename(2), link(2) never replaces a file.
            if link(path, "\(folder)/\(new)") == 0 { return new }
            var status = stat()
            if lstat("\(folder)/\(new)", &status) != 0 {
                return rename(path, "\(folder)/\(new)") == 0 ? new : nil
            }
        }
        return nil
    }
}
