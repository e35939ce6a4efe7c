public import Basics
import CKernels
public import Functions
public import Plans
import Platform
import Projection
public import Requests
import Writers

/// Renders the tasks of a job with a user's function: it renders the input of a chunk period by period,
/// streams it to the function's process, and encodes the planes that come back (Functions.md).
extension TaskRenderer {
    /// An input that cannot be read. It ends the transfer of its chunk.
    private struct Unreadable: Error { let failures: [RasterError] }

    /// Renders a task of a plan with a function. If a source fails, the result has its errors and no blob.
    ///
    /// - Returns: nil when it was cancelled.
    /// - Throws: `FunctionFailure`, with the position of the chunk.
    public func render(
        _ task: MosaicTask, calling session: FunctionSession, progress: (Double) -> Void,
        isCancelled: () -> Bool
    ) throws -> RenderedTask? {
        guard let input = planContext.input, case .function(let function) = plan.computation else {
            preconditionFailure("the plan has no function")
        }
        let chunk = input.chunks[task.number]
        if let failure = switchToZone(task.zone) { throw failure }
        let clipMask = try blocks.clipMask(of: chunk.inner)
        guard clipMask?.contains(1) != false, !chunk.tasks.isEmpty else {
            return try encode(task, clipMask: clipMask) { _, plane in
                plane.reasons.update(repeating: Reason.outside.rawValue, count: plane.count)
                plane.values.update(repeating: .nan, count: plane.count)
            }
        }
        var split: SplitChunk?
        do {
            return try withoutActuallyEscaping(isCancelled) { isCancelled in
                let limits = FunctionProcess.Limits(
                    bytes: function.memoryLimit(for: task.window), mayGrow: function.allowance == nil,
                    seconds: function.timeout,
                    isStopped: isCancelled)
                return try session.withProcess(for: function, limits) { process in
                    split = try SplitChunk(
                        chunk, of: function, outputCount: plan.layers.count,
                        file: blocks.context.resources.spill)
                    let properties = input.properties(of: chunk)
                    if split == nil {
                        try ChunkMessage(chunk.inner, of: chunk, properties: properties, for: function).bytes
                            .withUnsafeBytes(process.send)
                    }
                    let reasons = try write(
                        chunk, of: input, function, progress: progress, isCancelled: isCancelled
                    ) {
                        try split?.add($0) ?? process.send($0)
                    }
                    try split?.compute(in: process, properties: properties, progress: progress)
                        ?? process.awaitResult(planes: plan.layers.count)
                    return try encode(task, clipMask: clipMask) { output, plane in
                        let target = UnsafeMutableRawBufferPointer(
                            start: plane.values, count: 4 * plane.count)
                        try split?.read(into: target) ?? process.read(into: target)
                        let step = function.steps.firstIndex { $0.period == output.result?.period }
                        arb_settle_result(
                            plane.values, reasons.all, step.map { reasons.steps[$0] } ?? reasons.all,
                            plane.reasons, plane.count)
                    }
                }
            }
        } catch is CancellationError {
            return nil
        } catch let unreadable as Unreadable {
            sink.truncate()
            return RenderedTask(blob: sink, counts: [], failures: unreadable.failures)
        } catch let failure as FunctionFailure {
            var failed = task
            failed.window = split?.current?.offset(x: task.window.x, y: task.window.y) ?? task.window
            throw try located(failure, at: failed)
        }
    }

    /// Renders a task of an overview from the finished sheets.
    ///
    /// - Parameter read: returns the planes of an output in a window of the overview.
    public func render(_ task: MosaicTask, fromSheets read: (OutputLayer, PixelWindow) throws -> [Float])
        throws -> RenderedTask?
    {
        let period = plan.period(ofMosaic: plan.mosaicsOfTasks[task.number])
        return try encode(task, clipMask: nil) { output, plane in
            let values = try read(period.map(output.during) ?? output, task.window)
            plane.values.update(from: values, count: plane.depth * plane.count)
            plane.reasons.update(repeating: Reason.valid.rawValue, count: plane.count)
            arb_nodata(plane.values, plane.reasons, plane.count)
        }
    }

