import Basics
public import Files
public import Requests
import Synchronization

/// Lists and opens the data cubes (gridded variables) of a NetCDF file or Zarr store. A process opens the
/// file once for all dates and threads.
public final class CubeFile: Sendable {
    /// A variable that has two spatial dimensions.
    public struct Member: Sendable {
        /// The subdataset name, or the file's path if it has only one such variable.
        public let address: String
        /// GDAL's subdataset number, starting at 1.
        public let number: Int
        public let variable: CubeVariable
        let path: String

        /// Describes a variable that `address` names directly.
        public init(_ address: String, _ variable: CubeVariable) {
            self.init(address: address, number: 1, variable: variable, path: "")
        }

        fileprivate init(address: String, number: Int, variable: CubeVariable, path: String) {
            self.address = address
            self.number = number
            self.variable = variable
            self.path = path
        }
    }

    private let file: ArrayFile
    private let cubes = Mutex<[String: Cube]>([:])
    private let listed = Mutex<[Member]?>(nil)

    /// The open files, with the most recently used last.
    private static let open = Mutex<[CubeFile]>([])
    private static let maxOpen = 32

    private init(_ file: ArrayFile) { self.file = file }

    /// Opens the file that a path or subdataset name refers to. Returns nil for another format.
    ///
    /// - Throws: `RasterError` when it cannot be read.
    public static func at(_ access: SourceAccess) throws -> CubeFile? {
        let whole = access.containingFile
        func markRecentlyUsed(_ new: CubeFile?) -> CubeFile? {
            // Closing a file may wait for HDF5, so it happens outside the lock.
            open.withLock { open -> (CubeFile?, closed: CubeFile?) in
                guard
                    let found = open.lastIndex(where: { $0.file.access == whole }).map({ open.remove(at: $0) }
                    ) ?? new
                else { return (nil, nil) }
                open.append(found)
                return (found, open.count > maxOpen ? open.removeFirst() : nil)
            }.0
        }
        return try markRecentlyUsed(nil)
            ?? markRecentlyUsed(
                whole.use { try ArrayFile(whole, isZarr: CubeAddress.isZarr(access.address)) }.map(
                    CubeFile.init))
    }

    /// Removes files from the cache, so that they are opened again. Cubes in use stay readable.
    public static func forget(_ addresses: Set<String>) {
        let files = Set(addresses.map { SubdatasetName($0)?.file ?? $0 })
        _ = open.withLock { open in
            exchange(&open, with: open.filter { !files.contains($0.file.access.address) })
        }
    }

    /// Returns the data variables, without bounds and coordinates.
    ///
    /// - Throws: `RasterError` when they cannot be read.
    public func members() throws -> [Member] {
        try listed.withLock { listed in
            let members = try listed ?? file.access.use(list)
            listed = members
            return members
        }
    }

    private func list() throws -> [Member] {
        let all = try file.store.paths().compactMap { try file.array($0)?.header }
        let auxiliaryNames = Set(
            all.flatMap { header in ["bounds", "climatology", "coordinates"].flatMap(header.attributes.names)
            })
        let rasters = try all.filter { $0.shape.count >= ($0.sample == nil ? 3 : 2) }.enumerated().filter {
            !auxiliaryNames.contains($1.name)
        }.map {
            (number: $0 + 1, header: $1, axes: try CubeAxes($1, in: file))
        }
        let address = file.access.address
        // Other HDF5 files are georeferenced by attributes that GDAL understands.
        let isGenericHDF = [".h5", ".hdf5", ".he5", ".hdf", ".kea", ".bag"].contains(
            where: address.lowercased().hasSuffix)
        let named = rasters.filter { isGenericHDF ? $0.axes.areGeographic : $0.axes.areNamed }
        return try (named.isEmpty && !isGenericHDF ? rasters : named).map { number, header, axes in
            let inner = header.path.dropFirst(file.baseGroup.count).drop { $0 == "/" }
            let name =
                file.status == nil
                ? "ZARR:\"\(address)\":/\(inner)"
                : "NETCDF:\"\(address)\":\(inner.contains("/") ? "/" : "")\(inner)"
            return Member(
                address: rasters.count == 1 && CubeAddress.isCube(address) ? address : name,
                number: rasters.count == 1 ? 1 : number,
                variable: try axes.variable(in: file), path: header.path)
        }
    }

    /// - Throws: `RasterError` when the address names no variable that can be used.
    fileprivate func cube(_ access: SourceAccess) throws -> Cube {
        try cubes.withLock { cubes in
            if let known = cubes[access.address] { return known }
            let named = SubdatasetName(access.address).flatMap {
                $0.path.isEmpty ? nil : ZarrStore.join(file.baseGroup, $0.path)
            }
            let path = try named ?? (members().count == 1 ? members()[0].path : nil)
            let cube = try access.use {
                try path.flatMap(file.array).map { try Cube($0, in: file, by: access) }
            }
            guard let cube else {
                let others = try members().prefix(4).map { "'\($0.address.onOneLine)'" }.joined(
                    separator: ", ")
                throw RasterError(
                    "cannot use \(access.address.onOneLine): it has no "
                        + "\(named == nil ? "raster itself" : "such variable"); "
                        + (others.isEmpty
                            ? "give another file" : "choose one of its rasters, such as \(others)"))
            }
            cubes[access.address] = cube
            return cube
        }
    }
}

extension Cube {
    /// Returns nil for a raster of another kind.
    ///
    /// - Throws: `RasterError` when it cannot be read or used.
    public static func at(_ access: SourceAccess) throws -> Cube? {
        CubeAddress.isCube(access.address) ? try CubeFile.at(access)?.cube(access) : nil
    }

    /// - Throws: `RasterError` also when it has changed since planning.
    static func at(_ access: SourceAccess, planned file: SourceFile) throws -> Cube {
        // The cached file may be left from an earlier job.
        if let cube = try? at(access), cube.info.file == file { return cube }
        CubeFile.forget([file.address])
        VirtualFile.forget(access.containingFile.path)
        guard let cube = try at(access) else {
            // Opening it with GDAL throws the right error if the file is missing.
            _ = try Dataset(opening: access.containingFile)
            throw access.corruptionError("it is no longer a NetCDF file")
        }
        let isMirrorCopy = {
            file.size != nil && !Location(fileOf: access.path).isOnDisk
                && !access.use { file.hasChanged(at: access) }
        }
        guard cube.info.file == file || isMirrorCopy() else { throw access.changedError }
        return cube
    }
}

extension SourceFile {
    /// Whether this machine has the planned file at its address, with all its parts.
    public var isAvailableLocally: Bool {
        if version?.hasPrefix(Self.zarrVersionPrefix) == true {
            return (try? Cube.at(SourceAccess(address), planned: self)) != nil
        }
        guard let here = VirtualFile.status(address), isUnchanged(here) else { return false }
        guard version?.containsBytes(of: "+") == true else { return true }
        let found = Result { try Dataset(opening: address).sourceFile() }
        return if case .success(let file) = found { file.version == version } else { false }
    }
}
