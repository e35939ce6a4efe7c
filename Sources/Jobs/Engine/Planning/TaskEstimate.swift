import Basics
package import Plans
package import Requests

/// The predicted cost of a task, used for scheduling. It never affects the task's cache key.
public struct TaskEstimate: Codable, Hashable, Sendable {
    /// The compressed source bytes that the task reads.
    public var inputBytes: Int
    /// The size of the task's result in bytes.
    public var resultBytes: Int
    /// Bytes of memory while it runs.
    public var memory: Int
    /// The approximate CPU time in seconds.
    public var cost: Double
    /// The parts of `inputBytes` that are on the disks of nodes, keyed by scene group in `InputLocality`.
    public var bytesByGroup: [Int: Int] = [:]

    private enum CodingKeys: String, CodingKey {
        case inputBytes, resultBytes, memory, cost
        case bytesByGroup = "bytesByPlace"
    }

    /// Measured CPU seconds, per decoded byte for the codecs and per pixel for the output. The output's
    /// figure comes from `scripts/bench raster`.
    private enum Cost {
        static let deflate = 1.7e-9
        /// The time to mask one byte of samples and add it to a statistic.
        static let statistic = 0.7e-9
        /// The time to open a scene's files and composite it into the blocks that it touches.
        static let scene = 5e-4
        static let jpeg2000 = 25e-9
        static let outputPixel = 25e-9
        /// The fixed time per task to open files and the store.
        static let task = 5e-3
        /// The time per input value of a cheap function. Nodes measure how long its tasks really take.
        static let functionSample = 20e-9
        /// The times per task, date and sample of a data cube that is already open, excluding decoding.
        static let cubeTask = 5e-4
        static let cubeStep = 1.5e-4
        static let cubeSample = 3e-9
    }

    /// Returns an estimate for each task of the job, in task order.
    ///
    /// - Parameter groups: each scene's group in `InputLocality`, where known.
    public static func all(of job: RenderPlan, groups: [Int?]? = nil) -> [TaskEstimate] {
        let plan = job.plan
        let memory = job.memoryNeed.worker
        let bands = plan.usedBands
        let scenes = zip(plan.scenes, plan.extents).map { sceneCost($0, at: $1, plan, bands) }
        let isCube = plan.cubeBands.count >= plan.scenes.count
        let takesFirst = plan.stopsEarly && !plan.hasFunction
        // A table of statistics keeps pixel values only for the fields that cross the edge of a task.
        let bytesPerPixel = plan.makesTables && !plan.listsPixels ? 0.25 : 5
        let zones = plan.zonePlans
        let shared = plan.sharesSteps ? SharedScenes(plan) : nil
        // A task window has the same fields in all periods.
        var sharesRead: [TaskWindowKey: Double] = [:]
        return plan.tasks.map { task in
            let plan = zones[task.zone ?? 0]
            let costShare = shared?.share(of: task) ?? 1
            let area = plan.grid.bounds(of: task.window)
            let fractionRead =
                !plan.makesTables || plan.hasFunction
                ? 1 : sharesRead[TaskWindowKey(task)] ?? plan.readFraction(of: task)
            sharesRead[TaskWindowKey(task)] = fractionRead
            let wholeSize = (area.right - area.left) * (area.top - area.bottom)
            var input = 0.0
            var cost = isCube ? Cost.cubeTask : Cost.task
            var bytesByGroup: [Int: Int] = [:]
            for number in task.scenes {
                let extent = plan.extents[number]
                let common = extent.intersection(area).size
                let share =
                    costShare * fractionRead * common
                    / ((extent.right - extent.left) * (extent.top - extent.bottom))
                input += share * scenes[number].bytes
                if let group = groups?[number] {
                    bytesByGroup[group, default: 0] += Int(share * scenes[number].bytes)
                }
                cost += share * scenes[number].seconds + costShare * (isCube ? Cost.cubeStep : Cost.scene)
                // Under `first`, the scenes after one that covers the whole task are rarely read.
                if takesFirst, common > 0.999 * wholeSize { break }
            }
            let chunk = Double(task.window.count * plan.chunkPlanes)
            let pixels = fractionRead * Double(task.window.count * plan.layers.count)
            return TaskEstimate(
                inputBytes: Int(input), resultBytes: Int(pixels * bytesPerPixel), memory: memory,
                cost: cost + chunk * Cost.functionSample + pixels
                    * (isCube && plan.makesTables ? Cost.cubeSample : Cost.outputPixel),
                bytesByGroup: bytesByGroup)
        }
    }

    /// Returns the minimum size of the outputs, unless the scenes are mostly cloudy: one byte per output for
    /// each pixel that a scene covers. Returns 0 if there is a clip, which may exclude most pixels.
    static func minOutputBytes(of job: RenderPlan) -> Int {
        let plan = job.plan
        guard plan.rules.clip == nil, !plan.makesTables, !plan.hasFunction else { return 0 }
        let pixel = plan.grid.pixelWidth * plan.grid.pixelHeight
        let covered = plan.tasks.reduce(0.0) { sum, task in
            let area = plan.grid.bounds(of: task.window)
            return sum + (task.scenes.map { plan.extents[$0].intersection(area).size / pixel }.max() ?? 0)
        }
        return Int(covered) * plan.layers.count
    }

