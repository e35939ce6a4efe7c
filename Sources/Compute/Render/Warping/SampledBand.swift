import Basics
import CKernels
import Formats
import Plans
import Requests

/// A source band as the input of resampling. If the output pixels are much coarser, the band is first
/// averaged over cells of `factor` × `factor` pixels (Grid.md, Resampling).
///
/// The cells are aligned with the output grid where possible, so that a plain 2 × 2 mean is exact.
struct SampledBand: Sendable {
    let band: Band
    let factor: Int
    /// The pixel grid of the cells; equal to the band's grid when `factor` is 1.
    let grid: Grid
    /// An adjoining tile of the band, with its mask and its window in the band's pixels.
    private typealias Tile = (band: Band, mask: Band?, window: PixelWindow)
    private let neighbours: [Tile]
    /// Where the first cell begins in the band's pixels, 0 or negative.
    private let startX: Int
    private let startY: Int

    /// - Parameters:
    ///   - ratio: the size of a job pixel in band pixels, along the axis where it is smaller.
    ///   - halvings: how many times the file can halve the resolution itself, by overviews or wavelet levels.
    init(
        _ original: Band, ratio: Double, job: Grid, resampling: Resampling,
        halvings: (times: Int, by: CoarserLevels)? = nil, adjoining: [(band: Band, mask: Band?)] = []
    ) {
        let cell =
            resampling == .nearest || resampling.isByArea ? 1 : max(1, Int((ratio + 0.05).rounded(.down)))
        let halvingCount = min(halvings?.times ?? 0, cell.trailingZeroBitCount)
        let band =
            halvings.map { halvingCount > 0 ? original.halved(halvingCount, by: $0.by) : original }
            ?? original
        let factor = cell >> halvingCount
        self.band = band
        self.factor = factor
        let source = band.grid
        // Adjoining tiles get the same cells as if they were one file.
        let tiling = factor > 1 && halvingCount == 0 ? band.tiling ?? source : source
        let image = source.window(of: tiling) ?? source.window
        let extent = source.window.padded(by: AdjoiningTiles.margin * factor).intersection(image)
        neighbours =
            tiling == source && !resampling.isByArea
            ? []
            : adjoining.compactMap { next, mask in source.window(of: next.grid).map { (next, mask, $0) } }
        let phaseX = Self.phase(
            (job.originX - tiling.originX) / source.pixelWidth, factor, job.crs == source.crs)
        let phaseY = Self.phase(
            (tiling.originY - job.originY) / source.pixelHeight, factor, job.crs == source.crs)
        startX = extent.x - (extent.x - image.x - phaseX + factor) % factor
        startY = extent.y - (extent.y - image.y - phaseY + factor) % factor
        grid = Grid(
            crs: source.crs, originX: source.originX + Double(startX) * source.pixelWidth,
            originY: source.originY - Double(startY) * source.pixelHeight,
            pixelWidth: source.pixelWidth * Double(factor),
            pixelHeight: source.pixelHeight * Double(factor),
            columns: (extent.endX - startX + factor - 1) / factor,
            rows: (extent.endY - startY + factor - 1) / factor)
    }

    /// Returns by how many samples the cells must be shifted to align with the job's grid, or 0 if none can.
    private static func phase(_ offset: Double, _ factor: Int, _ sameCRS: Bool) -> Int {
        let nearest = offset.rounded()
        guard factor > 1, sameCRS, abs(offset) < 1e12, abs(offset - nearest) < 1e-3 else { return 0 }
        let rest = Int(nearest) % factor
        return rest < 0 ? rest + factor : rest
    }

    /// Returns the window of band pixels that some averaging cells cover. It may extend beyond the band.
    func samples(of cells: PixelWindow) -> PixelWindow {
        PixelWindow(
            x: cells.x * factor + startX, y: cells.y * factor + startY, width: cells.width * factor,
            height: cells.height * factor)
    }

    /// The window of band pixels around the band and its adjoining tiles.
    var tilesWindow: PixelWindow { .around([band.grid.window] + neighbours.map(\.window)) }

