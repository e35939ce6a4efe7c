import Blobs
import Cluster
import Engine
import Foundation
import Mosaic
import Raster
import Synchronization
import Threads
import Wire

/// Map tiles and pixel values of the mosaics on this node: of finished ones from their COG, of those that
/// this node coordinates from the blobs of their tasks.
final class MosaicPictures: Sendable {
    /// Where the pixels of a job are on this node.
    enum Pixels {
        case cog(path: String)
        case blobs
        /// No pixel of the period has a value, so there is no file.
        case empty
    }

    let contents: JobContents
    let store: BlobStore
    private let outputs: OutputStore
    let scenes: SceneLocator
    private let remote: RemotePixels
    let header: @Sendable (JobID) -> JobHeader?
    let pool: PixelPool
    /// Tiles of finished mosaics, and the tile without values.
    let cache = TileCache(limit: 64 << 20)

    /// - Parameter header: looks a job up; may block.
    init(
        contents: JobContents, store: BlobStore, outputs: OutputStore, scenes: SceneLocator,
        remote: RemotePixels,
        header: @escaping @Sendable (JobID) -> JobHeader?
    ) {
        (self.contents, self.store, self.outputs, self.scenes) = (contents, store, outputs, scenes)
        (self.header, self.remote) = (header, remote)
        pool = PixelPool(threads: min(4, MachineSize.cores))
    }

    func shutDown() { pool.shutDown() }

    /// A tile as PNG; nil when the pixels are not on this node.
    ///
    /// - Parameter colours: nil: those of the job.
    /// - Throws: a sentence when they are and cannot be read.
    func tile(_ tile: MapTileName, index: Int, _ colours: MapColours?, of job: JobID) throws -> [UInt8]? {
        let outputs = header(job)?.state.manifest.outputs
        let name = outputs.map { TileCache.Name(outputs: $0, index: index, tile: tile, colours: colours) }
        if let name, let found = cache[name] { return found }
        let bytes = try reading(index, of: job) { painter, pixels, own in
            let shown = colours.map { own.shown(in: $0) } ?? own
            return try pixels.flatMap {
                try painter.tile(
                    zoom: tile.zoom, column: tile.column, row: tile.row, of: $0, index: shown)
            } ?? painter.emptyTile()
        }
        if let name, let bytes { cache[name] = bytes }
        return bytes
    }

    /// How often the values of an index occur in a box; nil when the pixels are not on this node.
    ///
    /// - Throws: a sentence when they are and cannot be read.
    func histogram(in box: MapBox, index: Int, of job: JobID) throws -> ValueHistogram? {
        let area = Area(west: box.west, south: box.south, east: box.east, north: box.north)
        return try reading(index, of: job) { painter, pixels, index in
            // The colours of a picture have no order.
            guard let pixels, !index.isTrueColour else { return ValueHistogram([]) }
            return ValueHistogram(try painter.sample(of: pixels, in: area))
        }
    }

    /// Hands `work` the pixels of an index, nil where none has a value; nil when they are not on this node.
    private func reading<T: Sendable>(
        _ index: Int, of job: JobID,
        _ work: @escaping @Sendable (MapTilePainter, (any MosaicPixels)?, SpectralIndex) throws -> T
    ) throws -> T? {
        guard let header = header(job), let known = try known(header) else { return nil }
        let plan = known.engine.plan
        let shown = plan.outputs
        guard let pixels = pixels(of: header, known.engine)[index]
        else { return nil }
        return try pool.run { [self] desk in
            let source: (any MosaicPixels)? =
                switch pixels {
                case .cog(let path): try desk.cog(path, plan.grid)
                case .blobs: blobs(of: index, known, job)
                case .empty: nil
                }
            return try work(desk.painter, source, shown[index])
        }
    }

    // MARK: Where pixels are

    func known(_ header: JobHeader) throws -> JobContents.Known? {
        guard let digest = header.reign.plan else { return nil }
        if let known = contents.plan(inMemory: digest) { return known }
        guard try contents.bytes(digest) != nil else { return nil }
        return try contents.plan(digest, of: header.id)
    }

