import Mosaic
import Synchronization

/// An open NetCDF file or Zarr store, which remembers its arrays and coordinates. Any thread may use it.
final class ArrayFile: Sendable {
    let access: SourceAccess
    let store: any ArrayStore
    /// What a NetCDF file was when it was opened; nil for Zarr.
    let status: VirtualFile.Status?
    /// The group from which addresses count.
    let start: String
    private let arrays = Mutex<[String: (any StoredArray)?]>([:])
    private let coordinates = Mutex<[String: [Double]]>([:])

    /// nil for a file of another format.
    init?(_ access: SourceAccess, isZarr: Bool) throws {
        self.access = access
        try access.fence.check(access.path, beside: [])
        guard !isZarr else {
            let zarr = try ZarrStore(access)
            (store, status, start) = (zarr, nil, zarr.start)
            return
        }
        guard let found = try VirtualFile.found(access.path), !found.isFolder, !found.isSpecial else {
            return nil
        }
        (status, start) = (found, "")
        switch try VirtualFile.start(access.path, called: access.address, bytes: 4) {
        case [0x43, 0x44, 0x46, 1], [0x43, 0x44, 0x46, 2], [0x43, 0x44, 0x46, 5]:
            store = try ClassicNetCDF(access, size: found.size)
        case [0x89, 0x48, 0x44, 0x46]: store = try HDF5Store(access, size: found.size)
        default: return nil
        }
    }

    func array(_ path: String) throws -> (any StoredArray)? {
        try arrays.withLock { arrays in
            if let known = arrays[path] { return known }
            let array = try store.array(path)
            guard array?.header.isSane != false else {
                throw access.damage("\(path.onOneLine) has an impossible size, or chunks of over 4 GiB")
            }
            arrays[path] = .some(array)
            return array
        }
    }

    /// The groups that hold an array, from its own to the root.
    static func groups(above path: String) -> [String] {
        let parts = path.split(separator: "/")
        return parts.indices.reversed().map { parts[..<$0].joined(separator: "/") }
    }

    /// The array that another one means by a name: that of the nearest group.
    func array(_ name: String, near other: ArrayHeader) throws -> (any StoredArray)? {
        if name.hasPrefix("/") { return try array(String(name.dropFirst())) }
        for group in Self.groups(above: other.path) {
            if let found = try array(ZarrStore.join(group, name)) { return found }
        }
        return nil
    }

    func values(of array: any StoredArray) throws -> [Double] {
        try coordinates.withLock { known in
            let values = try known[array.header.path] ?? array.values()
            known[array.header.path] = values
            return values
        }
    }

    /// Two for each step of a coordinate; nil where it has none.
    func bounds(of array: any StoredArray) throws -> [Double]? {
        guard let name = array.header.attributes["bounds"],
            let own = try self.array(name, near: array.header),
            own.header.shape == array.header.shape + [2],
            [nil, array.header.attributes["units"]].contains(own.header.attributes["units"])
        else { return nil }
        let values = try values(of: own)
        return !values.isEmpty && values.allSatisfy { abs($0) < 1e19 } ? values : nil
    }
}