    /// Writes a chunk as a `ChunkMessage` and its planes.
    ///
    /// - Returns: the fraction of the chunk's pixels, without its margin, that have a value at any time.
    /// - Throws: `RasterError` if a source cannot be read, and what `output` throws.
    public func write(chunk number: Int, to output: (UnsafeRawBufferPointer) throws -> Void) throws -> Double
    {
        guard let input = planContext.input, case .function(let function) = plan.computation else {
            preconditionFailure("the plan has no function")
        }
        let chunk = input.chunks[number]
        if let failure = switchToZone(chunk.zone) { throw failure }
        try ChunkMessage(chunk.inner, of: chunk, properties: input.properties(of: chunk), for: function).bytes
            .withUnsafeBytes(output)
        do {
            let all = try write(
                chunk, of: input, function, progress: { _ in }, isCancelled: { false },
                to: output
            ).all
            return Double(arb_count_reason(all, Reason.valid.rawValue, all.count)) / Double(all.count)
        } catch let unreadable as Unreadable {
            throw unreadable.failures[0]
        }
    }

    /// Renders the planes of a chunk, time by time.
    ///
    /// - Returns: the reasons of the input's pixels without the margin, for each time and merged over all
    ///   times.
    private func write(
        _ chunk: FunctionInput.Chunk, of input: FunctionInput, _ function: PlannedFunction,
        progress: (Double) -> Void, isCancelled: () -> Bool,
        to output: (UnsafeRawBufferPointer) throws -> Void
    ) throws -> (steps: [[UInt8]], all: [UInt8]) {
        let window = chunk.window
        let inner = chunk.inner
        let depth = function.inputPlanes / function.steps.count
        let outside = [UInt8](repeating: Reason.outside.rawValue, count: inner.count)
        var values = [Float](repeating: .nan, count: depth * window.count)
        var steps = [[UInt8]]()
        var all = outside
        var fillCount = 0
        for (index, number) in chunk.steps.enumerated() {
            var reasons = outside
            if let number {
                let task = input.plan.tasks[number]
                let ignore: (Double) -> Void = { _ in }
                let (failures, changed) = try withBlocks(
                    of: task, progress: ignore, isCancelled: isCancelled
                ) { next in
                    try task.window.blocks.flatMap { part -> [RasterError] in
                        guard let block = next() else { throw CancellationError() }
                        defer { block.recycle() }
                        block.copy(part, into: &values, of: window, merging: &reasons, of: inner)
                        return block.failures
                    }
                }
                fillCount += assumedFillCount
                ahead?.finished(number)
                guard failures.isEmpty, changed.isEmpty else {
                    throw Unreadable(failures: changed + failures)
                }
                arb_merge_reasons(reasons, &all, inner.count, 1)
            } else {
                values = [Float](repeating: .nan, count: values.count)
            }
            try values.withUnsafeBytes(output)
            steps.append(reasons)
            progress(0.5 * Double(index + 1) / Double(chunk.steps.count))
        }
        assumedFillCount = fillCount
        return (steps, all)
    }