    /// Returns the grid in which the centre of an output pixel must lie. A sum or a mode also fills the
    /// pixels that the band covers in part, except on the sides where an adjoining tile does so.
    func footprint(on job: Grid, ratio: Double) -> Grid {
        guard job.offset(in: grid) == nil else { return grid }
        // A reprojected pixel may be rotated, and several times as long as `ratio` says.
        let x = job.crs == grid.crs ? 0.499 * job.pixelWidth : 3 * ratio * grid.pixelWidth
        let y = job.crs == grid.crs ? 0.499 * job.pixelHeight : 3 * ratio * grid.pixelHeight
        func margin(_ length: Double, _ column: Int, _ row: Int) -> Double {
            let side = PixelWindow(
                x: column > 0 ? grid.columns : column, y: row > 0 ? grid.rows : row,
                width: column == 0 ? grid.columns : 1, height: row == 0 ? grid.rows : 1)
            return neighbours.contains { $0.window.contains(side) } ? 0 : length
        }
        var wider = grid
        wider.originX -= margin(x, -1, 0)
        wider.originY += margin(y, 0, -1)
        wider.pixelWidth += (margin(x, -1, 0) + margin(x, 1, 0)) / Double(grid.columns)
        wider.pixelHeight += (margin(y, 0, -1) + margin(y, 0, 1)) / Double(grid.rows)
        return wider
    }

    /// Reads a window of the samples of the band and its adjoining tiles into a scratch buffer. For a sum
    /// or a mode, these tiles also fill the band's gaps, as the file of one country does for its neighbour.
    func load(_ window: PixelWindow, from reader: SourceReader, scratch: Scratch, without hidden: SampleMask?)
        throws -> UnsafeMutablePointer<Float>
    {
        let pixels = scratch.floats(.reduction, atLeast: window.count)
        func readTile(
            _ tile: Band, at tileWindow: PixelWindow, hidden: SampleMask?,
            into pixels: UnsafeMutablePointer<Float>
        ) throws {
            let part = window.intersection(tileWindow)
            guard !part.isEmpty else { return }
            let start = pixels + (part.y - window.y) * window.width + part.x - window.x
            let source = part.offset(x: -tileWindow.x, y: -tileWindow.y)
            try reader.read(tile, source, into: start, stride: window.width)
            try hidden?.blank(start, source, stride: window.width, of: tile, from: reader, scratch: scratch)
        }
        func readNeighbour(_ tile: Tile, into pixels: UnsafeMutablePointer<Float>) throws {
            try readTile(
                tile.band, at: tile.window, hidden: tile.mask.flatMap { hidden?.continued(by: $0) },
                into: pixels)
        }
        if !neighbours.isEmpty, !band.grid.window.contains(window) {
            pixels.update(repeating: .nan, count: window.count)
            for tile in neighbours.reversed() where !band.isResampledByArea {
                try readNeighbour(tile, into: pixels)
            }
        }
        try readTile(band, at: band.grid.window, hidden: hidden, into: pixels)
        for tile in neighbours where band.isResampledByArea {
            let part = window.intersection(tile.window).offset(x: -window.x, y: -window.y)
            guard !part.isEmpty else { continue }
            let rows = (part.y..<part.endY).map { $0 * window.width + part.x }
            guard rows.contains(where: { arb_area_has_gap(pixels + $0, part.width) }) else { continue }
            let others = scratch.floats(.source, atLeast: window.count)
            try readNeighbour(tile, into: others)
            for start in rows { arb_area_fill_gaps(pixels + start, others + start, part.width) }
        }
        return pixels
    }

    /// Reads cells of `window` (inside `grid`) as float32 DN, NaN without data; rows are `stride` floats
    /// apart.
    ///
    /// - Parameter hidden: the masked samples to exclude from the means, if any.
    func read(
        _ window: PixelWindow, into target: UnsafeMutablePointer<Float>, stride: Int,
        from reader: SourceReader, scratch: Scratch, without hidden: SampleMask?
    ) throws {
        guard factor > 1 else {
            try reader.read(band, window, into: target, stride: stride)
            try hidden?.blank(target, window, stride: stride, of: band, from: reader, scratch: scratch)
            return
        }
        let rowsAtOnce = max(1, (1 << 21) / max(1, window.width * factor * factor))
        for first in Swift.stride(from: 0, to: window.height, by: rowsAtOnce) {
            let rows = min(rowsAtOnce, window.height - first)
            let wanted = samples(
                of: PixelWindow(x: window.x, y: window.y + first, width: window.width, height: rows))
            let needsNeighbours = !neighbours.isEmpty && !band.grid.window.contains(wanted)
            let loaded = needsNeighbours ? wanted : wanted.intersection(band.grid.window)
            let pixels = try load(loaded, from: reader, scratch: scratch, without: hidden)
            arb_reduce(
                pixels, loaded.width, Int32(loaded.width), Int32(loaded.height), Int32(wanted.x - loaded.x),
                Int32(wanted.y - loaded.y), Int32(factor), target + first * stride, stride,
                Int32(window.width),
                Int32(rows))
        }
    }
}
