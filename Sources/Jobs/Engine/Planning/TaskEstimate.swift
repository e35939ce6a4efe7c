import Mosaic

/// What a task will cost, for sharing work out: a prediction, never part of a key.
public struct TaskEstimate: Codable, Hashable, Sendable {
    /// Compressed source bytes under the task; 0 where nobody tells the files' sizes.
    public var inputBytes: Int
    /// Bytes of its blob.
    public var resultBytes: Int
    /// Bytes of memory while it runs.
    public var memory: Int
    /// Work in seconds of one core, about.
    public var cost: Double
    /// The parts of `inputBytes` that lie on the disks of nodes, by their numbers in `InputPlaces`.
    public var bytesByPlace: [Int: Int] = [:]

    /// Seconds of one core for a byte of decoded samples and for a pixel of an output, as
    /// measured; the output's figure with `scripts/bench raster`.
    private enum Cost {
        static let deflate = 1.7e-9
        /// Masking a byte of samples and taking it into a statistic.
        static let statistic = 0.7e-9
        /// Opening the files of a scene, and laying it over the blocks that it touches.
        static let scene = 5e-4
        static let jpeg2000 = 25e-9
        static let outputPixel = 25e-9
        /// Opening files and the store.
        static let task = 5e-3
        /// Of a cube, which is open: a task, a date of it, and a sample beside its decoding.
        static let cubeTask = 5e-4
        static let cubeStep = 1.5e-4
        static let cubeSample = 3e-9
    }