    /// Encodes a task whose outputs `fillPlane` provides in their order. A raster is compressed before the
    /// next one is read, so that only one is in memory.
    ///
    /// - Parameter clipMask: has 1 for each pixel inside the clip, if there is a clip.
    private func encode(
        _ task: MosaicTask, clipMask: [UInt8]?, _ fillPlane: (OutputLayer, FinishedPlane) throws -> Void
    ) throws -> RenderedTask? {
        let window = task.window
        func plane(_ output: OutputLayer) throws -> FinishedPlane {
            var plane = FinishedPlane(
                depth: output.planeCount, count: window.count, provenance: false, from: blocks.pool)
            do { try fillPlane(output, plane) } catch {
                plane.recycle()
                throw error
            }
            if let clipMask, clipMask.contains(0) { plane.cut(to: clipMask) }
            return plane
        }
        guard !plan.makesTables, receiver == nil else {
            var whole = RenderedBlock(planes: [], failures: [])
            defer { whole.recycle() }
            for output in plan.layers { whole.planes.append(try plane(output)) }
            return build(task) { whole.part($0.offset(x: -window.x, y: -window.y), columns: window.width) }
        }
        let reserved = beginBlob(of: window)
        let layers = try plan.layers.map { output in
            let finished = try plane(output)
            let builder = builder(of: output, window)
            defer { finished.recycle() }
            builder.add(finished, at: window.offset(x: -window.x, y: -window.y), planeCoder, to: sink)
            builder.closeRow(height: window.height, to: sink)
            builder.finish(to: sink)
            return builder.encoded
        }
        return finishBlob(of: window, layers, reserved: reserved, failures: [])
    }

    /// Adds the chunk's bounding box to an error, and how to run that chunk again.
    private func located(_ failure: FunctionFailure, at task: MosaicTask) throws -> FunctionFailure {
        let grid = plan.grid(of: task)
        let bounds = grid.bounds(of: task.window)
        let area = try Area(covering: bounds, in: grid.crs)
        var (x, y) = ([bounds.centre.x], [bounds.centre.y])
        try CoordinateTransform(from: grid.crs, to: .wgs84).transform(x: &x, y: &y)
        func text(_ degrees: [Double]) -> String {
            degrees.map { "\(($0 * 1e6).rounded() / 1e6)" }.joined(separator: ",")
        }
        let centre = text([x[0].remainder(dividingBy: 360), y[0]])
        var located = failure
        located.description =
            "\(FunctionFailure.chunkPrefix) \(text([area.west, area.south, area.east, area.north])): "
            + "\(failure.description.prefix(200)). To rerun this chunk, pass the job's options to: "
            + "\(FunctionFailure.rerunCommand) \(centre), or to ab.chunk(at=(\(centre)))"
        return located
    }
}

extension RenderedBlock {
    /// Copies the block at `part` into the planes of a larger window, and merges its reasons into a smaller
    /// one.
    fileprivate func copy(
        _ part: PixelWindow, into values: inout [Float], of window: PixelWindow,
        merging reasons: inout [UInt8], of inner: PixelWindow
    ) {
        let common = part.intersection(inner)
        let sources = planes.flatMap { plane in (0..<plane.depth).map { plane.values + $0 * plane.count } }
        values.withUnsafeMutableBufferPointer { values in
            for (number, source) in sources.enumerated() {
                let target =
                    values.baseAddress! + number * window.count + (part.y - window.y) * window.width + part.x
                    - window.x
                for row in 0..<part.height {
                    (target + row * window.width).update(from: source + row * part.width, count: part.width)
                }
            }
        }
        guard !common.isEmpty else { return }
        reasons.withUnsafeMutableBufferPointer { reasons in
            for plane in planes {
                for row in common.y..<common.endY {
                    arb_merge_reasons(
                        plane.reasons + (row - part.y) * part.width + common.x - part.x,
                        reasons.baseAddress! + (row - inner.y) * inner.width + common.x - inner.x,
                        common.width, 1)
                }
            }
        }
    }

    /// Returns a copy of a window of the block, which is `columns` wide. The caller recycles it.
    fileprivate func part(_ window: PixelWindow, columns: Int) -> RenderedBlock {
        let parts = planes.map { plane in
            let part = FinishedPlane(depth: 1, count: window.count, provenance: false, from: plane.pool)
            for row in 0..<window.height {
                let (from, to) = ((window.y + row) * columns + window.x, row * window.width)
                (part.values + to).update(from: plane.values + from, count: window.width)
                (part.reasons + to).update(from: plane.reasons + from, count: window.width)
            }
            return part
        }
        return RenderedBlock(planes: parts, failures: [])
    }
}
