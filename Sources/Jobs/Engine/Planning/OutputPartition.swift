import Basics
public import Plans
import Requests

/// A group of a job's files that one node assembles (ChildJobs.md, Partitions).
public struct OutputPartition: Hashable, Sendable {
    /// Smaller groups are not worth a header in the job table and the messages about them.
    public static let minBytes = 32 << 20
    /// Job headers are kept forever, so periods or outputs are divided into at most this many ranges.
    static let maxRanges = 32

    /// The periods, or `0..<1` for a job without any.
    let mosaics: Range<Int>
    let layers: Range<Int>
    var hasRasters = true
    var hasImages = true
    /// An upper estimate of the size of its files.
    public private(set) var bytes: Int

    /// Divides a series by periods, and a single mosaic by indices and into COGs and PNGs. Tables, sheets and
    /// small jobs have no partitions.
    public static func all(of job: RenderPlan, minBytes: Int = minBytes) -> [OutputPartition] {
        let plan = job.plan
        let bytes = plan.tasks.reduce(0) { $0 + $1.window.count } * plan.layers.count * 5
        guard !plan.makesTables, job.request.sheet == nil else { return [] }
        let units = plan.mosaicCount > 1 ? plan.mosaicCount : plan.layers.count
        let count = rangeCount(of: units, bytes: bytes, minBytes: minBytes)
        return (0..<count).flatMap { number in
            let range = number * units / count..<(number + 1) * units / count
            let size = bytes / units * range.count
            guard plan.mosaicCount == 1 else {
                return [OutputPartition(mosaics: range, layers: plan.layers.indices, bytes: size)]
            }
            let rasters = OutputPartition(mosaics: 0..<1, layers: range, hasImages: false, bytes: size)
            let images = OutputPartition(mosaics: 0..<1, layers: range, hasRasters: false, bytes: size / 4)
            return job.request.png ? [rasters, images] : [rasters]
        }
    }

    /// Returns into how many ranges the periods or indices of a job of this size are divided, or 0 for a
    /// small job.
    public static func rangeCount(of units: Int, bytes: Int, minBytes: Int = minBytes) -> Int {
        bytes < 2 * minBytes ? 0 : min(units, maxRanges, bytes / minBytes)
    }

    /// Returns the numbers of the tasks whose results it needs.
    public func tasks(in plan: MosaicPlan) -> [Int] { mosaics.flatMap(plan.tasks(ofMosaic:)) }

    /// Returns whether it has the COG of an output, which is counted as in `MosaicPlan.outputs`.
    public func hasRaster(ofOutput number: Int, in plan: MosaicPlan) -> Bool {
        let origin = plan.origin(ofOutput: number)
        return hasRasters && mosaics.contains(origin.mosaic) && layers.contains(origin.layer)
    }
}