    /// One for each task of the job, in task order.
    ///
    /// - Parameter places: the place of each scene, if that is known.
    public static func all(of job: RenderPlan, places: [Int?]? = nil) -> [TaskEstimate] {
        let plan = job.plan
        let memory = job.memoryNeed.worker
        let bands = plan.usedBands
        let scenes = zip(plan.scenes, plan.extents).map { sceneCost($0, at: $1, plan, bands) }
        let isCube = plan.cubeBands.count >= plan.scenes.count
        let takesFirst = plan.stopsEarly
        // A table of statistics keeps pixel values only for the fields that cross the edge of a task.
        let bytesPerPixel = plan.fields?.listsPixels == false ? 0.25 : 5
        let zones = plan.zonePlans
        let shared = plan.sharesSteps ? SharedScenes(plan) : nil
        // All periods of a place have the same fields.
        var sharesRead: [TaskPlace: Double] = [:]
        return plan.tasks.map { task in
            let plan = zones[task.zone ?? 0]
            let own = shared?.share(of: task) ?? 1
            let area = plan.grid.bounds(of: task.window)
            let part = plan.fields == nil ? 1 : sharesRead[TaskPlace(task)] ?? plan.shareRead(of: task)
            sharesRead[TaskPlace(task)] = part
            let whole = (area.right - area.left) * (area.top - area.bottom)
            var (input, cost) = (0.0, isCube ? Cost.cubeTask : Cost.task)
            var placed: [Int: Int] = [:]
            for number in task.scenes {
                let extent = plan.extents[number]
                let common = extent.intersection(area).size
                let share =
                    own * part * common / ((extent.right - extent.left) * (extent.top - extent.bottom))
                input += share * scenes[number].bytes
                if let place = places?[number] {
                    placed[place, default: 0] += Int(share * scenes[number].bytes)
                }
                cost += share * scenes[number].seconds + own * (isCube ? Cost.cubeStep : Cost.scene)
                // Under `first`, a scene that fills the task mostly spares those below it.
                if takesFirst, common > 0.999 * whole { break }
            }
            let pixels = part * Double(task.window.count * plan.indices.count)
            return TaskEstimate(
                inputBytes: Int(input), resultBytes: Int(pixels * bytesPerPixel), memory: memory,
                cost: cost + pixels * (isCube && plan.fields != nil ? Cost.cubeSample : Cost.outputPixel),
                bytesByPlace: placed)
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
    private static func sceneCost(_ scene: Scene, at extent: Bounds, _ plan: MosaicPlan, _ names: [String])
        -> (
            bytes: Double, seconds: Double
        )
    {
        plan.bandsRead(of: scene, named: names).reduce((0, 0)) { sum, band in
            let samples = Double(band.grid.columns) * Double(band.grid.rows) * Double(band.sample.bytes)
            if band.chunks != nil {
                // Whole chunks are decoded, however little of them is wanted.
                let wanted = extent.intersection(plan.grid.bounds).size / extent.size
                let waste =
                    wanted > 0 ? plan.share(of: band, at: extent, inside: plan.grid.bounds) / wanted : 1
                return (
                    sum.0 + waste * band.storedBytes,
                    sum.1 + waste * samples * Cost.deflate + Double(band.grid.window.count) * Cost.cubeSample
                )
            }
            let isJpeg = band.file.address.suffix(4).lowercased() == ".jp2"
            return (
                sum.0 + band.storedBytes,
                sum.1 + samples * (isJpeg ? Cost.jpeg2000 : Cost.deflate + Cost.statistic)
            )
        }
    }
}

/// The pixels of a task, which the tasks of other periods share.
struct TaskPlace: Hashable {
    let zone: Int?
    let window: PixelWindow

    init(_ task: MosaicTask) { (zone, window) = (task.zone, task.window) }
}

/// Where periods share steps, the tasks of a place read each scene once, and each pays an equal part.
private struct SharedScenes {
    private let scenesPerTask: [TaskPlace: Double]

    init(_ plan: MosaicPlan) {
        scenesPerTask = Dictionary(grouping: plan.tasks) { TaskPlace($0) }
            .mapValues { Double(Set($0.flatMap(\.scenes)).count) / Double($0.count) }
    }

    /// The part of the cost of its scenes that a task pays.
    func share(of task: MosaicTask) -> Double {
        scenesPerTask[TaskPlace(task), default: 0] / Double(task.scenes.count)
    }
}

extension MosaicPlan {
    /// The part of a task's window whose source blocks are read, about: a small field takes a whole one.
    func shareRead(of task: MosaicTask) -> Double {
        let touched = blocks(of: task).reduce(0) { $0 + ($1.width + 256) * ($1.height + 256) }
        return min(1, Double(touched) / Double(task.window.count))
    }

    /// The bands that a job reads of a scene, its classification among them when the job masks.
    func bandsRead(of scene: Scene, named names: [String]? = nil) -> [Band] {
        let spectral = (names ?? usedBands).compactMap { scene.bands[$0] }
        guard rules.mask != .none, let classification = scene.classification else { return spectral }
        return spectral + [classification]
    }
}

extension MosaicPlan {
    /// The part of a band that is read for a mosaic: whole blocks, as files have them. It exceeds 1 where
    /// chunks hold other dates, too.
    func share(of band: Band, at extent: Bounds, inside job: Bounds) -> Double {
        let common = extent.intersection(job)
        guard !common.isEmpty, !extent.isEmpty else { return 0 }
        // The sizes that Sentinel-2's JPEG 2000 files and most GeoTIFFs have.
        let usual = band.file.address.lowercased().hasSuffix(".jp2") ? 1024.0 : 512
        func part(_ from: Double, _ to: Double, of count: Int, _ chunk: Int?) -> Double {
            let block = chunk.map(Double.init) ?? usual
            let first = (from * Double(count) / block + 1e-6).rounded(.down) * block
            let end = (to * Double(count) / block - 1e-6).rounded(.up) * block
            return min(1, (min(end, Double(count)) - first) / Double(count))
        }
        let (width, height) = (extent.right - extent.left, extent.top - extent.bottom)
        return part(
            (common.left - extent.left) / width, (common.right - extent.left) / width, of: band.grid.columns,
            band.chunks?.columns)
            * part(
                (extent.top - common.top) / height, (extent.top - common.bottom) / height, of: band.grid.rows,
                band.chunks?.rows) * max(1, Double(band.chunks?.depth ?? 1) / Double(scenes.count))
    }
}

extension Band {
    /// Its part of its file; where the size of that is unknown, as if it were not compressed.
    var storedBytes: Double {
        let whole = Double(grid.columns) * Double(grid.rows) * Double(sample.bytes)
        return file.size.map { min(Double(max(0, $0)) / Double(chunks?.count ?? 1), whole) } ?? whole
    }
}
