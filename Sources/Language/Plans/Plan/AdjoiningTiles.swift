public import Basics
public import Requests

/// Finds the scenes that are tiles of one image, so that a coarse pixel on a seam is the mean of the samples
/// on both sides (Grid.md, Resampling).
public enum AdjoiningTiles {
    /// How many job pixels beyond its edge a tile reads of its neighbours, which suffices for cubic
    /// resampling.
    public static let margin = 3
    /// Samples are averaged if a job pixel is at least this many times as wide as a source pixel.
    public static let minRatio = 1.95

    private struct TileGroup: Hashable {
        let band: String
        let crs: CRS
        /// The time, pixel width, scale and offset, which the tiles of one image share.
        let sharedProperties: [Double?]
    }

    /// Records the whole image's grid in each tile's `Band.tiling`, and widens the extents of such scenes, so
    /// that a task has all the tiles that it reads.
    ///
    /// - Parameter added: the bands whose scenes the job adds up. Each tile then gives only its own counts,
    ///   unless it belongs to a satellite pass, which counts once.
    public static func join(
        _ scenes: inout [Scene], _ placements: inout [Placement], on job: Grid, by kernel: Resampling,
        added: Set<String> = []
    ) {
        func readsNeighbours(_ band: Band, _ placement: Placement) -> Bool {
            band.isResampledByArea
                ? job.offset(in: band.grid) == nil
                : band.resampling(kernel) != .nearest && placement.ratio(of: job, to: band.grid) >= minRatio
        }
        let coarse = scenes.indices.filter { number in
            scenes[number].bands.values.contains { readsNeighbours($0, placements[number]) }
        }
        guard coarse.count > 1 else { return }
        let passes = Overpasses(scenes).numbers
        var groups: [TileGroup: [(scene: Int, grid: Grid)]] = [:]
        for number in coarse {
            for (name, band) in scenes[number].bands
            where readsNeighbours(band, placements[number]) {
                if band.method == .sum, added.contains(name), Overpass(scenes[number]) == nil { continue }
                let properties = [
                    scenes[passes[number]].acquired, Double(Float(band.grid.pixelWidth)),
                    band.radiometry.scale, band.radiometry.offset,
                ]
                groups[TileGroup(band: name, crs: band.grid.crs, sharedProperties: properties), default: []]
                    .append(
                        (number, band.grid))
            }
        }
        var joined: Set<Int> = []
        for (key, members) in groups {
            let first = members[0].grid
            let tiles = members.compactMap { scene, grid in
                first.window(of: grid).map { (scene: scene, window: $0) }
            }
            let windows = Set(tiles.map(\.window))
            // A sum or a mode also needs the tiles beyond a strait, and those that fill a tile's gaps.
            let isByArea = scenes[members[0].scene].bands[key.band]?.isResampledByArea == true
            let touching = tiles.filter { tile in
                isByArea
                    ? tiles.count > 1
                    : windows.contains {
                        $0 != tile.window && !$0.intersection(tile.window.padded(by: 1)).isEmpty
                    }
            }
            guard !touching.isEmpty else { continue }
            let whole = first.part(.around(touching.map(\.window)))
            for tile in touching { scenes[tile.scene].bands[key.band]?.tiling = whole }
            joined.formUnion(touching.map(\.scene))
        }
        for number in joined {
            placements[number].extent = job.bounds(
                of: job.windowCovering(placements[number].extent).padded(by: margin))
        }
    }
}

extension MosaicPlan {
    /// Returns the other scenes that continue a band of a scene beyond its edges, or for a sum or a mode
    /// also in its gaps.
    public func tiles(adjoining number: Int, band name: String) -> [Scene] {
        guard let band = scenes[number].bands[name], band.tiling != nil else { return [] }
        let scene = scenes[number]
        let tolerance = Overpass(scene)?.maxDuration ?? 0
        // Undated scenes on one grid may be a series, unless the job makes a plain mosaic of them.
        let takesSameGrid =
            band.isResampledByArea
            && (scene.acquired != nil || rules.select.pick == .first && !hasTimeFormulas)
        return scenes.indices.filter { other in
            guard other != number, extents[other].intersects(extents[number]),
                abs((scenes[other].acquired ?? 0) - (scene.acquired ?? 0)) <= tolerance,
                let next = scenes[other].bands[name]
            else { return false }
            return next.tiling == band.tiling && (takesSameGrid || next.grid != band.grid)
                && next.radiometry.scale == band.radiometry.scale
                && next.radiometry.offset == band.radiometry.offset
        }.map { scenes[$0] }
    }
}

extension Placement {
    /// Returns the size of a job pixel in pixels of one of the scene's bands.
    func ratio(of job: Grid, to band: Grid) -> Double {
        min(job.pixelWidth / pixelWidth, job.pixelHeight / pixelHeight) * finest.pixelWidth / band.pixelWidth
    }
}

extension Grid {
    /// Returns the window that another grid covers in this one, or nil if their pixels are not aligned.
    public func window(of other: Grid) -> PixelWindow? {
        other.offset(in: self).map { other.window.offset(x: $0.x, y: $0.y) }
    }

    /// Returns a window as a grid of its own.
    public func part(_ window: PixelWindow) -> Grid {
        let corner = bounds(of: window)
        return Grid(
            crs: crs, originX: corner.left, originY: corner.top, pixelWidth: pixelWidth,
            pixelHeight: pixelHeight, columns: window.width, rows: window.height)
    }
}
