import Basics
import Plans
import Requests

/// The positions of a band's stored blocks in the job's CRS. For a band in another CRS they are approximate,
/// because the blocks are spread evenly over the scene's extent.
struct BlockGrid: Hashable {
    /// The level of the overviews that the job reads, or 0 for the full resolution.
    let halvings: Int
    private let extent: Bounds
    /// The number of blocks along each axis. The last block is usually a fraction.
    private let columns: Double
    private let rows: Double
    /// Whether resampling reads a pixel beyond a task's window, and so the next block at a block's edge.
    private let readsBeyond: Bool

    /// Returns nil if the plan does not know the band's blocks.
    ///
    /// - Parameter isMask: whether the band is a cloud mask, which is not interpolated.
    init?(of band: Band, isMask: Bool, at sceneExtent: Bounds, in plan: MosaicPlan) {
        let isWarped = band.grid.crs != plan.grid.crs
        extent = isWarped ? sceneExtent : band.grid.bounds
        guard let blocks = band.file.blocks, blocks.columns > 0, blocks.rows > 0, !extent.isEmpty else {
            return nil
        }
        let ratio = min(1e6, plan.grid.pixelWidth * Double(band.grid.columns) / (extent.right - extent.left))
        // These are the averaging cells of `SampledBand`.
        let isAveraged =
            !isMask && !band.isResampledByArea && band.resampling(plan.rules.resampling) != .nearest
        let cell = isAveraged ? max(1, Int(ratio + 0.05)) : 1
        halvings =
            plan.rules.averaging == .overviews ? max(0, min(blocks.overviews, cell.trailingZeroBitCount)) : 0
        columns = Double(band.grid.columns) / Double(blocks.columns) / Double(1 << halvings)
        rows = Double(band.grid.rows) / Double(blocks.rows) / Double(1 << halvings)
        readsBeyond = isWarped || !isMask && abs(ratio - Double(cell)) > 1e-6
    }

    /// Cuts the blocks into rectangles whose blocks all have the same readers. Returns the readers of each,
    /// in the given order, and its fraction of the band's area.
    func rectangles(readBy tasks: [(number: Int, area: Bounds)]) -> [(readers: [Int], fraction: Double)] {
        let (width, height) = (extent.right - extent.left, extent.top - extent.bottom)
        let across = intervals(
            of: tasks.map { (($0.area.left - extent.left) / width, ($0.area.right - extent.left) / width) },
            blocks: columns)
        let down = intervals(
            of: tasks.map { ((extent.top - $0.area.top) / height, (extent.top - $0.area.bottom) / height) },
            blocks: rows)
        let count = across.fractions.count
        var readers: [Int: [Int]] = [:]
        for (index, task) in tasks.enumerated() {
            for row in down.read[index] {
                for column in across.read[index] {
                    readers[row * count + column, default: []].append(task.number)
                }
            }
        }
        return readers.map { ($0.value, across.fractions[$0.key % count] * down.fractions[$0.key / count]) }
    }

    /// Cuts one axis wherever the blocks of a task begin or end.
    ///
    /// - Parameter spans: where each task begins and ends, as fractions of the axis.
    /// - Returns: the length of each interval as a fraction of the axis, and the intervals of each task.
    private func intervals(of spans: [(Double, Double)], blocks: Double) -> (
        fractions: [Double], read: [Range<Int>]
    ) {
        let reach = readsBeyond ? 1e-4 : -1e-4
        func clamped(_ edge: Double) -> Double { min(blocks, max(0, edge)) }
        let ends = spans.map { start, end in
            [clamped((start * blocks - reach).rounded(.down)), clamped((end * blocks + reach).rounded(.up))]
        }
        let cuts = Set(ends.joined()).sorted()
        let numbers = Dictionary(uniqueKeysWithValues: zip(cuts, cuts.indices))
        let read = ends.map { ends in
            let first = numbers[ends[0], default: 0]
            return first..<max(first, numbers[ends[1], default: 0])
        }
        return (zip(cuts, cuts.dropFirst()).map { ($1 - $0) / blocks }, read)
    }
}
