import Basics
import CGDAL
import Files
package import Requests
import Threads

/// The block format and offsets of a deflate GeoTIFF, with which it can be read without GDAL opening it again
/// (Reading.md, GeoTIFF).
///
/// A long series has more files than can stay open, and opening one costs as much as decoding a small block;
/// at a server it costs a request. So the process remembers what it learnt when it first opened the file.
package struct TiffLayout: Sendable {
    let columns: Int
    let rows: Int
    let bandCount: Int
    let format: RawBlocks.Format
    let index: TiffBlockIndex
    /// The first bytes of a remote file, if they contain whole blocks, as with small bands.
    let beginning: [UInt8]

    /// Files with more blocks are not cached. A Sentinel-2 granule has 1,849 blocks of 256 × 256 pixels.
    private static let maxBlocks = 4096
    /// The size limit of the cache, which is enough for several thousand dates.
    private static let maxBytes = MemoryBudget.shared.part(oneIn: 64, upTo: 24 << 20)
    private static let cache = SharedCache<SourceFile, TiffLayout>(limit: maxBytes)

    /// Returns nil for an unsupported format, and for a file with a mask or with sparse or damaged blocks.
    private init?(_ dataset: Dataset, _ known: TiffEntries?) {
        guard dataset.bandCount > 0, !Location(dataset.path).isArchived,
            let band = try? dataset.band(1),
            let format = RawBlocks.Format(dataset, band: band)
        else { return nil }
        (columns, rows) = dataset.size
        bandCount = dataset.bandCount
        self.format = format
        let blocks = ((columns - 1) / format.width + 1) * ((rows - 1) / format.height + 1) * bandCount
        guard blocks <= Self.maxBlocks, dataset.alpha == nil,
            case .success(nil) = Result(catching: { try dataset.mask(of: 1) }),
            let directory = known ?? TiffEntries(opening: dataset.path), directory.isLittleEndian,
            let index = TiffBlockIndex(directory), index.has(blocks, of: format.width, by: format.height)
        else { return nil }
        self.index = index
        let isSmall = Location(dataset.path).isAtServer && index.firstEnd <= ServerProbe.length
        // The copy frees the rest of the read buffer, which the cache's limit would not count.
        beginning =
            isSmall
            ? directory.file.piece(at: 0, bytes: ServerProbe.length).withUnsafeBytes { Array($0) } : []
    }

    /// Reads the directory of a file that `hasRawBlocks`.
    init?(_ directory: TiffEntries) {
        guard let columns = directory.positiveInt(.imageWidth),
            let rows = directory.positiveInt(.imageLength),
            let index = TiffBlockIndex(directory), let format = RawBlocks.Format(directory, index)
        else { return nil }
        self.columns = columns
        self.rows = rows
        self.index = index
        self.format = format
        bandCount = directory.positiveInt(.samplesPerPixel) ?? 1
        beginning = []
        let blocks = ((columns - 1) / format.width + 1) * ((rows - 1) / format.height + 1)
        guard blocks <= Self.maxBlocks, index.has(blocks * bandCount, of: format.width, by: format.height)
        else { return nil }
    }

    private var bytes: Int { 512 + 16 * index.count + beginning.count }

    /// The layout of a file in its planned state, if this process has seen it.
    package static func known(_ file: SourceFile) -> TiffLayout? { cache[key(file)] }

    /// Returns the known layout, or reads it where the plan says that GDAL is not needed. For a file of
    /// another node, that takes one request instead of dozens. After nil, GDAL opens the file and reports any
    /// error.
    package static func of(_ file: SourceFile, from sources: any SourceOpener) throws -> TiffLayout? {
        if let layout = known(file) { return layout }
        guard file.hasRawBlocks == true else { return nil }
        let access = try sources.access(to: file)
        let layout = access.use {
            GDALRuntime.capturing {
                file.hasChanged(at: access)
                    ? nil : TiffEntries(opening: access.path).flatMap { TiffLayout($0) }
            }.value
        }
        store(layout, of: file)
        return layout
    }

    private static func key(_ file: SourceFile) -> SourceFile {
        var key = file
        key.hasRawBlocks = nil
        key.blockMemory = nil
        key.blocks = nil
        return key
    }

    /// Caches the layout of an open file, unless it has no version by which a change could be detected.
    ///
    /// - Returns: whether a layout was cached.
    @discardableResult
    static func remember(_ dataset: Dataset, as file: SourceFile, _ directory: TiffEntries? = nil) -> Bool {
        guard file.version != nil else { return false }
        let layout = dataset.access.use { GDALRuntime.capturing { TiffLayout(dataset, directory) }.value }
        store(layout, of: file)
        return layout != nil
    }

    private static func store(_ layout: TiffLayout?, of file: SourceFile) {
        guard let layout else {
            cache[key(file)] = nil
            return
        }
        cache.insert(layout, for: key(file), cost: layout.bytes)
    }
}
