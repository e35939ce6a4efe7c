import CGDAL
import Mosaic
import Synchronization
import Threads

/// All that is needed to read a deflate GeoTIFF raw, without GDAL opening it again (Reading.md, Raw blocks).
///
/// A long series has more files than can stay open, and opening one costs as much as decoding a small block;
/// at a server it costs a request. So the process remembers what it learnt when it first opened the file.
struct TiffLayout: Sendable {
    let columns: Int
    let rows: Int
    let bandCount: Int
    let format: RawBlocks.Format
    let index: TiffBlockIndex
    /// The first bytes of a server's file where blocks lie among them, as those of small bands do.
    let beginning: [UInt8]

    /// Blocks of a file whose layout is kept, at most: a granule has 1,849 of 256 × 256 pixels.
    private static let maxBlocks = 4096
    /// Bytes of all layouts, at most: some thousand dates.
    private static let maxBytes = MemoryBudget.shared.part(oneIn: 64, upTo: 24 << 20)
    private static let cache = Mutex<(layouts: [SourceFile: TiffLayout], bytes: Int)>(([:], 0))

    /// nil for a file of another kind, with a mask, or with blocks that are left out or lost.
    private init?(_ dataset: Dataset, _ known: TiffEntries?) {
        guard dataset.bandCount > 0, !PeerAddress.isArchived(dataset.path),
            let band = try? dataset.band(1),
            let format = RawBlocks.Format(dataset, band: band)
        else { return nil }
        (columns, rows) = dataset.size
        (bandCount, self.format) = (dataset.bandCount, format)
        let blocks = ((columns - 1) / format.width + 1) * ((rows - 1) / format.height + 1) * bandCount
        guard blocks <= Self.maxBlocks, dataset.alpha == nil,
            case .success(nil) = Result(catching: { try dataset.mask(of: 1) }),
            let directory = known ?? TiffEntries(opening: dataset.path), directory.isLittleEndian,
            let index = TiffBlockIndex(directory), index.has(blocks, of: format.width, by: format.height)
        else { return nil }
        self.index = index
        let isSmall = ServerRange.isAtServer(dataset.path) && index.firstEnd <= ServerProbe.length
        beginning = isSmall ? directory.file.piece(at: 0, bytes: ServerProbe.length) : []
    }

    /// Reads the directory of a file that `hasRawBlocks`.
    init?(_ directory: TiffEntries) {
        guard let columns = directory.side(.imageWidth), let rows = directory.side(.imageLength),
            let index = TiffBlockIndex(directory), let format = RawBlocks.Format(directory, index)
        else { return nil }
        (self.columns, self.rows, self.index, self.format) = (columns, rows, index, format)
        (bandCount, beginning) = (directory.side(.samplesPerPixel) ?? 1, [])
        let blocks = ((columns - 1) / format.width + 1) * ((rows - 1) / format.height + 1)
        guard blocks <= Self.maxBlocks, index.has(blocks * bandCount, of: format.width, by: format.height)
        else { return nil }
    }

    private var bytes: Int { 512 + 16 * index.count + beginning.count }

    /// The layout of a file in its planned state, if this process has seen it.
    static func known(_ file: SourceFile) -> TiffLayout? { cache.withLock { $0.layouts[key(file)] } }

    /// Returns the known layout, or reads it where the plan says that GDAL is not needed. For a file of
    /// another node, that takes one request instead of dozens. After nil, GDAL opens the file and reports any
    /// error.
    static func of(_ file: SourceFile, from sources: any SourceOpener) throws -> TiffLayout? {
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
        (key.hasRawBlocks, key.blockMemory) = (nil, nil)
        return key
    }

    /// Takes down the layout of an open file. Without a version nothing would tell that it has changed.
    ///
    /// - Returns: whether the file has one.
    @discardableResult
    static func remember(_ dataset: Dataset, as file: SourceFile, _ directory: TiffEntries? = nil) -> Bool {
        guard file.version != nil else { return false }
        let layout = dataset.access.use { GDALRuntime.capturing { TiffLayout(dataset, directory) }.value }
        store(layout, of: file)
        return layout != nil
    }

    private static func store(_ layout: TiffLayout?, of file: SourceFile) {
        let file = key(file)
        cache.withLock { cache in
            if cache.bytes > maxBytes { cache = ([:], 0) }
            cache.bytes += (layout?.bytes ?? 0) - (cache.layouts[file]?.bytes ?? 0)
            cache.layouts[file] = layout
        }
    }
}
