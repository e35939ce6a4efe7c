import Basics
import Files
import Synchronization

/// An open NetCDF file or Zarr store, which caches its arrays and coordinates. It is thread-safe.
final class ArrayFile: Sendable {
    let access: SourceAccess
    let store: any ArrayStore
    /// The size and date of a NetCDF file when it was opened, or nil for Zarr.
    let status: VirtualFile.Status?
    /// The group that variable names are relative to.
    let baseGroup: String
    private let arrays = Mutex<[String: (any StoredArray)?]>([:])
    private let coordinates = Mutex<[String: [Double]]>([:])

    /// Returns nil for a file of another format.
    init?(_ access: SourceAccess, isZarr: Bool) throws {
        self.access = access
        try access.fence.check(access.path, beside: [])
        guard !isZarr else {
            let zarr = try ZarrStore(access)
            store = zarr
            status = nil
            baseGroup = zarr.start
            return
        }
        guard let found = try VirtualFile.checkedStatus(access.path), !found.isFolder, !found.isSpecial else {
            return nil
        }
        status = found
        baseGroup = ""
        // Classic NetCDF begins with "CDF" and its variant, and NetCDF 4 with the signature of HDF5.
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
            guard array?.header.isValid != false else {
                throw access.corruptionError(
                    "\(path.onOneLine) has an impossible size, or chunks of over 4 GiB")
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

    /// Resolves a name that another array refers to, starting in the nearest group.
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

    /// Returns the two cell bounds for each value of a coordinate, if the file has them.
    func bounds(of array: any StoredArray) throws -> [Double]? {
        guard let name = array.header.attributes["bounds"],
            let boundsArray = try self.array(name, near: array.header),
            boundsArray.header.shape == array.header.shape + [2],
            [nil, array.header.attributes["units"]].contains(boundsArray.header.attributes["units"])
        else { return nil }
        let values = try values(of: boundsArray)
        return !values.isEmpty && values.allSatisfy { abs($0) < 1e19 } ? values : nil
    }
}
