public import Basics
import Blobs
import Synchronization
import Threads

/// The output files of one finished job.
public struct ResultListing: Sendable {
    /// A file, which is read from whichever node stores it.
    public struct File: Sendable {
        let size: Int
        /// The hash in hexadecimal, without the prefix of a multihash.
        let checksum: String
        let read: @Sendable (Range<Int>) throws -> [UInt8]

        public init(size: Int, checksum: String, read: @escaping @Sendable (Range<Int>) throws -> [UInt8]) {
            self.size = size
            self.checksum = String(checksum.suffix(2 * ContentHash.byteCount))
            self.read = read
        }
    }

    let files: [String: File]
    /// The ids of the jobs that have the sheets' files, by `COLUMN-ROW`.
    let sheets: [String: String]
    /// Returns the VRT or the STAC item that joins the sheets.
    let joined: @Sendable (_ name: String) throws -> [UInt8]

    public init(
        files: [String: File], sheets: [String: String],
        joined: @escaping @Sendable (String) throws -> [UInt8]
    ) {
        self.files = files
        self.sheets = sheets
        self.joined = joined
    }
}

/// Presents each finished job to GDAL as the folder that `arbutus fetch` would write. A file's checksum takes
/// the place of its modification time (Results.md).
public final class ResultFiles: PeerFileSource {
    private struct Known {
        let listing: ResultListing
        var time = ContinuousClock.now
        var joined: [String: ResultListing.File] = [:]

        /// The number of files that it refers to.
        var cost: Int { listing.files.count + joined.count * listing.sheets.count }
    }

    /// A job may be deleted or resumed, so it is looked up again after this time.
    private static let lifetime = Duration.seconds(5)

    private let list: @Sendable (ResultAddress) throws -> ResultListing
    private let cache = SharedCache<String, Known>(limit: 100_000)

    /// - Parameter list: throws a `RasterError` that says whether waiting can help.
    public init(list: @escaping @Sendable (ResultAddress) throws -> ResultListing) { self.list = list }

    /// Returns the status of a result or of one of its files.
    public func status(node: String, path: String) throws -> PeerFileStatus? {
        guard let address = Self.address(path) else { return nil }
        guard !address.member.isEmpty else {
            _ = try known(address)
            return PeerFileStatus(size: 0, modified: 0, isFolder: true, version: 0)
        }
        return try file(at: address).map {
            PeerFileStatus(
                size: $0.size, modified: Int(Self.version(of: $0)), isFolder: false,
                version: Self.version(of: $0))
        }
    }

    /// Reads from a file. After a failure, it looks up the nodes that store the file now, and tries once
    /// more.
    public func read(
        node: String, path: String, version: UInt64, offset: Int, into target: UnsafeMutableRawBufferPointer
    ) throws -> Int {
        guard let address = Self.address(path) else { return 0 }
        func attempt(afresh: Bool) throws -> Int {
            guard let file = try file(at: address, afresh: afresh), Self.version(of: file) == version else {
                throw RasterError(
                    "\(address.text) has changed, because its job was resumed; start this job again", .changed
                )
            }
            let range = (offset..<offset + target.count).clamped(to: 0..<file.size)
            let bytes = try range.isEmpty ? [] : file.read(range).prefix(range.count)
            target.copyBytes(from: bytes)
            return bytes.count
        }
        return try (try? attempt(afresh: false)) ?? attempt(afresh: true)
    }

    /// Lists no sidecar files, because the rasters and `mosaic.json` say everything.
    public func list(node: String, path: String) -> [String] { ["mosaic.json"] }

    private static func address(_ path: String) -> ResultAddress? {
        ResultAddress(Location(.job, path.dropFirst()).path)
    }

    private static func version(of file: ResultListing.File) -> UInt64 {
        max(1, UInt64(file.checksum.suffix(15), radix: 16) ?? 0)
    }

    private func file(at address: ResultAddress, afresh: Bool = false) throws -> ResultListing.File? {
        let job = try known(address, afresh: afresh)
        let name = address.member
        guard !job.listing.sheets.isEmpty else { return job.listing.files[name] }
        func file(_ name: some StringProtocol, ofSheet id: String?) throws -> ResultListing.File? {
            guard let id else { return nil }
            var sheet = address
            sheet.job = id
            return try known(sheet, afresh: afresh).listing.files[String(name)]
        }
        if case let parts = name.split(separator: "/"), parts.count == 3, parts[0] == "sheets" {
            return try file(parts[2], ofSheet: job.listing.sheets[String(parts[1])])
        }
        // The job's own rasters are only an overview, and are hidden.
        let raster = String(name.dropLast(3)) + "tif"
        let isVRT = name.hasSuffix(".vrt") && job.listing.files[raster] != nil
        guard isVRT || name == "mosaic.json" else { return nil }
        if let joined = job.joined[name] { return joined }
        let bytes = try job.listing.joined(isVRT ? name : "sheets.json")
        let sources = try (isVRT ? job.listing.sheets : [:]).sorted { $0.key < $1.key }.compactMap {
            try file(raster, ofSheet: $0.value)?.checksum
        }
        let joined = ResultListing.File(
            size: bytes.count, checksum: "\(ContentHash(of: bytes + sources.joined().utf8))"
        ) { Array(bytes[$0]) }
        cache.withLock { cache in
            guard var job = cache[address.folder] else { return }
            job.joined[name] = joined
            cache.insert(job, for: address.folder, cost: job.cost)
        }
        return joined
    }

    private func known(_ address: ResultAddress, afresh: Bool = false) throws -> Known {
        let old = cache[address.folder]
        if let old, !afresh, .now - old.time < Self.lifetime { return old }
        var new = Known(listing: try list(address))
        if let old, old.listing.sheets == new.listing.sheets,
            old.listing.files.mapValues(\.checksum) == new.listing.files.mapValues(\.checksum)
        {
            new.joined = old.joined
        }
        cache.insert(new, for: address.folder, cost: new.cost)
        return new
    }
}
