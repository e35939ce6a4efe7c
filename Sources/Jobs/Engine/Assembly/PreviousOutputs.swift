import Blobs
import Foundation

/// The files that an earlier job wrote in a folder, as its `mosaic.json` names them. Everything else there is
/// somebody's own: no job removes it.
public struct FormerOutputs: Sendable {
    /// Bytes and, where it is known, the checksum of a file as it was written.
    private struct Entry: Sendable {
        var bytes: Int?
        var checksum: String?
    }

    /// Where the item names the files that are no assets, each with its checksum.
    static let sideFiles = "arbutus:side_files"
    /// A file whose size is right is taken for the one that was written; a smaller one may have been edited
    /// to the same size, and is compared.
    private static let compared = 1 << 20

    private let folder: String
    private var entries: [String: Entry] = [:]

    /// What the folder's `mosaic.json` names now.
    public init(in folder: String) { self.init(in: folder, published: []) }

    /// - Parameter published: files that a killed job had put in their places without its `mosaic.json`.
    init(in folder: String, published: Set<String>) {
        self.folder = folder
        for name in published { entries[name] = Entry() }
        guard let bytes = FileManager.default.contents(atPath: "\(folder)/mosaic.json"),
            let item = try? JSONDecoder().decode(Item.self, from: bytes),
            item.properties.software?["arbutus"] != nil
        else { return }
        entries["mosaic.json"] = Entry()
        entries["provenance.json"] = Entry()
        for asset in item.assets.values {
            let name = asset.href.split(separator: "/").last.map(String.init) ?? asset.href
            entries[name] = Entry(bytes: asset.size, checksum: asset.checksum)
            // Items of version 1 do not name the files that lie beside a picture or a raster.
            guard item.properties.sideFiles == nil else { continue }
            for side in Self.companions(of: name) { entries[side] = Entry() }
        }
        for (name, checksum) in item.properties.sideFiles ?? [:] { entries[name] = Entry(checksum: checksum) }
    }

    private static func companions(of name: String) -> [String] {
        let stem = name.split(separator: ".").dropLast().joined(separator: ".")
        return name.hasSuffix(".png") ? ["\(stem).pgw", "\(name).aux.xml"] : ["\(stem).qml"]
    }

    /// Whether the file `name` is one that an earlier job wrote, and as it wrote it.
    func wrote(_ name: String) -> Bool {
        guard let entry = entries[name] else { return false }
        var facts = stat()
        guard lstat("\(folder)/\(name)", &facts) == 0, facts.st_mode & S_IFMT == S_IFREG else { return false }
        if let bytes = entry.bytes, off_t(bytes) != facts.st_size { return false }
        guard let checksum = entry.checksum, facts.st_size <= off_t(Self.compared) else { return true }
        guard let content = FileManager.default.contents(atPath: "\(folder)/\(name)") else { return false }
        return checksum.hasSuffix("\(ContentHash(of: Array(content)))")
    }

    /// Removes the file `name`, if an earlier job wrote it.
    public func remove(_ name: String) { if wrote(name) { unlink("\(folder)/\(name)") } }

    /// Gives the file `name` another name when it is somebody's own, so that an output can take its place.
    ///
    /// - Returns: the new name; nil when there is nothing to keep.
    public func setAside(_ name: String) -> String? {
        var facts = stat()
        guard lstat("\(folder)/\(name)", &facts) == 0, facts.st_mode & S_IFMT != S_IFDIR, !wrote(name) else {
            return nil
        }
        return Self.spare("\(folder)/\(name)", named: name, in: folder)
    }

    /// Moves the file at `path` to a name that is free: `name~`, `name~2`…
    static func spare(_ path: String, named name: String, in folder: String) -> String? {
        for number in 1...1000 {
            let new = number == 1 ? "\(name)~" : "\(name)~\(number)"
            // Unlike rename(2), link(2) never replaces a file.
            if link(path, "\(folder)/\(new)") == 0 { return new }
            var facts = stat()
            if lstat("\(folder)/\(new)", &facts) != 0 {
                return rename(path, "\(folder)/\(new)") == 0 ? new : nil
            }
        }
        return nil
    }

    /// What is read of the item.
    private struct Item: Decodable {
        struct Properties: Decodable {
            let software: [String: String]?
            let sideFiles: [String: String]?

            enum CodingKeys: String, CodingKey {
                case software = "processing:software"
                case sideFiles = "arbutus:side_files"
            }
        }
        struct Asset: Decodable {
            let href: String
            let size: Int?
            let checksum: String?

            enum CodingKeys: String, CodingKey {
                case href
                case size = "file:size"
                case checksum = "file:checksum"
            }
        }
        let properties: Properties
        let assets: [String: Asset]
    }
}
