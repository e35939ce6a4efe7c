public import Blobs
import Mosaic

/// What a job will cost, from figures alone: nothing of a scene is read for it. `arbutus plan` and the web UI
/// say the same.
public struct JobEstimate: Codable, Equatable, Sendable {
    /// Pixels of the tasks, each index counted once.
    public var pixels: Int
    /// Bytes of scene files, at most: rules that stop at the first scene may read fewer. Files of unknown
    /// size are counted as if they were not compressed.
    public var bytesToRead: Int
    /// The same samples when decoded.
    public var bytesDecoded: Int
    /// Seconds on a good day and on a bad one, when no server is waited for.
    public var secondsLow: Double
    public var secondsHigh: Double

    /// Seconds that are spent before and after the tasks, as measured.
    private enum Cost {
        /// To hash and copy a pixel's blocks and to compress its picture.
        static let outputPixel = 10e-9
        /// For a pixel of the whole grid, where there is nothing, too.
        static let emptyPixel = 2e-9
        static let row = 3e-6
        /// To start, and to plan a scene.
        static let start = 0.15
        static let scene = 2e-4
    }

    /// - Parameters:
    ///   - finished: keys of the tasks that the store has.
    ///   - threads: workers, at least 1.
    public init(_ job: RenderPlan, finished: Set<ContentHash> = [], threads: Int) {
        let plan = job.plan
        pixels = plan.tasks.reduce(0) { $0 + $1.window.count }
        var (read, decoded) = (0.0, 0.0)
        let areas = Self.areasRead(of: plan)
        for (scene, areas) in zip(plan.scenes, areas) {
            for band in plan.bandsRead(of: scene) {
                let share = min(
                    max(1, Double(band.chunks?.depth ?? 1) / Double(plan.scenes.count)),
                    areas.reduce(0) { $0 + plan.share(of: band, at: $1.extent, inside: $1.read) })
                let whole = Double(band.grid.columns) * Double(band.grid.rows) * Double(band.sample.bytes)
                read += share * band.storedBytes
                decoded += share * whole
            }
        }
        bytesToRead = Int(min(read, 0x1p60))
        bytesDecoded = Int(min(decoded, 0x1p60))
        let left = job.parts.flatMap { part in
            zip(TaskEstimate.all(of: part), part.keys).filter { !finished.contains($0.1) }.map(\.0.cost)
        }
        // All cores work at a single task of many dates.
        let work =
            left.reduce(0, +)
            / Double(
                max(1, plan.tasks.contains(where: plan.readsBySweep) ? threads : min(threads, left.count)))
        let grid = Double(plan.grid.columns) * Double(plan.grid.rows) * Double(plan.mosaicCount)
        let outputs =
            plan.fields.flatMap { $0.listsPixels ? nil : Double($0.count * plan.mosaicCount) * Cost.row }
            ?? Double(pixels) * Cost.outputPixel + (plan.fields == nil ? grid * Cost.emptyPixel : 0)
        let seconds =
            Cost.start + Double(plan.scenes.count) * Cost.scene + work + outputs * Double(plan.indices.count)
        (secondsLow, secondsHigh) = (0.7 * seconds, 2 * seconds)
    }

    /// For each scene the rectangles that are read of it, each with its own extent in that system.
    private static func areasRead(of plan: MosaicPlan) -> [[(extent: Bounds, read: Bounds)]] {
        guard plan.fields != nil else { return plan.extents.map { [($0, plan.grid.bounds)] } }
        var areas = [[(extent: Bounds, read: Bounds)]](repeating: [], count: plan.scenes.count)
        let zones = plan.zonePlans
        for task in plan.tasks {
            let zone = zones[task.zone ?? 0]
            let windows = zone.blocks(of: task).map(zone.grid.bounds(of:))
            guard let first = windows.first else { continue }
            let read = windows.reduce(first) { $0.union($1) }
            for scene in task.scenes { areas[scene].append((zone.extents[scene], read)) }
        }
        return areas
    }
}
