import CKernels
import Mosaic

/// A band as the warp samples it: itself, or its means over cells of `factor` × `factor` pixels when the
/// job's pixels are that much coarser (Grid.md, Resampling).
///
/// The cells begin on the job's lattice where the band's lattice allows, so that a plain 2 × 2 mean comes out
/// exact.
struct SampledBand: Sendable {
    let band: Band
    let factor: Int
    /// The lattice of the cells; equal to the band's grid when `factor` is 1.
    let grid: Grid
    /// A tile that continues the band, with its mask and its place in the band's pixels.
    private typealias Tile = (band: Band, mask: Band?, window: PixelWindow)
    private let neighbours: [Tile]
    /// Where the first cell begins in the band's pixels, 0 or negative.
    private let startX: Int
    private let startY: Int

    /// - Parameters:
    ///   - ratio: job pixel ÷ band pixel, the smaller of the two directions.
    ///   - halvings: how often the band may be `halved` instead, and by what.
    init(
        _ whole: Band, ratio: Double, job: Grid, resampling: Resampling,
        halvings: (times: Int, by: CoarserLevels)? = nil, adjoining: [(band: Band, mask: Band?)] = []
    ) {
        let cell = resampling == .nearest ? 1 : max(1, Int((ratio + 0.05).rounded(.down)))
        let times = min(halvings?.times ?? 0, cell.trailingZeroBitCount)
        let band = halvings.map { times > 0 ? whole.halved(times, by: $0.by) : whole } ?? whole
        let factor = cell >> times
        self.band = band
        self.factor = factor
        let own = band.grid
        // The cells of adjoining tiles are those that one file of them all would have.
        let tiling = factor > 1 && times == 0 ? band.tiling ?? own : own
        let image = own.window(of: tiling) ?? own.window
        let reach = own.window.widened(by: AdjoiningTiles.margin * factor).intersection(image)
        neighbours =
            tiling == own
            ? [] : adjoining.compactMap { next, mask in own.window(of: next.grid).map { (next, mask, $0) } }
        let phaseX = Self.phase((job.originX - tiling.originX) / own.pixelWidth, factor, job.crs == own.crs)
        let phaseY = Self.phase((tiling.originY - job.originY) / own.pixelHeight, factor, job.crs == own.crs)
        startX = reach.x - (reach.x - image.x - phaseX + factor) % factor
        startY = reach.y - (reach.y - image.y - phaseY + factor) % factor
        grid = Grid(
            crs: own.crs, originX: own.originX + Double(startX) * own.pixelWidth,
            originY: own.originY - Double(startY) * own.pixelHeight,
            pixelWidth: own.pixelWidth * Double(factor),
            pixelHeight: own.pixelHeight * Double(factor),
            columns: (reach.endX - startX + factor - 1) / factor,
            rows: (reach.endY - startY + factor - 1) / factor)
    }

    private static func phase(_ offset: Double, _ factor: Int, _ sameCRS: Bool) -> Int {
        let whole = offset.rounded()
        guard factor > 1, sameCRS, abs(offset) < 1e12, abs(offset - whole) < 1e-3 else { return 0 }
        let rest = Int(whole) % factor
        return rest < 0 ? rest + factor : rest
    }

    /// The band's pixels in some cells, a few of them perhaps outside the band.
    func samples(of cells: PixelWindow) -> PixelWindow {
        PixelWindow(
            x: cells.x * factor + startX, y: cells.y * factor + startY, width: cells.width * factor,
            height: cells.height * factor)
    }

    /// Reads cells of `window` (inside `grid`) as float32 DN, NaN without data; rows are `stride` floats
    /// apart.
    ///
    /// - Parameter hidden: no data to the cells, either; nil: all samples count.
    func read(
        _ window: PixelWindow, into target: UnsafeMutablePointer<Float>, stride: Int,
        from reader: SourceReader, scratch: Scratch, without hidden: HiddenSamples?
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
            let isJoined = !neighbours.isEmpty && !band.grid.window.contains(wanted)
            let held = isJoined ? wanted : wanted.intersection(band.grid.window)
            let pixels = scratch.floats(.reduction, atLeast: held.count)
            func lay(_ tile: Band, at place: PixelWindow, hidden: HiddenSamples?) throws {
                let part = held.intersection(place)
                guard !part.isEmpty else { return }
                let (start, source) = (
                    pixels + (part.y - held.y) * held.width + part.x - held.x,
                    part.offset(x: -place.x, y: -place.y)
                )
                try reader.read(tile, source, into: start, stride: held.width)
                try hidden?.blank(start, source, stride: held.width, of: tile, from: reader, scratch: scratch)
            }
            if isJoined { pixels.update(repeating: .nan, count: held.count) }
            for tile in neighbours.reversed() where isJoined {
                try lay(tile.band, at: tile.window, hidden: tile.mask.flatMap { hidden?.continued(by: $0) })
            }
            try lay(band, at: band.grid.window, hidden: hidden)
            arb_reduce(
                pixels, held.width, Int32(held.width), Int32(held.height), Int32(wanted.x - held.x),
                Int32(wanted.y - held.y), Int32(factor), target + first * stride, stride, Int32(window.width),
                Int32(rows))
        }
    }

}
