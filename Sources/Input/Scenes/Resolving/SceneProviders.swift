import Basics
public import Files
public import Formats
public import Plans
import Products
public import Requests
public import Vectors

/// Records which node provides each file that a request names by path. The planning node needs this, because
/// the same path may be a different file, or missing, on another machine.
public struct SceneProviders: Codable, Equatable, Sendable {
    /// The provider's disk for each address in the request. Other addresses are read directly.
    public var nodes: [String: PeerDisk]
    /// The folders that may be read on this machine.
    public var fence = SceneFence()
    /// The limit on the polygons for zonal statistics that are read, because all jobs share a node's memory.
    public var fieldLimit = FieldLimit.none

    public init(_ nodes: [String: PeerDisk] = [:]) { self.nodes = nodes }

    /// The addresses of a request that are paths on a disk (scenes, those found on nodes, clip, fields,
    /// layers, mask), with the file or folder that must be there. Addresses that already say the node
    /// (`/vsipeer/…`) are not among them.
    ///
    /// - Throws: `SceneError` for an invalid address, or for a relative path, which differs between nodes.
    public static func paths(of request: MosaicRequest) throws -> [(address: String, file: String)] {
        let listed = Set((request.found ?? []).compactMap(\.address)).subtracting(request.scenes).sorted()
        // A relative mask path is resolved beside the scenes.
        let maskPath = request.maskPath.flatMap { Location(fileOf: $0).localFile }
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
                guard Location(fileOf: path).isOnDisk, Location(path).peer == nil,
                    Location(path).fileSystem != .job
                else { return nil }
                guard let file = Location(fileOf: path).localFile else {
                    throw SceneError(
                        "cannot read \(address.quoted) in a cluster: each node would look for this "
                            + "relative path in a different folder; give the absolute path")
                }
                return (address, file)
            } + [mask].compactMap { $0 }
    }

    /// Resolves an address of the request to a path, and to the disk of its provider if it has one.
    ///
    /// - Throws: `SceneError` for an invalid address.
    func location(of address: String) throws -> (path: String, disk: PeerDisk?) {
        let path = try SourceAddress.virtualPath(address)
        if let peer = Location(path).peer { return (peer.path, PeerDisk(node: peer.node)) }
        return (path, nodes[address])
    }

    /// Returns the search path for an address, and a reader for its files.
    func lookup(of address: String, _ registry: SceneFiles.FileRegistry) throws -> SceneLookup.Item {
        let (path, disk) = try location(of: address)
        return (SceneSearchPath(path: path, address: address), SceneFiles(on: disk, registry))
    }

    /// Returns access to the request's clip file, or nil without one.
    ///
    /// - Throws: `SceneError` for an invalid address.
    public func clip(of request: MosaicRequest) throws -> SourceAccess? { try request.clip.map(access) }

    /// Returns access to the request's file of fields, or nil without one.
    ///
    /// - Throws: `SceneError` for an invalid address.
    public func fields(of request: MosaicRequest) throws -> SourceAccess? { try request.fields.map(access) }

    private func access(to address: String) throws -> SourceAccess {
        // The address is inline GeoJSON.
        if address.hasPrefix("{") { return SourceAccess(address) }
        guard let disk = nodes[address] else {
            return try fence.access(to: SourceAddress.virtualPath(address))
        }
        return try fence.admit(SourceAccess(try location(of: address).path, by: .peer(disk)))
    }

    /// Returns the error for formats such as HDF, whose libraries can read only local files.
    static func unshared(_ raster: String) -> SceneError {
        SceneError(
            "cannot use \(raster.onOneLine) in a cluster: other nodes cannot read its format; "
                + "convert it: gdal_translate '\(raster.onOneLine)' band.tif")
    }
}

extension MosaicPlan {
    /// Returns the provider of each file on a disk by address, so that other nodes can fetch it.
    ///
    /// - Parameters:
    ///   - planningNode: the planning node's id.
    ///   - locations: where planning found the files.
    /// - Throws: `SceneError` for a file that only its own machine can read.
    public func providers(planningNode: String, _ locations: SourceLocations) throws -> [String: String] {
        var byAddress: [String: String] = [:]
        for address in scenes.flatMap(\.addresses) + sideFiles
        where Location(fileOf: address).isOnDisk && Location(address).fileSystem != .job {
            guard SubdatasetName(address)?.isCube != false else { throw SceneProviders.unshared(address) }
            byAddress[address] = locations.disks[address]?.node ?? planningNode
        }
        return byAddress
    }
}
