import Basics
import Files

/// Finds the groups and arrays of a Zarr store of version 2 or 3. It may be opened at an inner group or
/// array, but paths are relative to the root, because parent groups may hold the coordinates and the CRS.
struct ZarrStore: ArrayStore {
    /// A group or an array.
    private struct Node {
        let metadata: Json
        let attributes: Json?
        var isArray: Bool { metadata["shape"] != nil }
    }

    /// The path of the group or array that was opened.
    private(set) var start: String
    private var folder: ZarrFolder
    /// The consolidated metadata of a remote store. On a disk the individual files are read, as they may be
    /// newer.
    private var nodes: [String: Node]?
    private var versions = [2, 3]

    init(_ access: SourceAccess) throws {
        let parts = access.address.prefix { $0 != "?" || Location(fileOf: access.address).isOnDisk }.split(
            separator: "/")
        let inner = parts.lastIndex { $0.lowercased().hasSuffix(".zarr") }.map { parts[($0 + 1)...] } ?? []
        (folder, start) = try (ZarrFolder(access).above(inner.count), inner.joined(separator: "/"))
        if !folder.isOnDisk {
            nodes = try consolidated(at: "") ?? (start.isEmpty ? nil : consolidated(at: start))
        }
        guard let entry = try node(start) else {
            // If the server denies all access, this throws that error instead of the one below.
            _ = try folder.json(Self.join(start, "zarr.json"))
            throw RasterError(
                "cannot read \(access.address.onOneLine): there is no Zarr store (no zarr.json, "
                    + ".zgroup or .zarray); check the path",
                .absent)
        }
        versions = versions.filter { Double($0) == entry.metadata["zarr_format"]?.number }
        guard !versions.isEmpty else {
            throw RasterError(
                "cannot read \(access.address.onOneLine): its version of Zarr is unknown; "
                    + "save it as version 2 or 3"
            )
        }
        if entry.isArray, start.isEmpty, inner.isEmpty, nodes == nil, let name = parts.last {
            folder = folder.above(1)
            start = String(name)
        }
    }

    static func join(_ group: String, _ name: String) -> String {
        group.isEmpty || name.isEmpty ? group + name : "\(group)/\(name)"
    }

    /// Treats 403 as missing, because that is how a bucket without list permission reports a missing key.
    private func document(_ name: String, in path: String) throws -> Json? {
        let mark = ReadWatch.faultCount
        do { return try folder.json(Self.join(path, name)) } catch let error as RasterError
            where error.failure == .refused(status: 403)
        {
            ReadWatch.discardFaults(since: mark)
            return nil
        }
    }

    private func consolidated(at group: String) throws -> [String: Node]? {
        var found: [String: Node] = [:]
        if let all = try document(".zmetadata", in: group)?["metadata"]?.members {
            let documents = Dictionary(all.map { ($0.key, $0.value) }) { first, _ in first }
            for (key, value) in all where key.hasSuffix(".zarray") || key.hasSuffix(".zgroup") {
                found[Self.join(group, String(key.dropLast(8)))] = Node(
                    metadata: value, attributes: documents[key.dropLast(7) + ".zattrs"])
            }
        } else if let root = try document("zarr.json", in: group),
            let all = root["consolidated_metadata"]?["metadata"]?.members
        {
            for (key, value) in all + [("", root)] {
                found[Self.join(group, key)] = Node(metadata: value, attributes: value["attributes"])
            }
        }
        return found[start] == nil ? nil : found
    }

    private func node(_ path: String) throws -> Node? {
        guard !path.split(separator: "/").contains("..") else { return nil }
        if let nodes { return nodes[path] }
        if versions.contains(3), let metadata = try document("zarr.json", in: path) {
            return Node(metadata: metadata, attributes: metadata["attributes"])
        }
        guard versions.contains(2),
            let metadata = try document(".zarray", in: path) ?? document(".zgroup", in: path)
        else { return nil }
        return Node(metadata: metadata, attributes: try document(".zattrs", in: path))
    }

    /// ESA's products have masks with the names of their bands, so their measurements come first.
    func paths() throws -> [String] {
        let known = nodes?.filter {
            $0.value.isArray && (start.isEmpty || ($0.key + "/").hasPrefix(start + "/"))
        }
        let all = try known?.keys.sorted() ?? paths(below: start, depth: 0)
        return all.filter { $0.hasPrefix("measurements/") } + all.filter { !$0.hasPrefix("measurements/") }
    }

    private func paths(below path: String, depth: Int) throws -> [String] {
        guard depth < 8, let entry = try node(path) else { return [] }
        guard !entry.isArray else { return [path] }
        let names = folder.isOnDisk ? try folder.list(path) : (try? folder.list(path)) ?? []
        guard !names.isEmpty else {
            throw RasterError(
                "cannot read \(folder.file(path).address.onOneLine): this Zarr store has no consolidated "
                    + "metadata, and its server lists no files; give the URL of a variable, or run "
                    + "zarr.consolidate_metadata"
            )
        }
        return try names.filter { !$0.hasPrefix(".") && $0 != "zarr.json" }.flatMap {
            try paths(below: Self.join(path, $0), depth: depth + 1)
        }
    }

    func array(_ path: String) throws -> (any StoredArray)? {
        guard let entry = try node(path), entry.isArray else { return nil }
        return ZarrArray(entry.metadata, Self.flat(entry.attributes), at: path, in: folder)
    }

    func attributes(ofGroup path: String) throws -> Attributes { Self.flat(try node(path)?.attributes) }

    /// Flattens JSON to attributes. The members of a nested object are named `object.member`.
    private static func flat(_ json: Json?, prefix: String = "") -> Attributes {
        (json?.members ?? []).reduce(into: [:]) { found, member in
            let name = prefix + member.key.lowercased()
            let texts = (member.value.array ?? [member.value]).compactMap {
                $0.string ?? $0.number?.description
            }
            if !texts.isEmpty { found[name] = texts.joined(separator: ",") }
            if member.value.text.contains(UInt8(ascii: ".")) { found.noteFloats(in: name) }
            if prefix.isEmpty { found.merge(flat(member.value, prefix: name + ".")) { $1 } }
        }
    }
}
