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
        let cell = resampling == .nearest ? 1 : max(1, Int((ratio + 0.05).rounded(.down)))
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
        let extent = source.window.widened(by: AdjoiningTiles.margin * factor).intersection(image)
        neighbours =
            tiling == source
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
            let pixels = scratch.floats(.reduction, atLeast: loaded.count)
            func readTile(_ tile: Band, at tileWindow: PixelWindow, hidden: SampleMask?) throws {
                let part = loaded.intersection(tileWindow)
                guard !part.isEmpty else { return }
                let start = pixels + (part.y - loaded.y) * loaded.width + part.x - loaded.x
                let source = part.offset(x: -tileWindow.x, y: -tileWindow.y)
                try reader.read(tile, source, into: start, stride: loaded.width)
                try hidden?.blank(
                    start, source, stride: loaded.width, of: tile, from: reader, scratch: scratch)
            }
            if needsNeighbours { pixels.update(repeating: .nan, count: loaded.count) }
            for tile in neighbours.reversed() where needsNeighbours {
                try readTile(
                    tile.band, at: tile.window, hidden: tile.mask.flatMap { hidden?.continued(by: $0) })
            }
            try readTile(band, at: band.grid.window, hidden: hidden)
            arb_reduce(
                pixels, loaded.width, Int32(loaded.width), Int32(loaded.height), Int32(wanted.x - loaded.x),
                Int32(wanted.y - loaded.y), Int32(factor), target + first * stride, stride,
                Int32(window.width),
                Int32(rows))
        }
    }
}
