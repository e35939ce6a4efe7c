import Files
import Formats
import Products
import Requests
import Synchronization
import Threads

/// Keeps the descriptions (parsed headers) of rasters by address and version, so that later jobs need not
/// open them.
public final class DescriptionCache: Sendable {
    /// A description of one band takes about this much memory.
    private static let bandBytes = 1500
    private let infos: SharedCache<String, (version: String, info: RasterInfo)>
    private let hitCount = Atomic(0)

    /// Is set if servers are asked only once whether a file has changed after this time, and not for each
    /// plan.
    public let snapshotTime: ContinuousClock.Instant?
    private let checkedScenes: SharedCache<OffsetCheck, Scene>

    /// All that decides the result of a `RadiometryGuard`.
    private struct OffsetCheck: Hashable {
        let scene: Scene
        let bands: [String: RadiometryGuard.ReferenceBand]
        let excluded: NodataSet?
        let startsWithSpotCheck: Bool
    }

    public init(bytes: Int, snapshotTime: ContinuousClock.Instant? = nil) {
        self.snapshotTime = snapshotTime
        infos = SharedCache(limit: bytes / Self.bandBytes, yieldsMemory: true)
        checkedScenes = SharedCache(limit: bytes / Self.bandBytes / 8, yieldsMemory: true)
    }

    /// Counts the descriptions that were taken from the cache.
    public var hits: Int { hitCount.load(ordering: .relaxed) }

    /// Returns the cached description, or the result of `describe`.
    ///
    /// - Parameter lacksSideCars: the file is on this machine, and has no side-car files that could change.
    func info(of access: SourceAccess, lacksSideCars: Bool, describe: () throws -> RasterInfo) rethrows
        -> RasterInfo
    {
        let address = access.address
        guard
            let version = lacksSideCars
                ? "\(DiskStamp(of: [address], within: SceneFence()).value)" : Self.version(atServer: access)
        else { return try describe() }
        if let known = infos[address], known.version == version {
            hitCount.add(1, ordering: .relaxed)
            return known.info
        }
        let info = try describe()
        // Other formats may refer to further files.
        guard ["GTiff", "JP2OpenJPEG"].contains(info.driver), ReadWatch.current?.faults.isEmpty == true else {
            return info
        }
        infos.insert((version, info), for: address, cost: info.bands.count)
        return info
    }

    /// Returns the cached description of a file without asking whether the file has changed.
    func anyVersion(of address: String) -> RasterInfo? { infos[address]?.info }

    /// Checks a scene's offset against its pixels. A snapshot does that only once.
    func corrected(_ scene: Scene, by check: RadiometryGuard) -> Scene {
        guard snapshotTime != nil else { return check.corrected(scene) }
        let key = OffsetCheck(
            scene: scene, bands: check.referenceBands, excluded: check.excluded,
            startsWithSpotCheck: check.startsWithSpotCheck)
        if let known = checkedScenes[key] { return known }
        let corrected = check.corrected(scene)
        if ReadWatch.current?.faults.isEmpty == true { checkedScenes[key] = corrected }
        return corrected
    }

    /// Returns the version of a remote file. It includes the first bytes, because servers date files only to
    /// the second. A failure is not recorded here, since opening the file retries it and reports it.
    private static func version(atServer access: SourceAccess) -> String? {
        ReadWatch().watching {
            guard let version = Downloads.version(of: access),
                let start = try? VirtualFile.start(access, bytes: 4096)
            else { return nil }
            return "\(version) \(start.hashValue)"
        }
    }
}