    /// Bytes of a scene's files that the job reads, and seconds to decode them.
    private static func sceneCost(_ scene: Scene, at extent: Bounds, _ plan: MosaicPlan, _ names: [String])
        -> (bytes: Double, seconds: Double)
    {
        plan.bandsRead(of: scene, named: names).reduce((bytes: 0.0, seconds: 0.0)) { sum, band in
            let samples = Double(band.grid.columns) * Double(band.grid.rows) * Double(band.sample.bytes)
            if band.chunks != nil {
                // Whole chunks are decoded, however little of them is wanted.
                let wanted = extent.intersection(plan.grid.bounds).size / extent.size
                let overhead =
                    wanted > 0 ? plan.share(of: band, at: extent, inside: plan.grid.bounds) / wanted : 1
                return (
                    sum.bytes + overhead * band.storedBytes,
                    sum.seconds + overhead * samples * Cost.deflate + Double(band.grid.window.count)
                        * Cost.cubeSample
                )
            }
            let isJpeg = band.file.address.suffix(4).lowercased() == ".jp2"
            return (
                sum.bytes + band.storedBytes,
                sum.seconds + samples * (isJpeg ? Cost.jpeg2000 : Cost.deflate + Cost.statistic)
            )
        }
    }
}

/// Identifies a task's pixel window, which the tasks of other periods share.
struct TaskWindowKey: Hashable {
    let zone: Int?
    let window: PixelWindow

    init(_ task: MosaicTask) {
        zone = task.zone
        window = task.window
    }
}

/// Divides the cost of scenes equally among a window's tasks, where periods share resampled values.
private struct SharedScenes {
    private let scenesPerTask: [TaskWindowKey: Double]

    init(_ plan: MosaicPlan) {
        scenesPerTask = Dictionary(grouping: plan.tasks) { TaskWindowKey($0) }
            .mapValues { Double(Set($0.flatMap(\.scenes)).count) / Double($0.count) }
    }

    /// The part of the cost of its scenes that a task pays.
    func share(of task: MosaicTask) -> Double {
        scenesPerTask[TaskWindowKey(task), default: 0] / Double(task.scenes.count)
    }
}

extension MosaicPlan {
    /// Estimates the fraction of a task's window that is read. Even a small field needs a whole block.
    func readFraction(of task: MosaicTask) -> Double {
        let touched = blocks(of: task).reduce(0) { sum, read in sum + (read.width + 256) * (read.height + 256)
        }
        return min(1, Double(touched) / Double(task.window.count))
    }

    /// Returns the bands of a scene that the job reads, including the classification if the job masks.
    package func bandsRead(of scene: Scene, named names: [String]? = nil) -> [Band] {
        let spectral = (names ?? usedBands).compactMap { scene.bands[$0] }
        guard rules.mask != .none, let classification = scene.classification else { return spectral }
        return spectral + [classification]
    }

    /// Returns the fraction of a band that is read for a mosaic, rounded out to the file's blocks. It exceeds
    /// 1 if the chunks also hold other dates.
    func share(of band: Band, at extent: Bounds, inside job: Bounds) -> Double {
        let common = extent.intersection(job)
        guard !common.isEmpty, !extent.isEmpty else { return 0 }
        // These are the block sizes of Sentinel-2's JPEG 2000 files and of most GeoTIFFs.
        let defaultBlockSide = band.file.address.lowercased().hasSuffix(".jp2") ? 1024.0 : 512
        func axisFraction(_ from: Double, _ to: Double, of count: Int, _ chunk: Int?) -> Double {
            let block = chunk.map(Double.init) ?? defaultBlockSide
            let first = (from * Double(count) / block + 1e-6).rounded(.down) * block
            let end = (to * Double(count) / block - 1e-6).rounded(.up) * block
            return min(1, (min(end, Double(count)) - first) / Double(count))
        }
        let (width, height) = (extent.right - extent.left, extent.top - extent.bottom)
        return axisFraction(
            (common.left - extent.left) / width, (common.right - extent.left) / width, of: band.grid.columns,
            band.chunks?.columns)
            * axisFraction(
                (extent.top - common.top) / height, (extent.top - common.bottom) / height, of: band.grid.rows,
                band.chunks?.rows) * max(1, Double(band.chunks?.depth ?? 1) / Double(scenes.count))
    }
}

extension Band {
    /// The band's part of its file's size, or its uncompressed size if the file's is unknown.
    var storedBytes: Double {
        let wholeSize = Double(grid.columns) * Double(grid.rows) * Double(sample.bytes)
        return file.size.map { min(Double(max(0, $0)) / Double(chunks?.count ?? 1), wholeSize) } ?? wholeSize
    }
}
