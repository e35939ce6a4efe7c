import Mosaic

/// A Zarr store of version 2 or 3, from one of its groups or arrays on. Coordinates and the coordinate
/// system may lie in the groups above, so paths count from the store's root.
struct ZarrStore: ArrayStore {
    /// A group or an array.
    private struct Node {
        let metadata: Json
        let attributes: Json?
        var isArray: Bool { metadata["shape"] != nil }
    }

    /// The path of what the address names.
    private(set) var start: String
    private var folder: ZarrFolder
    /// The consolidated metadata of a server's store. On a disk the files count, which may be newer.
    private var nodes: [String: Node]?
    private var versions = [2, 3]

    init(_ access: SourceAccess) throws {
        let parts = access.address.prefix { $0 != "?" || PeerAddress.isOnDisk(access.address) }.split(
            separator: "/")
        let inner = parts.lastIndex { $0.lowercased().hasSuffix(".zarr") }.map { parts[($0 + 1)...] } ?? []
        (folder, start) = (ZarrFolder(access: access).above(inner.count), inner.joined(separator: "/"))
        if !folder.isOnDisk {
            nodes = try consolidated(at: "") ?? (start.isEmpty ? nil : consolidated(at: start))
        }
        guard let own = try node(start) else {
            // This throws where the server refuses everything.
            _ = try folder.json(Self.join(start, "zarr.json"))
            throw RasterError(
                "cannot read \(access.address.onOneLine): there is no Zarr store (no zarr.json, "
                    + ".zgroup or .zarray); check the path",
                .absent)
        }
        versions = versions.filter { Double($0) == own.metadata["zarr_format"]?.number }
        guard !versions.isEmpty else {
            throw RasterError(
                "cannot read \(access.address.onOneLine): its version of Zarr is unknown; "
                    + "save it as version 2 or 3"
            )
        }
        if own.isArray, start.isEmpty, inner.isEmpty, nodes == nil, let name = parts.last {
            (folder, start) = (folder.above(1), String(name))
        }
    }

    static func join(_ group: String, _ name: String) -> String {
        group.isEmpty || name.isEmpty ? group + name : "\(group)/\(name)"
    }

    /// A bucket that may not be listed refuses what it does not have.
    private func document(_ name: String, in path: String) throws -> Json? {
        let mark = ReadWatch.mark
        do { return try folder.json(Self.join(path, name)) } catch let error as RasterError
            where error.failure == .refused(status: 403)
        {
            ReadWatch.retry(since: mark)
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
        if versions.contains(3), let own = try document("zarr.json", in: path) {
            return Node(metadata: own, attributes: own["attributes"])
        }
        guard versions.contains(2),
            let own = try document(".zarray", in: path) ?? document(".zgroup", in: path)
        else { return nil }
        return Node(metadata: own, attributes: try document(".zattrs", in: path))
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
        guard depth < 8, let own = try node(path) else { return [] }
        guard !own.isArray else { return [path] }
        let names = folder.isOnDisk ? try folder.list(path) : (try? folder.list(path)) ?? []
        guard !names.isEmpty else {
            throw RasterError(
                "cannot read \(folder.file(path).address.onOneLine): "
                    + "this Zarr store has no consolidated metadata, and its server lists no files; "
                    + "give the address of a variable, or run zarr.consolidate_metadata")
        }
        return try names.filter { !$0.hasPrefix(".") && $0 != "zarr.json" }.flatMap {
            try paths(below: Self.join(path, $0), depth: depth + 1)
        }
    }

    func array(_ path: String) throws -> (any StoredArray)? {
        guard let own = try node(path), own.isArray else { return nil }
        return ZarrArray(own.metadata, Self.flat(own.attributes), at: path, in: folder)
    }

    func attributes(ofGroup path: String) throws -> Attributes { Self.flat(try node(path)?.attributes) }

    /// The members of an object have its name and a dot before theirs.
    private static func flat(_ json: Json?, prefix: String = "") -> Attributes {
        (json?.members ?? []).reduce(into: [:]) { found, member in
            let name = prefix + member.key.lowercased()
            let texts = (member.value.array ?? [member.value]).compactMap {
                $0.string ?? $0.number?.description
            }
            if !texts.isEmpty { found[name] = texts.joined(separator: ",") }
            if prefix.isEmpty { found.merge(flat(member.value, prefix: name + ".")) { $1 } }
        }
    }
}
