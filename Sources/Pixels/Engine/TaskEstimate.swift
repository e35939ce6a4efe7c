import Mosaic

/// What a task will cost, for sharing work out: a prediction, never part of a key.
public struct TaskEstimate: Hashable, Sendable {
    /// Compressed source bytes under the task; 0 where nobody tells the files' sizes.
    public var inputBytes: Int
    /// Bytes of its blob.
    public var resultBytes: Int
    /// Bytes of memory while it runs.
    public var memory: Int
    /// Work in seconds of one core, about.
    public var cost: Double

    /// Seconds of one core for a byte of decoded samples and for a pixel of an output, as
    /// measured; the output's figure with `scripts/bench raster`.
    private enum Cost {
        static let deflate = 1.7e-9
        static let jpeg2000 = 25e-9
        static let outputPixel = 25e-9
        /// Opening files and the store.
        static let task = 5e-3
    }

    /// One for each task of the job, in task order.
    public static func all(of job: RenderPlan) -> [TaskEstimate] {
        let plan = job.plan
        let memory = MemoryNeed(plan, png: job.request.png).worker
        let scenes = plan.scenes.map { sceneCost($0, plan) }
        let takesFirst = plan.stopsEarly
        let zones = plan.zonePlans
        let shared = plan.sharesSteps ? SharedScenes(plan) : nil
        return plan.tasks.map { task in
            let plan = zones[task.zone ?? 0]
            let own = shared?.share(of: task) ?? 1
            let area = plan.grid.bounds(of: task.window)
            let part = plan.fields == nil ? 1 : plan.shareRead(of: task)
            let whole = (area.right - area.left) * (area.top - area.bottom)
            var (input, cost) = (0.0, Cost.task)
            for number in task.scenes {
                let extent = plan.extents[number]
                let common = extent.intersection(area).size
                let share =
                    own * part * common / ((extent.right - extent.left) * (extent.top - extent.bottom))
                input += share * scenes[number].bytes
                cost += share * scenes[number].seconds
                // Under `first`, a scene that fills the task mostly spares those below it.
                if takesFirst, common > 0.999 * whole { break }
            }
            let pixels = part * Double(task.window.count * plan.indices.count)
            return TaskEstimate(
                inputBytes: Int(input), resultBytes: Int(pixels * 5), memory: memory,
                cost: cost + pixels * Cost.outputPixel)
        }
    }

    /// Bytes that the outputs are sure to need unless the scenes are mostly clouds: one for each pixel of an
    /// index that some scene covers. 0 with a clip, which may leave little of them.
    static func minOutputBytes(of job: RenderPlan) -> Int {
        let plan = job.plan
        guard plan.rules.clip == nil, plan.fields == nil else { return 0 }
        let pixel = plan.grid.pixelWidth * plan.grid.pixelHeight
        let covered = plan.tasks.reduce(0.0) { sum, task in
            let area = plan.grid.bounds(of: task.window)
            return sum + (task.scenes.map { plan.extents[$0].intersection(area).size / pixel }.max() ?? 0)
        }
        return Int(covered) * plan.indices.count
    }

    /// Bytes of a scene's files that the job reads, and seconds to decode them.
    private static func sceneCost(_ scene: Scene, _ plan: MosaicPlan) -> (bytes: Double, seconds: Double) {
        plan.bandsRead(of: scene).reduce((0, 0)) { sum, band in
            let samples = Double(band.grid.columns) * Double(band.grid.rows) * Double(band.sample.bytes)
            let isJpeg = band.file.address.lowercased().hasSuffix(".jp2")
            return (
                sum.0 + (band.file.size.map { min(Double(max(0, $0)), samples) } ?? samples),
                sum.1 + samples * (isJpeg ? Cost.jpeg2000 : Cost.deflate)
            )
        }
    }
}

/// Where periods share steps, the tasks of a place read each scene once, and each pays an equal part.
private struct SharedScenes {
    private struct Place: Hashable {
        let zone: Int?
        let window: PixelWindow
    }

    private let scenesPerTask: [Place: Double]

    init(_ plan: MosaicPlan) {
        scenesPerTask = Dictionary(grouping: plan.tasks) { Place(zone: $0.zone, window: $0.window) }
            .mapValues { Double(Set($0.flatMap(\.scenes)).count) / Double($0.count) }
    }

    /// The part of the cost of its scenes that a task pays.
    func share(of task: MosaicTask) -> Double {
        scenesPerTask[Place(zone: task.zone, window: task.window), default: 0] / Double(task.scenes.count)
    }
}

extension MosaicPlan {
    /// The part of a task's window whose source blocks are read, about: a small field takes a whole one.
    func shareRead(of task: MosaicTask) -> Double {
        let touched = blocks(of: task).reduce(0) { $0 + ($1.width + 256) * ($1.height + 256) }
        return min(1, Double(touched) / Double(task.window.count))
    }

    /// The bands that a job reads of a scene, its classification among them when the job masks.
    func bandsRead(of scene: Scene) -> [Band] {
        let spectral = usedBands.compactMap { scene.bands[$0] }
        guard rules.mask != .none, let classification = scene.classification else { return spectral }
        return spectral + [classification]
    }
}