    /// Returns the pixels that this node has of a job or a partition, by the number of their output.
    func pixels(of header: JobHeader, _ job: RenderPlan) -> [Int: Pixels] {
        let shown = job.plan.outputs
        guard let digest = header.state.manifest.outputs else {
            return header.term.node == scenes.own ? shown.indices.reduce(into: [:]) { $0[$1] = .blobs } : [:]
        }
        guard let manifest = outputs.manifest(digest.hash), manifest.partitions == nil else { return [:] }
        let files = Dictionary(manifest.files.map { ($0.name, $0.digest) }) { first, _ in first }
        let partition = header.sheet.flatMap {
            $0.isPartition ? OutputPartition.all(of: job).dropFirst($0.number - 1).first : nil
        }
        return shown.indices.reduce(into: [:]) { pixels, number in
            if let file = files["\(shown[number].name).tif"].flatMap({ ContentHash(hexadecimal: $0) }) {
                pixels[number] = .cog(path: outputs.path(of: file))
            } else if job.plan.periods != nil, partition?.hasRaster(ofOutput: number, in: job.plan) != false {
                pixels[number] = .empty
            }
        }
    }

    /// The pixels of the output `number` in the blobs of its mosaic's tasks.
    func blobs(of number: Int, _ known: JobContents.Known, _ job: JobID) -> BlobPixels {
        let origin = known.engine.plan.origin(ofOutput: number)
        let (mosaic, tasks) = known.engine.plan.mosaic(origin.mosaic)
        let locate = known.plan.partitions.isEmpty ? nil : remote.locator(for: job)
        return BlobPixels(plan: mosaic, index: origin.index) { [store] in
            Self.place(tasks[$0], known, store) ?? locate?(TaskID(tasks[$0]), known.engine.keys[tasks[$0]])
        }
    }

    private static func place(
        _ task: Int, _ known: JobContents.Known, _ store: BlobStore
    ) -> BlobPixels.Place? {
        store.find(known.engine.keys[task], verify: false).flatMap {
            BlobPixels.Place(path: $0.path, offset: BlobStore.Entry.headBytes, length: $0.length)
        }
    }
}

/// Tiles in memory, the latest used ones up to a limit of bytes.
final class TileCache: Sendable {
    struct Name: Hashable, Sendable {
        let outputs: Digest
        let index: Int
        let tile: MapTileName
        /// Nil: those of the job.
        let colours: MapColours?
    }

    private struct State {
        var tiles: [Name: (bytes: [UInt8], used: UInt64)] = [:]
        var held = 0
        var clock: UInt64 = 0
    }

    private let limit: Int
    private let state = Mutex(State())

    init(limit: Int) {
        self.limit = limit
        MemoryBudget.shared.onShortage(.idle, of: self) { cache, _ in cache.state.withLock { $0 = State() } }
    }

    subscript(name: Name) -> [UInt8]? {
        get {
            state.withLock { state in
                state.clock += 1
                state.tiles[name]?.used = state.clock
                return state.tiles[name]?.bytes
            }
        }
        set {
            state.withLock { state in
                state.clock += 1
                if let old = state.tiles.removeValue(forKey: name) { state.held -= old.bytes.count }
                guard let newValue else { return }
                state.tiles[name] = (newValue, state.clock)
                state.held += newValue.count
                guard state.held > limit else { return }
                // A quarter goes at a time, so that sorting is rare.
                for (name, tile) in state.tiles.sorted(by: { $0.value.used < $1.value.used })
                where state.held > limit * 3 / 4 {
                    state.tiles[name] = nil
                    state.held -= tile.bytes.count
                }
            }
        }
    }
}

extension SpectralIndex {
    /// The same index in the colours that a reader chose; a colour map that this version lacks changes
    /// nothing.
    fileprivate func shown(in colours: MapColours) -> SpectralIndex {
        shown(
            in: Colormap(rawValue: colours.colormap) ?? colormap,
            over: ValueRange(low: colours.low, high: colours.high))
    }
}
