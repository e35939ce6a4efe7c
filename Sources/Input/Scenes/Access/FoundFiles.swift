import Basics
public import Files
public import Formats
import Products
public import Requests

/// Gives access to the files of catalogue search results, and signs their URLs on demand.
public struct FoundFiles: Sendable {
    private let files: Set<String>
    /// The files in requester-pays buckets.
    private let requesterPays: Set<String>
    private let accesses: CachingSourceOpener

    /// - Parameters:
    ///   - request: a request with its search results.
    ///   - signer: signs the URLs. If nil, they are used unchanged.
    /// - Throws: `SceneError` for an invalid address.
    public init(of request: MosaicRequest, signedBy signer: (any FileSigner)?) throws {
        Self.associateServers(of: request)
        var files: [String: FoundFile] = [:]
        if let signer, let query = request.search, !query.services.allSatisfy(signer.isOpen) {
            for scene in request.found ?? [] {
                let stac = scene.service ?? query.stac
                guard !signer.isOpen(stac) else { continue }
                for band in scene.bands.values {
                    let address = SourceFile(address: try SourceAddress.virtualPath(band.href)).address
                    files[address] = FoundFile(
                        stac: stac, collection: scene.collection, scene: scene.id, asset: band.asset,
                        href: band.href)
                }
            }
            accesses = CachingSourceOpener(SignedFiles(files: files, signer: signer))
        } else {
            accesses = CachingSourceOpener(SourceLocations())
        }
        self.files = Set(files.keys)
        // `isRequesterPays` marks the assets in requester-pays buckets.
        let bands = (request.found ?? []).flatMap { $0.bands.values }.filter { $0.isRequesterPays == true }
        requesterPays = Set(try bands.map { try SourceAddress.virtualPath($0.href) })
    }

    /// Puts the servers of the files under the limit of the catalogue that lists them.
    private static func associateServers(of request: MosaicRequest) {
        guard let query = request.search, !query.searchesNodes else { return }
        var seen: [String: Set<String>] = [:]
        for scene in request.found ?? [] {
            let service = scene.service ?? query.stac
            for band in scene.bands.values {
                guard seen[service, default: []].insert(Location(band.href).host).inserted,
                    let path = try? SourceAddress.virtualPath(band.href),
                    case let server = SourceAccess.server(of: path), !server.isEmpty
                else { continue }
                ClusterLimit.associate(server, with: SceneQuery.archive(of: service))
            }
        }
    }

    private static let requesterPaysRemedy =
        "to read it at your cost, set AWS_REQUEST_PAYER=requester, AWS_ACCESS_KEY_ID and "
        + "AWS_SECRET_ACCESS_KEY, and search again"

    /// Returns current access to a file, or nil if it needs no signature or is not a search result.
    ///
    /// - Parameter former: the access that expired or was rejected, if any.
    /// - Throws: `RasterError` if signing fails.
    public func access(to file: SourceFile, insteadOf former: SourceAccess?) throws -> SourceAccess? {
        if let part = SubdatasetName(file.address) {
            return try access(to: SourceFile(address: part.file), insteadOf: former?.containingFile)?.moved(
                part.moved)
        }
        if files.contains(file.address) { return try accesses.access(to: file, insteadOf: former) }
        guard requesterPays.contains(file.address) else { return nil }
        var access = SourceAccess(file.address)
        access.remedy = Self.requesterPaysRemedy
        return access
    }
}

/// Signs a file on every call, without caching.
private struct SignedFiles: SourceOpener {
    let files: [String: FoundFile]
    let signer: any FileSigner

    func access(to file: SourceFile, insteadOf former: SourceAccess?) throws -> SourceAccess {
        guard let found = files[file.address] else { return SourceAccess(file.address) }
        do {
            let signed = try signer.sign(found, isRefused: former.map { !$0.isExpiring } ?? false)
            let path = try SourceAddress.virtualPath(signed.url)
            var access = SourceAccess(
                file.address, by: path == file.address ? .direct : .signed(path), end: signed.ends)
            access.fields = signed.fields ?? [:]
            access.fieldHosts = signed.fieldHosts ?? []
            access.remedy = signed.remedy
            return access
        } catch let error as CredentialsMissing {
            throw RasterError("cannot read \(file.address.onOneLine): \(error)", .refused(status: 401))
        }
    }
}

/// Gives access to a plan's files at the locations where planning found them.
public struct PlanSources: SourceOpener {
    /// The locations of files on disks, and of files that the request names by a signed URL.
    public var locations = SourceLocations()
    /// The files of search results, or nil without a search.
    public var found: FoundFiles?

    /// Uses `found` for the files of search results, and `locations` for all others.
    public init(locations: SourceLocations = SourceLocations(), found: FoundFiles? = nil) {
        self.locations = locations
        self.found = found
    }

    /// Returns current access to a file.
    public func access(to file: SourceFile, insteadOf former: SourceAccess?) throws -> SourceAccess {
        try found?.access(to: file, insteadOf: former) ?? locations.access(to: file, insteadOf: former)
    }
}

extension FoundScene {
    /// The addresses that the files of its bands have in a plan.
    public var files: [String] {
        bands.values.compactMap { try? SourceAddress.virtualPath($0.href) }.map {
            SourceFile(address: $0).address
        }
    }

    /// Returns whether any band of the scene is in one of these files, given by their addresses in the plan.
    public func has(oneOf files: Set<String>) -> Bool { self.files.contains(where: files.contains) }
}
