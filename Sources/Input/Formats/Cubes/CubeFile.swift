import Mosaic
import Synchronization

/// The cubes of a NetCDF file or a Zarr store. A process opens it once for all dates and threads.
public final class CubeFile: Sendable {
    /// One of its variables that are maps.
    public struct Member: Sendable {
        /// That of the file, if it is the only one.
        public let address: String
        /// As GDAL counts the rasters of the file, from 1.
        public let number: Int
        public let variable: CubeVariable
        let path: String

        /// The variable that an address names by itself.
        public init(_ address: String, _ variable: CubeVariable) {
            self.init(address: address, number: 1, variable: variable, path: "")
        }

        fileprivate init(address: String, number: Int, variable: CubeVariable, path: String) {
            (self.address, self.number, self.variable, self.path) = (address, number, variable, path)
        }
    }

    private let file: ArrayFile
    private let cubes = Mutex<[String: Cube]>([:])
    private let listed = Mutex<[Member]?>(nil)

    /// The one that was used last is at the end.
    private static let open = Mutex<[CubeFile]>([])
    private static let maxOpen = 32

    private init(_ file: ArrayFile) { self.file = file }

    /// The file at an address, or that of one of its variables; nil for a file of another format.
    ///
    /// - Throws: `RasterError` when it cannot be read.
    public static func at(_ access: SourceAccess) throws -> CubeFile? {
        let whole = access.ofFile
        func use(_ new: CubeFile?) -> CubeFile? {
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
        return try use(nil)
            ?? use(
                whole.use { try ArrayFile(whole, isZarr: CubeAddress.isZarr(access.address)) }.map(
                    CubeFile.init))
    }

    /// Lets the files at some addresses be opened anew. Whoever has one of their cubes can go on reading.
    public static func forget(_ addresses: Set<String>) {
        let files = Set(addresses.map { SubdatasetName($0)?.file ?? $0 })
        _ = open.withLock { open in
            exchange(&open, with: open.filter { !files.contains($0.file.access.address) })
        }
    }

    /// Its variables, without bounds and coordinates.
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
        let helpers = Set(
            all.flatMap { header in ["bounds", "climatology", "coordinates"].flatMap(header.attributes.words)
            })
        let rasters = try all.filter { $0.shape.count >= ($0.sample == nil ? 3 : 2) }.enumerated().filter {
            !helpers.contains($1.name)
        }.map {
            (number: $0 + 1, header: $1, axes: try CubeAxes($1, in: file))
        }
        let address = file.access.address
        // Other files of HDF5 have their place in attributes that GDAL knows.
        let isPlain = [".h5", ".hdf5", ".he5", ".hdf", ".kea", ".bag"].contains(
            where: address.lowercased().hasSuffix)
        let named = rasters.filter { isPlain ? $0.axes.areGeographic : $0.axes.areNamed }
        return try (named.isEmpty && !isPlain ? rasters : named).map { number, header, axes in
            let inner = header.path.dropFirst(file.start.count).drop { $0 == "/" }
            let name =
                file.status == nil
                ? "ZARR:\"\(address)\":/\(inner)"
                : "NETCDF:\"\(address)\":\(inner.contains("/") ? "/" : "")\(inner)"
            return Member(
                address: rasters.count == 1 && CubeAddress.isNamed(address) ? address : name,
                number: rasters.count == 1 ? 1 : number,
                variable: try axes.variable(in: file), path: header.path)
        }
    }

    /// - Throws: `RasterError` when the address names no variable that can be used.
    fileprivate func cube(_ access: SourceAccess) throws -> Cube {
        try cubes.withLock { cubes in
            if let known = cubes[access.address] { return known }
            let named = SubdatasetName(access.address).flatMap {
                $0.path.isEmpty ? nil : ZarrStore.join(file.start, $0.path)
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
    /// nil for a raster of another kind.
    ///
    /// - Throws: `RasterError` when it cannot be read or used.
    public static func at(_ access: SourceAccess) throws -> Cube? {
        CubeAddress.isNamed(access.address) ? try CubeFile.at(access)?.cube(access) : nil
    }

    /// - Throws: `RasterError` also when it is not the planned one any more.
    static func at(_ access: SourceAccess, planned file: SourceFile) throws -> Cube {
        // What is open may be left of an earlier job.
        if let cube = try? at(access), cube.info.file == file { return cube }
        CubeFile.forget([file.address])
        VirtualFile.forget(access.ofFile.path)
        guard let cube = try at(access) else {
            // GDAL has the words for a file that is gone.
            _ = try Dataset(opening: access.ofFile)
            throw access.damage("it is no NetCDF file any more")
        }
        let isTwin = {
            file.size != nil && !PeerAddress.isOnDisk(access.path)
                && !access.use { file.hasChanged(at: access) }
        }
        guard cube.info.file == file || isTwin() else { throw access.change }
        return cube
    }
}
