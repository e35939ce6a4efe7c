public import Mosaic
public import Raster
public import Vectors

/// On whose disks the files lie that a request names by path. A node that plans a job for others needs it:
/// the same path is another file, or none, on another machine.
public struct SceneOwners: Codable, Equatable, Sendable {
    /// The disks by the addresses in the request; one that is missing here is read as it stands.
    public var nodes: [String: PeerDisk]
    /// What may be read on this machine's own disk.
    public var fence = SceneFence()
    /// How many fields are read: a node's memory is that of all its jobs.
    public var fieldLimit = FieldLimit.none

    public init(_ nodes: [String: PeerDisk] = [:]) { self.nodes = nodes }

    /// The addresses of a request that are paths on a disk (scenes, those found on nodes, clip, fields,
    /// layers, mask), with the file or folder that must be there. Addresses that already say the node
    /// (`/vsipeer/…`) are not among them.
    ///
    /// - Throws: `SceneError` for an address that is none, and for a relative path, which no two nodes
    ///   understand alike.
    public static func paths(of request: MosaicRequest) throws -> [(address: String, file: String)] {
        let listed = Set((request.found ?? []).compactMap(\.address)).subtracting(request.scenes).sorted()
        // A relative one lies with the scenes.
        let maskPath = request.maskPath.flatMap(PeerAddress.file)
        let mask = maskPath.flatMap { file in request.maskFile.map { (address: $0, file: file) } }
        return try
            (request.scenes + [request.clipPath, request.fieldsPath].compactMap { $0 } + request.rasterPaths
            + listed)
            .compactMap { address in
                var path = try SourceAddress.virtualPath(address)
                if let part = SubdatasetName(path) {
                    guard part.isSentinel2 || part.isCube else { throw unshared(path) }
                    path = part.file
                }
                guard PeerAddress.isOnDisk(path), PeerAddress.split(path) == nil else { return nil }
                guard let file = PeerAddress.file(path) else {
                    throw SceneError(
                        "cannot read \(address.quoted) in a cluster: each node would look for this "
                            + "relative path in another folder; give the absolute path")
                }
                return (address, file)
            } + [mask].compactMap { $0 }
    }

    /// Where an address of the request leads: a path on a disk, or on a server as it was written.
    ///
    /// - Throws: `SceneError` for an address that is none.
    func place(of address: String) throws -> (path: String, disk: PeerDisk?) {
        let path = try SourceAddress.virtualPath(address)
        if let peer = PeerAddress.split(path) { return (peer.plain, PeerDisk(node: peer.node)) }
        return (path, nodes[address])
    }

    /// Returns the place of an address, and a reader for its files.
    func lookup(of address: String, _ ledger: SceneFiles.Ledger) throws -> SceneLookup.Item {
        let (path, disk) = try place(of: address)
        return (ScenePlace(path: path, address: address), SceneFiles(on: disk, ledger))
    }

    /// The way to the request's clip; nil without one.
    ///
    /// - Throws: `SceneError` for an address that is none.
    public func clip(of request: MosaicRequest) throws -> SourceAccess? { try request.clip.map(access) }

    /// The way to the request's fields; nil without any.
    ///
    /// - Throws: `SceneError` for an address that is none.
    public func fields(of request: MosaicRequest) throws -> SourceAccess? { try request.fields.map(access) }

    private func access(to address: String) throws -> SourceAccess {
        // GeoJSON itself.
        if address.hasPrefix("{") { return SourceAccess(address) }
        guard let disk = nodes[address] else {
            return try fence.access(to: SourceAddress.virtualPath(address))
        }
        return try fence.admit(SourceAccess(try place(of: address).path, by: .peer(disk)))
    }

    /// The libraries that read HDF want a file on their own machine's disk.
    static func unshared(_ raster: String) -> SceneError {
        SceneError(
            "cannot use \(raster.onOneLine) in a cluster: other nodes cannot read its format; "
                + "convert it: gdal_translate '\(raster.onOneLine)' band.tif")
    }
}

extension MosaicPlan {
    /// The owner of each file on a disk, by its address: what other nodes need to know.
    ///
    /// - Parameters:
    ///   - own: the planning node's id.
    ///   - places: where planning found the files.
    /// - Throws: `SceneError` for a file that only its own machine can read.
    public func owners(own: String, _ places: SourceLocations) throws -> [String: String] {
        var owners: [String: String] = [:]
        for address in scenes.flatMap({ $0.allBands.flatMap(\.files).map(\.address) }) + sideFiles
        where PeerAddress.isOnDisk(address) {
            guard SubdatasetName(address)?.isCube != false else { throw SceneOwners.unshared(address) }
            owners[address] = places.disks[address]?.node ?? own
        }
        return owners
    }
}
