import Basics
import Blobs
import Cluster
import Engine
import Foundation
import MapTiles
import NodeDisk
import NodeState
import NodeWork
import Plans
import Platform
import Requests
import Threads
import Wire
import Writers

/// Renders map tiles and reads pixel values of the mosaics on this node. It reads finished mosaics from their
/// COGs, and running jobs that this node coordinates from their task results (blobs).
final class MosaicImages: Sendable {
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
    private let rasters: OutputRasters
    let scenes: SceneLocator
    private let remote: RemotePixels
    let header: @Sendable (JobID) -> JobHeader?
    let pool: PixelPool
    /// Caches the tiles of finished mosaics, including empty ones.
    let cache = SharedCache<TileKey, [UInt8]>(limit: 64 << 20, yieldsMemory: true)

    /// - Parameter header: looks a job up; may block.
    init(
        contents: JobContents, resources: NodeResources, remote: RemotePixels,
        header: @escaping @Sendable (JobID) -> JobHeader?
    ) {
        self.contents = contents
        store = resources.store
        outputs = resources.outputs
        scenes = resources.scenes
        rasters = OutputRasters(resources: resources, header: header)
        rasters.register()
        self.header = header
        self.remote = remote
        pool = PixelPool(threads: min(4, MachineSize.cores))
    }

    func shutDown() {
        pool.shutDown()
        rasters.unregister()
    }

    /// A tile as PNG, or nil if the pixels are not on this node.
    ///
    /// - Parameter colours: the colour map and range, or nil for the job's defaults.
    /// - Throws: an error when the local pixels cannot be read.
    func tile(_ tile: MapTileName, index: Int, _ colours: MapColours?, of job: JobID) throws -> [UInt8]? {
        let outputs = header(job)?.state.outcome.outputs
        let name = outputs.map { TileKey(outputs: $0, index: index, tile: tile, colours: colours) }
        if let name, let found = cache[name] { return found }
        let bytes = try reading(index, of: job) { painter, pixels, layer in
            let shown = colours.map { layer.shown(in: $0) } ?? layer
            return try pixels.flatMap {
                try painter.tile(
                    zoom: tile.zoom, column: tile.column, row: tile.row, of: $0, layer: shown)
            } ?? painter.emptyTile()
        }
        if let name, let bytes { cache.insert(bytes, for: name, cost: bytes.count) }
        return bytes
    }

    /// Returns the histogram of an output in a bounding box, or nil if the pixels are not on this node.
    ///
    /// - Throws: an error when the local pixels cannot be read.
    func histogram(in box: MapBox, index: Int, of job: JobID) throws -> ValueHistogram? {
        let area = Area(west: box.west, south: box.south, east: box.east, north: box.north)
        return try reading(index, of: job) { painter, pixels, layer in
            // A true-colour image has no scalar values, so its histogram is empty.
            guard let pixels, !layer.isTrueColour else { return ValueHistogram([]) }
            return ValueHistogram(try painter.sample(of: pixels, in: area))
        }
    }

    /// Returns the planes of a finished sheet's raster after it is halved `level` times, or nil if the sheet
    /// is not on this node. It does without the sheet's plan, which is slow to read.
    func pixels(of job: JobID, output: String, in window: PixelWindow, level: Int) throws -> [Float]? {
        guard let digest = header(job)?.state.outcome.outputs,
            let manifest = outputs.uncheckedManifest(digest.hash)
        else { return nil }
        // A period without a valid pixel has no file.
        guard let file = manifest.files.first(where: { $0.name == "\(output).tif" }) else {
            return [Float](repeating: .nan, count: window.count)
        }
        return try OverviewPlanes.read(rasters.path(of: file, in: job), in: window, level: level)
    }

