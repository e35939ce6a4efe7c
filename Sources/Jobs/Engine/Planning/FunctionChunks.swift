import Basics
public import Formats
import Functions
public import Plans
import Projection
import Render
public import Requests
import Threads

/// Renders single chunks of a function's input outside a job: the small window on which a client tries the
/// function, and whole chunks for debugging (Functions.md).
public struct FunctionChunks {
    /// The side of the probe's window without its margin.
    private static let sampleSide = 64
    /// The most windows that are rendered in search of data.
    private static let attempts = 8

    /// A plan with the job's chunks, whose function has neither code nor outputs.
    public let plan: MosaicPlan
    private let function: PlannedFunction
    private let sources: any SourceOpener

    /// - Parameter input: the plan of the job without its function.
    /// - Throws: `PlanError` if the job would have too many chunks.
    public init(_ input: MosaicPlan, of request: MosaicRequest, from sources: any SourceOpener) throws {
        let input = try input.estimatingAreaStatistics(from: sources)
        function = PlannedFunction(input: input, of: request)
        plan = try input.applying(function, giving: [])
        self.sources = sources
    }

    /// Returns a small window with data as a chunk, and the chunk of the job in which it begins.
    ///
    /// - Throws: `RasterError` if a source cannot be read; `MemoryShortage`.
    public func sample() throws -> (bytes: [UInt8], task: MosaicTask) {
        var best: (bytes: [UInt8], task: MosaicTask, fraction: Double)?
        for task in try candidates() where best?.fraction ?? 0 < 0.25 {
            let pixels = task.window.padded(by: plan.margin).count
            let size = 4 * pixels * plan.chunkPlanes
            var bytes: [UInt8] = []
            let fraction = try MemoryAccount.holding(3 * size, for: "a sample for the function") {
                try write(task) { bytes += $0 }
            }
            if fraction > best?.fraction ?? -1 {
                best = (bytes, chunk(of: plan.tasks[task.number], at: task.window), fraction)
            }
        }
        guard let best else { throw EngineError("no scene overlaps the area, so the function has no input") }
        return (best.bytes, best.task)
    }

    /// Returns the chunk that contains a point in degrees, as a task.
    ///
    /// - Throws: `RequestError` if there is none.
    public func task(longitude: Double, latitude: Double) throws -> MosaicTask {
        for (zone, part) in plan.zonePlans.enumerated() {
            let transform = try CoordinateTransform(from: .wgs84, to: part.grid.crs)
            guard
                let pixel = transform.point(x: longitude, y: latitude, on: part.grid).flatMap(
                    part.grid.pixel),
                let task = plan.tasks.first(where: { $0.zone ?? 0 == zone && $0.window.contains(pixel) })
            else { continue }
            return chunk(of: task, at: pixel)
        }
        throw RequestError(
            "the job has no chunk at \(longitude),\(latitude); give longitude first, then latitude")
    }

    /// Cuts a task down to its first chunk that touches a window.
    private func chunk(of task: MosaicTask, at window: PixelWindow) -> MosaicTask {
        var chunk = task
        chunk.window =
            function.chunks(of: task.window).first { !$0.intersection(window).isEmpty } ?? task.window
        return chunk
    }

    /// Passes the input of a task to `output`, piece by piece.
    ///
    /// - Returns: the fraction of its pixels that have a value at any time.
    @discardableResult
    public func write(_ task: MosaicTask, to output: (UnsafeRawBufferPointer) throws -> Void) throws -> Double
    {
        var single = plan
        single.tasks = [MosaicTask(number: 0, window: task.window, scenes: task.scenes, zone: task.zone)]
        let context = RenderContext(
            plan: single, cache: BlockCache(limit: 64 << 20), sources: sources,
            resources: RenderResources(seriesBytes: 64 << 20))
        let ahead = ReadAhead([context])
        ahead?.add(context.plan.tasks.indices)
        return try TaskRenderer(context, ahead: ahead).write(chunk: 0, to: output)
    }

    /// Returns small windows in the tasks with the most scenes, inside the clip and under the fields.
    private func candidates() throws -> [MosaicTask] {
        let middle = plan.grid.window
        func rank(_ task: MosaicTask) -> (Int, Int, Int, Int) {
            let distance =
                abs(task.window.x + task.window.endX - middle.width)
                + abs(task.window.y + task.window.endY - middle.height)
            return (-task.scenes.count, -task.window.count, distance, task.number)
        }
        var found = [[MosaicTask]]()
        var clips = [Int?: ClipMask]()
        for task in plan.tasks.sorted(by: { rank($0) < rank($1) }) where found.count < Self.attempts {
            let area = plan.blocks(of: task).first ?? task.window
            var kept: [Int]?
            if let text = plan.rules.clip {
                let clip = try clips[task.zone] ?? ClipMask(geoJSON: text, grid: plan.grid(of: task))
                clips[task.zone] = clip
                let mask = try clip.plane(area)
                guard mask.contains(1) else { continue }
                kept = mask.indices.filter { mask[$0] == 1 }
            }
            // The middle comes first, and then points towards the corners.
            let points = [(2, 2), (1, 1), (3, 3), (1, 3), (3, 1)].map { across, down -> (Int, Int) in
                guard let kept else { return (area.height * down / 4, area.width * across / 4) }
                return kept[kept.count * (3 * down + across) / 16].quotientAndRemainder(
                    dividingBy: area.width)
            }
            found.append(
                points.map { row, column in
                    let whole = task.window
                    let side = min(Self.sampleSide, function.chunkSide)
                    var small = task
                    small.window = PixelWindow(
                        x: max(whole.x, min(area.x + column - side / 2, whole.endX - side)),
                        y: max(whole.y, min(area.y + row - side / 2, whole.endY - side)), width: side,
                        height: side
                    ).intersection(whole)
                    return small
                })
        }
        var seen: Set<MosaicTask> = []
        return Array(
            (0..<5).flatMap { attempt in found.map { $0[attempt] } }.filter { seen.insert($0).inserted }
                .prefix(
                    Self.attempts))
    }
}
