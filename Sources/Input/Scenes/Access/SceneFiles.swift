import Archives
import Foundation
import Mosaic
import Raster
import Synchronization
import Threads

/// The files of a scene by their own addresses, which its plan will have. On whose disk they lie, and with
/// which signature a server gives them, is known here alone. Rasters are described once.
final class SceneFiles: Codable, Equatable, Sendable {
    /// What planning learns of all scenes' files.
    final class Ledger: SourceOpener {
        fileprivate struct State {
            var sources: PlanSources
            /// The disk of each file on one; nil: this machine's.
            var disks: [String: PeerDisk?] = [:]
            /// The files of cubes that were opened anew for this plan.
            var cubes: Set<String> = []
            /// Whether each local folder is free of side-car files.
            var bareFolders: [String: Bool] = [:]
            /// The local addresses that were looked at, if they are recorded.
            var recorded: Set<String>?
        }

        fileprivate let state: Mutex<State>
        fileprivate let fence: SceneFence
        /// The sorted names in folders, by disk and path.
        fileprivate let folders = Mutex<[String: [String]]>([:])
        private let found: FoundFiles?
        fileprivate let cache: DescriptionCache?

        /// - Parameters:
        ///   - found: the ways to the files of found scenes.
        ///   - fence: what may be read on this machine's disk.
        init(
            found: FoundFiles? = nil, within fence: SceneFence = SceneFence(), cache: DescriptionCache? = nil,
            recordsPaths: Bool = false
        ) {
            state = Mutex(State(sources: PlanSources(found: found), recorded: recordsPaths ? [] : nil))
            (self.found, self.fence, self.cache) = (found, fence, cache)
        }

        /// The local files and folders that were looked at.
        var recordedPaths: [String] {
            Array(
                Set(
                    state.withLock { $0.recorded ?? [] }.filter(SourceAddress.isLocal).map {
                        PeerAddress.file($0) ?? $0
                    }))
        }

        /// Returns the signed form of those addresses that were given with a signature.
        func signedPaths(of addresses: some Sequence<String>) -> [String] {
            let places = state.withLock { SourceLocations(signed: $0.sources.places.signed) }
            guard !places.signed.isEmpty else { return [] }
            return addresses.compactMap {
                if case .signed(let path) = places.access(to: SourceFile(address: $0), insteadOf: nil).way {
                    path
                } else {
                    nil
                }
            }
        }

        var sources: PlanSources { state.withLock { $0.sources } }

        /// As `sources`, which would be copied at its next change. A service that signs is asked unlocked.
        func access(to file: SourceFile, insteadOf former: SourceAccess?) throws -> SourceAccess {
            state.withLock { _ = $0.recorded?.insert(file.address) }
            do {
                return try fence.admit(
                    try found?.access(to: file, insteadOf: former)
                        ?? state.withLock { $0.sources.places.access(to: file, insteadOf: former) })
            } catch {
                ReadWatch.note(error, of: SourceAccess(file.address).watched)
                throw error
            }
        }
    }

    /// The disk on which the scene lies; nil: this machine's, or a server.
    let disk: PeerDisk?
    private let ledger: Ledger
    private let known = Mutex<[String: Result<RasterInfo, any Error>]>([:])

    init(on disk: PeerDisk? = nil, _ ledger: Ledger = Ledger()) { (self.disk, self.ledger) = (disk, ledger) }

    /// Nothing is coded. A node that receives a draft gives it a reader of its own.
    convenience init(from decoder: any Decoder) { self.init() }

    func encode(to encoder: any Encoder) {}

    static func == (a: SceneFiles, b: SceneFiles) -> Bool { a === b }

    /// Whether a path means the same file to both.
    func isOnDisk(of other: SceneFiles) -> Bool { disk?.node == other.disk?.node }

    /// Takes a path as a user or an item wrote it.
    ///
    /// - Returns: the file's own address, without a signature.
    func address(of path: String) -> String { ledger.state.withLock { $0.sources.places.take(path) } }

