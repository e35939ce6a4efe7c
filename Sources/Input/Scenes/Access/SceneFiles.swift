import Archives
import Basics
package import Files
package import Formats
import Foundation
import Products
package import Requests
import Synchronization
import Threads

/// Reads the files of a scene during planning, and caches their raster headers. Callers use the unsigned
/// addresses that appear in the plan. Only this type knows which node stores a file, or how its URL is
/// signed.
package final class SceneFiles: Codable, Equatable, Sendable {
    /// Records the locations and signed URLs of files. All scenes of a plan share one instance.
    package final class FileRegistry: SourceOpener {
        fileprivate struct State {
            var sources: PlanSources
            /// The disk that stores each file, with nil for this machine's.
            var disks: [String: PeerDisk?] = [:]
            /// The files of data cubes (NetCDF, Zarr) that were opened anew for this plan.
            var reopenedCubes: Set<String> = []
            /// Whether each local folder is free of side-car files.
            var isFreeOfSideCars: [String: Bool] = [:]
            /// The local addresses that were looked at, if they are recorded.
            var recorded: Set<String>?
            /// The files on servers that are taken to be unchanged.
            var trusted: Set<String> = []
            /// The other nodes that have worked on each address, and so have its header in their cache.
            var helpers: [String: String] = [:]
        }

        fileprivate let state: Mutex<State>
        fileprivate let allowedFolders: SceneFence
        /// The sorted names in folders, by disk and path.
        fileprivate let folders = Mutex<[String: [String]]>([:])
        private let found: FoundFiles?
        let cache: DescriptionCache?

        /// - Parameters:
        ///   - found: gives access to the files of search results.
        ///   - allowedFolders: the folders that may be read on this machine.
        init(
            found: FoundFiles? = nil, within allowedFolders: SceneFence = SceneFence(),
            cache: DescriptionCache? = nil,
            recordsPaths: Bool = false
        ) {
            state = Mutex(State(sources: PlanSources(found: found), recorded: recordsPaths ? [] : nil))
            self.found = found
            self.allowedFolders = allowedFolders
            self.cache = cache
        }

        func trust(_ addresses: [String]) { state.withLock { $0.trusted = Set(addresses) } }

        /// The local files and folders that were looked at.
        var recordedPaths: [String] {
            Array(
                Set(
                    state.withLock { $0.recorded ?? [] }.filter(SourceAddress.isLocal).map {
                        Location(fileOf: $0).localFile ?? $0
                    }))
        }

        /// Returns the signed form of those addresses that were given with a signature.
        func signedPaths(of addresses: some Sequence<String>) -> [String] {
            let locations = state.withLock { SourceLocations(signed: $0.sources.locations.signed) }
            guard !locations.signed.isEmpty else { return [] }
            return addresses.compactMap {
                if case .signed(let path) = locations.access(to: SourceFile(address: $0), insteadOf: nil).way
                {
                    path
                } else {
                    nil
                }
            }
        }

        var sources: PlanSources { state.withLock { $0.sources } }

        /// Resolves a file like `sources`, but avoids a copy on write. Signing happens outside the lock.
        package func access(to file: SourceFile, insteadOf former: SourceAccess?) throws -> SourceAccess {
            state.withLock { _ = $0.recorded?.insert(file.address) }
            do {
                return try allowedFolders.admit(
                    try found?.access(to: file, insteadOf: former)
                        ?? state.withLock { $0.sources.locations.access(to: file, insteadOf: former) })
            } catch {
                ReadWatch.note(error, of: SourceAccess(file.address).watched)
                throw error
            }
        }
    }

    /// The disk that stores the scene, or nil for this machine or a server.
    let disk: PeerDisk?
    private let registry: FileRegistry
    private let rasterInfos = Mutex<[String: Result<RasterInfo, any Error>]>([:])

    package init(on disk: PeerDisk? = nil, _ registry: FileRegistry = FileRegistry()) {
        self.disk = disk
        self.registry = registry
    }

    /// Creates an empty instance, as nothing is encoded. A node that receives a draft attaches its own.
    package convenience init(from decoder: any Decoder) { self.init() }

    package func encode(to encoder: any Encoder) {}

    package static func == (a: SceneFiles, b: SceneFiles) -> Bool { a === b }

    /// Returns whether both read from the same node's disk, so that a path means the same file to them.
    func isOnDisk(of other: SceneFiles) -> Bool { disk?.node == other.disk?.node }

    /// Registers a path as a user or an item wrote it, and remembers its signature.
    ///
    /// - Returns: the file's own address, without a signature.
    func address(of path: String) -> String { registry.state.withLock { $0.sources.locations.take(path) } }

    func lastHelper(of address: String) -> String? { registry.state.withLock { $0.helpers[address] } }

    func noteHelper(_ node: String, of address: String) {
        registry.state.withLock { $0.helpers[address] = node }
    }

    /// - Throws: `RasterError` if the URL of a search result's file cannot be signed.
    private func access(_ address: String) throws -> SourceAccess {
        if let disk, SourceAddress.isLocal(address) {
            return try registry.allowedFolders.admit(SourceAccess(address, by: .peer(disk)))
        }
        return try registry.access(to: SourceFile(address: address))
    }

    /// Returns nil for a file that cannot be signed or accessed. The reason is reported when it is opened.
    private func possibleAccess(_ address: String) -> SourceAccess? {
        try? access(address)
    }

    // MARK: Folders and documents

    func status(_ address: String) -> VirtualFile.Status? {
        possibleAccess(address).flatMap { VirtualFile.status($0) }
    }

    func isFolder(_ address: String) -> Bool { status(address)?.isFolder == true }

    func isFile(_ address: String) -> Bool { status(address)?.isFolder == false }

    /// - Throws: `RasterError` when it is not a folder or cannot be read.
    func list(_ folder: String) throws -> [String] { try VirtualFile.list(access(folder)) }

    /// Returns the names in a folder that have a prefix. The listing is cached for all scenes, and is empty
    /// if the folder cannot be read.
    func names(in folder: String, beginning start: String) -> [String] {
        let key = "\(disk?.node ?? "") \(folder)"
        let all =
            registry.folders.withLock { $0[key] }
            ?? ((try? list(folder.isEmpty ? "." : folder)) ?? []).sorted()
        registry.folders.withLock { $0[key] = all }
        var (low, high) = (0, all.count)
        while low < high {
            let middle = (low + high) / 2
            if all[middle] < start { low = middle + 1 } else { high = middle }
        }
        return Array(all[low...].prefix { $0.hasPrefix(start) })
    }

    /// - Throws: `RasterError` when the file cannot be opened.
    func start(_ address: String, bytes count: Int) throws -> [UInt8] {
        try VirtualFile.start(access(address), bytes: count)
    }

    /// - Parameter remedy: what helps when the file is not JSON.
    /// - Throws: `RasterError` when it cannot be read, `SceneError` when it is not JSON.
    func json(_ address: String, remedy: String = "restore the file") throws -> Json {
        // A node may have cached an earlier version of the file.
        if Location(address).store != nil { VirtualFile.revalidate(try access(address)) }
        return try Json(
            parsing: VirtualFile.read(access(address), limit: Json.sizeLimit), called: address, remedy: remedy
        )
    }

    /// - Throws: `RasterError` when it cannot be read or is not XML.
    func xml(_ address: String) throws -> MetadataElement { try MetadataElement(reading: access(address)) }

    /// - Throws: `RasterError` for pipes, sockets and devices.
    func refuseSpecial(_ address: String) throws { try VirtualFile.refuseSpecial(access(address)) }

    /// - Throws: `RasterError` when an archive is damaged.
    func checkArchive(_ address: String) throws {
        guard SceneArchive.isTar(SourceAddress.name(of: address)) else {
            return try ZipDirectory.check(access(address))
        }
        // On a server, checking would take one request per member.
        if SourceAddress.isLocal(address) { try TarDirectory.check(access(address)) }
    }

    /// Clears GDAL's cache of a remote file.
    func forget(_ address: String) {
        if let access = possibleAccess(address) { forget(access) }
    }

    private func forget(_ access: SourceAccess) {
        let isSnapshot = registry.cache?.snapshotTime != nil && Location(access.path).isAtServer
        if isSnapshot { VirtualFile.revalidate(access) } else { VirtualFile.forget(access) }
    }

    /// Returns the names of a file and its parent folders (`PathNames`).
    func names(above address: String) -> [String] { PathNames.of(address, isHere: disk == nil) }

    /// - Throws: `RasterError` when the file holds no model that can be used.
    func model(_ name: String, at address: String) throws -> PlannedModel {
        if disk == nil { _ = try registry.allowedFolders.access(to: address) }
        try note(address)
        return try ModelStore.planned(name, at: address, from: registry)
    }

    // MARK: Rasters

    func isRaster(_ address: String) -> Bool { possibleAccess(address).map { Dataset.isRaster($0) } ?? false }

    /// - Throws: `RasterError` when GDAL cannot open the file.
    func open(_ address: String) throws -> any SampledRaster {
        try Cube.at(access(address))
            ?? Dataset(opening: access(address), mayHaveSideCars: !lacksSideCars(address))
    }

    /// Recognises a Zarr store by its name, or by its metadata files if it may be a folder.
    func isZarr(_ address: String) -> Bool {
        if CubeAddress.isZarr(address) { return true }
        guard
            SourceAddress.isLocal(address) || Location(address).archive != nil
                ? isFolder(address) : !SourceAddress.name(of: address).contains(".") && !address.contains("?")
        else { return false }
        return ["zarr.json", ".zgroup", ".zarray"].contains { isFile(SourceAddress.join(address, $0)) }
    }

    /// Returns access to a cube, after clearing anything that an earlier plan cached about it.
    private func freshAccess(_ address: String) throws -> SourceAccess {
        let access = try access(address)
        if registry.state.withLock({ $0.reopenedCubes.insert(access.containingFile.address).inserted }) {
            CubeFile.forget([address])
            if !SourceAddress.isLocal(address) { forget(access.containingFile) }
        }
        return access
    }

    /// The variables of NetCDF or Zarr at an address; empty for other files.
    ///
    /// - Throws: `RasterError` when they cannot be read.
    func variables(of address: String) throws -> [CubeFile.Member] {
        if let part = SubdatasetName(address) {
            return try (part.isCube ? info(address).variable : nil).map { [CubeFile.Member(address, $0)] }
                ?? []
        }
        guard !BandFileName.isRaster(SourceAddress.name(of: address)) else { return [] }
        return try CubeFile.at(freshAccess(isZarr(address) ? "ZARR:\"\(address)\":/" : address))?.members()
            ?? []
    }

    /// Returns the subdatasets of a container without bands, such as an HDF file, or nothing for other files.
    ///
    /// - Throws: `RasterError` when GDAL cannot open the file.
    func members(of address: String) throws -> [SubdatasetName] {
        guard !BandFileName.isRaster(SourceAddress.name(of: address)), SubdatasetName(address) == nil,
            !CubeAddress.isZarr(address)
        else { return [] }
        let dataset = try Dataset(opening: access(address))
        return dataset.bandCount == 0 ? dataset.subdatasets.compactMap(SubdatasetName.init) : []
    }

    /// - Throws: `SceneError` if a local file is missing, or another scene uses the same path for a file on a
    ///   different node; `RasterError` if the file is not a usable raster.
    package func info(_ address: String) throws -> RasterInfo {
        if let found = rasterInfos.withLock({ $0[address] }) {
            // A failure is returned only once, so that the next call retries.
            if case .failure = found { rasterInfos.withLock { $0[address] = nil } }
            return try found.get()
        }
        if disk == nil { _ = try registry.allowedFolders.access(to: address) }
        // GDAL interprets names such as "<VRTDataset>" and "WMS:", so only existing files are passed to it.
        guard !SourceAddress.isLocal(address) || isFile(address) || CubeAddress.isZarr(address) else {
            throw SceneError(
                "cannot read \(address.onOneLine): no such file; check the path, or remove the "
                    + "scene from the job")
        }
        try note(address)
        let cube = CubeAddress.isCube(address) ? try Cube.at(freshAccess(address)) : nil
        let info = try cube?.info ?? described(access(address))
        rasterInfos.withLock { $0[address] = .success(info) }
        return info
    }

    /// Makes `info` return this result, even if it is an error.
    func remember(_ result: Result<RasterInfo, any Error>, for address: String) {
        rasterInfos.withLock { $0[address] = result }
    }

    func hasDescribed(_ address: String) -> Bool { rasterInfos.withLock { $0[address] != nil } }

    private func described(_ access: SourceAccess) throws -> RasterInfo {
        let isTrusted = registry.state.withLock { $0.trusted.contains(access.address) }
        if isTrusted, let known = registry.cache?.anyVersion(of: access.address) { return known }
        if !SourceAddress.isLocal(access.address) { VirtualFile.revalidate(access) }
        let lacksSideCars = lacksSideCars(access.address)
        let describe = { try Dataset(opening: access, mayHaveSideCars: !lacksSideCars).describe() }
        return try registry.cache?.info(of: access, lacksSideCars: lacksSideCars, describe: describe)
            ?? describe()
    }

    /// Returns whether a file is a GeoTIFF on this machine without side-car files.
    private func lacksSideCars(_ address: String) -> Bool {
        guard disk == nil, !Location(address).isVirtual, SubdatasetName(address) == nil else { return false }
        let folder = SourceAddress.folder(of: address)
        let lacksSideCars =
            registry.state.withLock { $0.isFreeOfSideCars[folder] }
            ?? Waits.reading(folder) { SideCars.areAbsent(in: folder.isEmpty ? "." : folder) }
        registry.state.withLock {
            $0.isFreeOfSideCars[folder] = lacksSideCars
            $0.recorded?.insert(folder)
        }
        return lacksSideCars && SideCars.isTiff(address)
    }

    /// Records which disk stores a file of the plan.
    func note(_ address: String) throws {
        guard SourceAddress.isLocal(address) else { return }
        let former = registry.state.withLock { state in
            if let disk { state.sources.locations.disks[address] = disk }
            return state.disks.updateValue(disk, forKey: address)
        }
        if let other = former, other?.node != disk?.node {
            let nodes = [other, disk].map { $0.map { "one on node \($0.node)" } ?? "one on this node" }
            throw SceneError(
                "cannot use \(address.onOneLine): this path refers to two different files in this job, "
                    + "\(nodes[0]) and \(nodes[1]); rename one of the files")
        }
    }
}
