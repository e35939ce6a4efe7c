public import Mosaic
public import Raster

/// The ways to the files of found scenes, by addresses that are signed when they are needed.
public struct FoundFiles: Sendable {
    private let files: Set<String>
    /// Those that are in a bucket whose reader pays, and need nothing else.
    private let sold: Set<String>
    private let accesses: RememberedAccesses

    /// - Parameters:
    ///   - request: whose search is done.
    ///   - signer: nil: the files are read at the addresses in the request.
    /// - Throws: `SceneError` for an address that is none.
    public init(of request: MosaicRequest, signedBy signer: (any FileSigner)?) throws {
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
            accesses = RememberedAccesses(SignedFiles(files: files, signer: signer))
        } else {
            accesses = RememberedAccesses(SourceLocations())
        }
        self.files = Set(files.keys)
        let bands = (request.found ?? []).flatMap { $0.bands.values }.filter { $0.isSold == true }
        sold = Set(try bands.map { try SourceAddress.virtualPath($0.href) })
    }

    private static let price =
        "to read it at your cost, set AWS_REQUEST_PAYER=requester, AWS_ACCESS_KEY_ID and "
        + "AWS_SECRET_ACCESS_KEY, and search again"

    /// The way to a file now; nil for one that needs no signature, or is of no found scene.
    ///
    /// - Parameter former: as for a `SourceOpener`.
    /// - Throws: `RasterError` when nobody signs it.
    public func access(to file: SourceFile, insteadOf former: SourceAccess?) throws -> SourceAccess? {
        if let part = SubdatasetName(file.address) {
            return try access(to: SourceFile(address: part.file), insteadOf: former?.ofFile)?.moved(
                part.moved)
        }
        if files.contains(file.address) { return try accesses.access(to: file, insteadOf: former) }
        guard sold.contains(file.address) else { return nil }
        var access = SourceAccess(file.address)
        access.remedy = Self.price
        return access
    }
}

/// Has files signed each time that it is asked.
private struct SignedFiles: SourceOpener {
    let files: [String: FoundFile]
    let signer: any FileSigner

    func access(to file: SourceFile, insteadOf former: SourceAccess?) throws -> SourceAccess {
        guard let found = files[file.address] else { return SourceAccess(file.address) }
        do {
            let signed = try signer.sign(found, isRefused: former.map { !$0.isEnding } ?? false)
            let path = try SourceAddress.virtualPath(signed.url)
            var access = SourceAccess(
                file.address, by: path == file.address ? .direct : .signed(path), end: signed.ends)
            (access.fields, access.fieldHosts) = (signed.fields ?? [:], signed.fieldHosts ?? [])
            access.remedy = signed.remedy
            return access
        } catch let error as CredentialsMissing {
            throw RasterError("cannot read \(file.address.onOneLine): \(error)", .refused(status: 401))
        }
    }
}

/// The ways to a plan's files as planning found them.
public struct PlanSources: SourceOpener {
    /// Of files on disks, and of those that the request names with a signature.
    public var places = SourceLocations()
    /// nil: no scene was found by a search.
    public var found: FoundFiles?

    /// Files of found scenes as `found` says, all others as `places` has them.
    public init(places: SourceLocations = SourceLocations(), found: FoundFiles? = nil) {
        (self.places, self.found) = (places, found)
    }

    /// The way to a file now.
    public func access(to file: SourceFile, insteadOf former: SourceAccess?) throws -> SourceAccess {
        try found?.access(to: file, insteadOf: former) ?? places.access(to: file, insteadOf: former)
    }
}

extension FoundScene {
    /// Whether one of these files, by their addresses in plans, is a band of the scene.
    public func has(oneOf files: Set<String>) -> Bool {
        bands.values.contains { band in
            guard let path = try? SourceAddress.virtualPath(band.href) else { return false }
            return files.contains(SourceFile(address: path).address)
        }
    }
}