    /// - Throws: `RasterError` when a file of a found scene is not signed.
    private func access(_ address: String) throws -> SourceAccess {
        if let disk, SourceAddress.isLocal(address) {
            return try ledger.fence.admit(SourceAccess(address, by: .peer(disk)))
        }
        return try ledger.access(to: SourceFile(address: address))
    }

    /// The same where a file that nobody signs counts as none: who opens it is told why.
    private func possibleAccess(_ address: String) -> SourceAccess? {
        try? access(address)
    }

    // MARK: Folders and documents

    func status(_ address: String) -> VirtualFile.Status? {
        possibleAccess(address).flatMap { VirtualFile.status($0) }
    }

    func isFolder(_ address: String) -> Bool { status(address)?.isFolder == true }

    func isFile(_ address: String) -> Bool { status(address)?.isFolder == false }

    /// - Throws: `RasterError` when it is no folder or cannot be read.
    func list(_ folder: String) throws -> [String] { try VirtualFile.list(access(folder)) }

    /// The names in a folder that begin so. It is listed once for all the scenes in it; one that cannot be
    /// listed has none.
    func names(in folder: String, beginning start: String) -> [String] {
        let key = "\(disk?.node ?? "") \(folder)"
        let all =
            ledger.folders.withLock { $0[key] } ?? ((try? list(folder.isEmpty ? "." : folder)) ?? []).sorted()
        ledger.folders.withLock { $0[key] = all }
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

    /// - Parameter remedy: what helps when the file is no JSON.
    /// - Throws: `RasterError` when it cannot be read, `SceneError` when it is no JSON.
    func json(_ address: String, remedy: String = "restore the file") throws -> Json {
        try Json(
            parsing: VirtualFile.read(access(address), limit: Json.sizeLimit), called: address, remedy: remedy
        )
    }

    /// - Throws: `RasterError` when it cannot be read or is no XML.
    func xml(_ address: String) throws -> MetadataElement { try MetadataElement(reading: access(address)) }

    /// - Throws: `RasterError` for pipes, sockets and devices.
    func refuseSpecial(_ address: String) throws { try VirtualFile.refuseSpecial(access(address)) }

    /// - Throws: `RasterError` when an archive is damaged.
    func checkArchive(_ address: String) throws {
        guard SceneArchive.isTar(SourceAddress.name(of: address)) else {
            return try ZipDirectory.check(access(address))
        }
        // At a server each member would take a question.
        if SourceAddress.isLocal(address) { try TarDirectory.check(access(address)) }
    }

    /// Lets GDAL ask a server anew for a file.
    func forget(_ address: String) {
        if let access = possibleAccess(address) { VirtualFile.forget(access) }
    }

    /// The names that a file stands under (`PathNames`).
    func names(above address: String) -> [String] { PathNames.of(address, isHere: disk == nil) }

    /// - Throws: `RasterError` when the file holds no model that can be used.
    func model(_ name: String, at address: String) throws -> PlannedModel {
        if disk == nil { _ = try ledger.fence.access(to: address) }
        try note(address)
        return try ModelStore.planned(name, at: address, from: ledger)
    }

    // MARK: Rasters

    func isRaster(_ address: String) -> Bool { possibleAccess(address).map { Dataset.isRaster($0) } ?? false }

    /// - Throws: `RasterError` when GDAL cannot open the file.
    func open(_ address: String) throws -> any SampledRaster {
        try Cube.at(access(address)) ?? Dataset(opening: access(address), mayHaveSideCars: !isBare(address))
    }

    /// By its name, or by its metadata where it is a folder, or may be one at a server.
    func isZarr(_ address: String) -> Bool {
        if CubeAddress.isZarr(address) { return true }
        guard
            SourceAddress.isLocal(address)
                ? isFolder(address) : !SourceAddress.name(of: address).contains(".") && !address.contains("?")
        else { return false }
        return ["zarr.json", ".zgroup", ".zarray"].contains { isFile(SourceAddress.join(address, $0)) }
    }

    /// The way to a cube, of which nothing is remembered from an earlier plan.
    private func freshAccess(_ address: String) throws -> SourceAccess {
        let access = try access(address)
        if ledger.state.withLock({ $0.cubes.insert(access.ofFile.address).inserted }) {
            CubeFile.forget([address])
            if !SourceAddress.isLocal(address) { VirtualFile.forget(access.ofFile) }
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

    /// GDAL's names of the rasters in a file that holds several and is none itself, as HDF files
    /// do; empty for others.
    ///
    /// - Throws: `RasterError` when GDAL cannot open the file.
    func members(of address: String) throws -> [SubdatasetName] {
        guard !BandFileName.isRaster(SourceAddress.name(of: address)), SubdatasetName(address) == nil,
            !CubeAddress.isZarr(address)
        else { return [] }
        let dataset = try Dataset(opening: access(address))
        return dataset.bandCount == 0 ? dataset.subdatasets.compactMap(SubdatasetName.init) : []
    }

    /// - Throws: `SceneError` when a local file is missing, or another scene means another node's file by the
    ///   same path; `RasterError` when it is no raster that can be used.
    func info(_ address: String) throws -> RasterInfo {
        if let found = known.withLock({ $0[address] }) {
            // Who asks again has a reason to hope.
            if case .failure = found { known.withLock { $0[address] = nil } }
            return try found.get()
        }
        if disk == nil { _ = try ledger.fence.access(to: address) }
        // GDAL takes strange names for orders ("<VRTDataset>", "WMS:"); only what is a file reaches it.
        guard !SourceAddress.isLocal(address) || isFile(address) || CubeAddress.isZarr(address) else {
            throw SceneError(
                "cannot read \(address.onOneLine): no such file; check the path, or remove the "
                    + "scene from the job")
        }
        try note(address)
        let cube = CubeAddress.isNamed(address) ? try Cube.at(freshAccess(address)) : nil
        let info = try cube?.info ?? described(access(address))
        known.withLock { $0[address] = .success(info) }
        return info
    }

    /// Makes `info` return this result, even if it is an error.
    func remember(_ result: Result<RasterInfo, any Error>, for address: String) {
        known.withLock { $0[address] = result }
    }

    func hasDescribed(_ address: String) -> Bool { known.withLock { $0[address] != nil } }

    private func described(_ access: SourceAccess) throws -> RasterInfo {
        if !SourceAddress.isLocal(access.address) { VirtualFile.revalidate(access) }
        let isBare = isBare(access.address)
        let describe = { try Dataset(opening: access, mayHaveSideCars: !isBare).describe() }
        return try ledger.cache?.info(of: access, isBare: isBare, describe: describe) ?? describe()
    }

    /// Returns whether a file is a GeoTIFF on this machine without side-car files.
    private func isBare(_ address: String) -> Bool {
        guard disk == nil, !address.hasPrefix("/vsi"), SubdatasetName(address) == nil else { return false }
        let folder = SourceAddress.folder(of: address)
        let isBare =
            ledger.state.withLock { $0.bareFolders[folder] }
            ?? Waits.reading(folder) { SideCars.areAbsent(in: folder.isEmpty ? "." : folder) }
        ledger.state.withLock {
            $0.bareFolders[folder] = isBare
            $0.recorded?.insert(folder)
        }
        return isBare && SideCars.isTiff(address)
    }

    /// Takes down on which disk a file of the plan lies.
    func note(_ address: String) throws {
        guard SourceAddress.isLocal(address) else { return }
        let former = ledger.state.withLock { state in
            if let disk { state.sources.places.disks[address] = disk }
            return state.disks.updateValue(disk, forKey: address)
        }
        if let other = former, other?.node != disk?.node {
            let nodes = [other, disk].map { $0.map { "the one of node \($0.node)" } ?? "this node's" }
            throw SceneError(
                "cannot use \(address.onOneLine): it means two different files in this job, "
                    + "\(nodes[0]) and \(nodes[1]); rename one of them")
        }
    }
}
