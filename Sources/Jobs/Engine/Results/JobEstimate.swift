import Basics
public import Blobs
import Plans
import Requests

/// Estimates a job's input size and run time from its plan, without reading any scene. Both `arbutus plan`
/// and the web UI show it.
public struct JobEstimate: Codable, Equatable, Sendable {
    /// The number of pixels in all tasks, per output.
    public var pixels: Int
    /// An upper bound of the bytes read. Compositing methods that stop at the first scene may read fewer.
    /// Files of unknown size count as uncompressed.
    public var bytesToRead: Int
    /// The size of that input after decoding.
    public var bytesDecoded: Int
    /// The optimistic and the pessimistic run time, excluding waits for servers.
    public var secondsLow: Double
    public var secondsHigh: Double

    /// The measured costs, in seconds, of the work before and after the tasks.
    private enum Cost {
        /// The time per pixel to hash and copy the COG blocks and to compress the PNG.
        static let outputPixel = 10e-9
        /// The time per pixel of the whole grid, including its empty parts.
        static let emptyPixel = 2e-9
        /// The time per row of a zonal statistics table.
        static let row = 3e-6
        /// The times to start the job and to plan one scene.
        static let start = 0.15
        static let scene = 2e-4
    }

    /// - Parameters:
    ///   - finished: the keys of the tasks whose results are cached.
    ///   - threads: workers, at least 1.
    public init(_ job: RenderPlan, finished: Set<ContentHash> = [], threads: Int) {
        let plan = job.plan
        pixels = plan.tasks.reduce(0) { $0 + $1.window.count }
        var read = 0.0
        var decoded = 0.0
        let areas = Self.areasRead(of: plan)
        for (scene, areas) in zip(plan.scenes, areas) {
            for band in plan.bandsRead(of: scene) {
                let fraction = min(
                    max(1, Double(band.chunks?.depth ?? 1) / Double(plan.scenes.count)),
                    areas.reduce(0) { $0 + plan.share(of: band, at: $1.extent, inside: $1.read) })
                let whole = Double(band.grid.columns) * Double(band.grid.rows) * Double(band.sample.bytes)
                read += fraction * band.storedBytes
                decoded += fraction * whole
            }
        }
        bytesToRead = Int(min(read, 0x1p60))
        bytesDecoded = Int(min(decoded, 0x1p60))
        // A stage that cannot be planned fails the job when it starts.
        let stages = plan.pendingStages.compactMap { try? job.with(plan.stage($0)) }
        let remainingCosts = (stages + job.parts).flatMap { part in
            zip(TaskEstimate.all(of: part), part.keys).filter { !finished.contains($0.1) }.map(\.0.cost)
        }
        // A task with many dates can use all cores, so the number of tasks is no limit then.
        let taskSeconds =
            remainingCosts.reduce(0, +)
            / Double(
                max(
                    1,
                    plan.tasks.contains(where: plan.readsBySweep)
                        ? threads : min(threads, remainingCosts.count)))
        let grid = Double(plan.grid.columns) * Double(plan.grid.rows) * Double(plan.mosaicCount)
        let secondsPerOutput =
            switch plan.result {
            case .tables(let tables, _) where tables.kind == .statistics:
                Double(tables.fields.count * plan.mosaicCount) * Cost.row
            case .tables: Double(pixels) * Cost.outputPixel
            case .rasters, .overview, .chunks:
                Double(pixels) * Cost.outputPixel + grid * Cost.emptyPixel
            }
        let seconds =
            Cost.start + Double(plan.scenes.count) * Cost.scene + taskSeconds + secondsPerOutput
            * Double(plan.layers.count)
        secondsLow = 0.7 * seconds
        secondsHigh = 2 * seconds
    }

    /// Extrapolates from the sample of a job whose sheets search for their own scenes. Every scene is assumed
    /// to cost what one of the sample does.
    ///
    /// - Parameter pixels: the size of all sheets.
    public init(sample: RenderPlan, sceneCount: Int, pixels: Int, threads: Int) {
        let plan = sample.plan
        self.init(sample, threads: 1)
        let sampledScenes = plan.extents.reduce(0) { $0 + $1.intersection(plan.grid.bounds).size / $1.size }
        let factor = Double(sceneCount) / max(1e-9, sampledScenes)
        let bands = plan.scenes.flatMap { plan.bandsRead(of: $0) }
        let scale = Double(sceneCount) / Double(plan.scenes.count)
        bytesToRead = Int(min(scale * bands.reduce(0) { $0 + $1.storedBytes }, 0x1p60))
        bytesDecoded = Int(
            min(scale * bands.reduce(0) { $0 + Double($1.grid.window.count * $1.sample.bytes) }, 0x1p60))
        self.pixels = pixels * plan.mosaicCount
        let rendering = factor * TaskEstimate.all(of: sample).reduce(0) { $0 + $1.cost }
        let writing = Double(self.pixels) * Double(plan.layers.count) * Cost.outputPixel
        let seconds = (Double(sceneCount) * Cost.scene + rendering + writing) / Double(threads)
        secondsLow = 0.5 * seconds
        secondsHigh = 3 * seconds
    }

    /// Returns for each scene the rectangles that are read, each with the scene's extent in the same CRS.
    private static func areasRead(of plan: MosaicPlan) -> [[(extent: Bounds, read: Bounds)]] {
        guard plan.makesTables else { return plan.extents.map { [($0, plan.grid.bounds)] } }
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
