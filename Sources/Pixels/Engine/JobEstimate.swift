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

    /// Seconds that the outputs take after the tasks, as measured.
    private enum Cost {
        /// To hash and copy a pixel's blocks and to compress its picture.
        static let outputPixel = 10e-9
        /// For a pixel of the whole grid, where there is nothing, too.
        static let emptyPixel = 2e-9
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
                let share = min(1, areas.reduce(0) { $0 + Self.share(of: $1.extent, inside: $1.read, band) })
                let whole = Double(band.grid.columns) * Double(band.grid.rows) * Double(band.sample.bytes)
                read += share * (band.file.size.map { min(Double($0), whole) } ?? whole)
                decoded += share * whole
            }
        }
        bytesToRead = Int(min(read, 0x1p60))
        bytesDecoded = Int(min(decoded, 0x1p60))
        let left = job.parts.flatMap { part in
            zip(TaskEstimate.all(of: part), part.keys).filter { !finished.contains($0.1) }.map(\.0.cost)
        }
        let work = left.reduce(0, +) / Double(max(1, min(threads, left.count)))
        let grid = Double(plan.grid.columns) * Double(plan.grid.rows) * Double(plan.mosaicCount)
        let outputs = Double(pixels) * Cost.outputPixel + (plan.fields == nil ? grid * Cost.emptyPixel : 0)
        let seconds = work + outputs * Double(plan.indices.count)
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

    /// The part of a band that is read for a mosaic, from 0 to 1: whole blocks, as files have them.
    private static func share(of extent: Bounds, inside job: Bounds, _ band: Band) -> Double {
        let common = extent.intersection(job)
        guard !common.isEmpty, !extent.isEmpty else { return 0 }
        // The sizes that Sentinel-2's JPEG 2000 files and most GeoTIFFs have.
        let block = band.file.address.lowercased().hasSuffix(".jp2") ? 1024.0 : 512
        func part(_ from: Double, _ to: Double, of count: Int) -> Double {
            let first = (from * Double(count) / block + 1e-6).rounded(.down) * block
            let end = (to * Double(count) / block - 1e-6).rounded(.up) * block
            return min(1, (min(end, Double(count)) - first) / Double(count))
        }
        let (width, height) = (extent.right - extent.left, extent.top - extent.bottom)
        return part(
            (common.left - extent.left) / width, (common.right - extent.left) / width, of: band.grid.columns)
            * part(
                (extent.top - common.top) / height, (extent.top - common.bottom) / height, of: band.grid.rows)
    }
}