    /// Calls `work` with an output's pixels, or nil if all are nodata. Returns nil if they are not local.
    private func reading<T: Sendable>(
        _ index: Int, of job: JobID,
        _ work: @escaping @Sendable (MapTilePainter, (any MosaicPixels)?, OutputLayer) throws -> T
    ) throws -> T? {
        guard let header = header(job), let loaded = try known(header) else { return nil }
        let plan = loaded.renderPlan.plan
        let layers = plan.outputs
        guard let pixels = pixels(of: header, loaded.renderPlan)[index] else { return nil }
        return try pool.run { [self] context in
            let source: (any MosaicPixels)? =
                switch pixels {
                case .cog(let path): try context.cog(path, plan.grid)
                case .blobs: blobs(of: index, loaded, job)
                case .empty: nil
                }
            return try work(context.painter, source, layers[index])
        }
    }

    // MARK: Where pixels are

    /// Returns a job's plan if this node has it, without asking other nodes.
    func known(_ header: JobHeader) throws -> JobContents.LoadedPlan? {
        guard let digest = header.termState.plan else { return nil }
        if let loaded = contents.plan(inMemory: digest) { return loaded }
        guard try contents.bytes(digest) != nil else { return nil }
        return try contents.plan(digest, of: header.id)
    }

    /// Returns the pixels that this node has of a job or a partition, by the number of their output.
    func pixels(of header: JobHeader, _ job: RenderPlan) -> [Int: Pixels] {
        let layers = job.plan.outputs
        guard let digest = header.state.outcome.outputs else {
            return header.term.node == scenes.localID
                ? layers.indices.reduce(into: [:]) { $0[$1] = .blobs } : [:]
        }
        // The damaged parts of a replica that is being repaired are read from the others.
        guard let manifest = outputs.uncheckedManifest(digest.hash), manifest.partitions == nil else {
            return [:]
        }
        let files = Dictionary(manifest.files.map { ($0.name, $0) }) { first, _ in first }
        let partition = header.origin.flatMap {
            $0.kind == .partition ? OutputPartition.all(of: job).dropFirst($0.number - 1).first : nil
        }
        return layers.indices.reduce(into: [:]) { pixels, number in
            if let file = files["\(layers[number].name).tif"] {
                pixels[number] = .cog(path: rasters.path(of: file, in: header.id))
            } else if job.plan.isSeries || layers[number].result?.period != nil,
                partition?.hasRaster(ofOutput: number, in: job.plan) != false
            {
                pixels[number] = .empty
            }
        }
    }

    /// Returns a reader for the pixels of output `number` from the stored task results.
    func blobs(of number: Int, _ loaded: JobContents.LoadedPlan, _ job: JobID) -> BlobPixels {
        let origin = loaded.renderPlan.plan.origin(ofOutput: number)
        let (mosaic, tasks) = loaded.renderPlan.plan.mosaic(origin.mosaic)
        let locate = loaded.plan.partitions.isEmpty ? nil : remote.locator(for: job)
        return BlobPixels(plan: mosaic, index: origin.layer) { [store] in
            Self.localBlob(tasks[$0], loaded, store)
                ?? locate?(TaskID(tasks[$0]), loaded.renderPlan.keys[tasks[$0]])
        }
    }

    private static func localBlob(
        _ task: Int, _ loaded: JobContents.LoadedPlan, _ store: BlobStore
    ) -> BlobPixels.BlobAccess? {
        store.find(loaded.renderPlan.keys[task], verify: false).flatMap {
            BlobPixels.BlobAccess(path: $0.path, offset: BlobStore.Entry.headBytes, length: $0.length)
        }
    }
}

/// Identifies a map tile of a finished job.
struct TileKey: Hashable, Sendable {
    let outputs: Digest
    let index: Int
    let tile: MapTileName
    /// The requested colours, or nil for the job's defaults.
    let colours: MapColours?
}

extension OutputLayer {
    /// Returns the output with the colours that a user chose. An unknown colour map is ignored.
    func shown(in colours: MapColours) -> OutputLayer {
        shown(
            in: Colormap(rawValue: colours.colormap) ?? colormap,
            over: ValueRange(low: colours.low, high: colours.high))
    }
}
