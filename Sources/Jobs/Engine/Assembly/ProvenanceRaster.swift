import Basics
import Foundation
import Plans
import Platform
import Requests
import Writers

/// Assembles `provenance.tif` from the task results. It records each pixel's source scene, or why the pixel
/// has no value. A time series has one file per period.
struct ProvenanceRaster {
    let job: RenderPlan

    /// Returns the file name, which includes the period in a time series.
    static func name(_ period: MosaicPeriod?) -> String {
        period.map { "provenance_\($0.name).tif" } ?? "provenance.tif"
    }

    func write(_ blobs: TaskBlobs, into folder: OutputFolder, checkCancellation: () throws -> Void) throws
        -> WrittenFile
    {
        let plan = job.plan
        let name = Self.name(plan.period)
        let open = try blobs.opened()
        defer { withExtendedLifetime(open) {} }
        let file = try folder.create(name)
        defer { close(file.descriptor) }
        let writer = try ProvenanceWriter(
            path: folder.temporaryPath(of: name), called: file.path, grid: plan.grid,
            layerNames: plan.layers.map(\.name),
            scenes: plan.scenes.map(\.id))
        let coder = PlaneCoder()
        let scratch = ByteSink()
        for task in plan.tasks {
            try checkCancellation()
            let blob = blobs.blob(task.number)
            let edge = Grid.blockEdge
            let across = (task.window.width + edge - 1) / edge
            for index in plan.layers.indices {
                let layer = blob.layers[index]
                for block in layer.reasons.indices {
                    let x = task.window.x + block % across * edge
                    let y = task.window.y + block / across * edge
                    let window = PixelWindow(x: x, y: y, width: edge, height: edge).intersection(task.window)
                    let reasons: [UInt8] = try decode(
                        layer.reasons[block], window, task, blobs, coder, scratch)
                    let local: [UInt16] = try decode(layer.scenes[block], window, task, blobs, coder, scratch)
                    let (scenes, dates) = numbers(local, task, index: index)
                    try writer.write(scenes, band: index * 3 + 1, window: window)
                    try writer.write(dates, band: index * 3 + 2, window: window)
                    let codes = plane(reasons.count) { ProvenanceWriter.number(of: reasons[$0]) }
                    try writer.write(codes, band: index * 3 + 3, window: window)
                }
            }
        }
        try writer.close()
        return try folder.seal(name)
    }

    private func decode<Value: FixedWidthInteger & UnsignedInteger>(
        _ plane: Blob.Plane, _ window: PixelWindow, _ task: MosaicTask, _ blobs: TaskBlobs,
        _ coder: PlaneCoder,
        _ scratch: ByteSink
    ) throws -> [Value] {
        var values = [Value](repeating: 0, count: window.count)
        try values.withUnsafeMutableBufferPointer { target in
            guard case .compressed(let part) = plane else {
                return try coder.decode(plane, UnsafeRawBufferPointer(start: nil, count: 0), into: target)
            }
            try blobs.withBytes(part, of: task.number, scratch) { try coder.decode(plane, $0, into: target) }
        }
        return values
    }

    /// Maps task-local scene numbers to the plan's numbers and dates. Scene counts are left unchanged.
    private func numbers(_ local: [UInt16], _ task: MosaicTask, index: Int) -> (
        scenes: [UInt16], dates: [UInt16]
    ) {
        guard job.plan.picksScene(ofLayer: index) else {
            return (local, [UInt16](repeating: 0, count: local.count))
        }
        let scenes = [0] + task.scenes.map { UInt16(clamping: $0 + 1) }
        let dates =
            [0]
            + task.scenes.map { number in
                job.plan.scenes[number].acquired.map { UInt16(clamping: Int(($0 / 86_400).rounded(.down))) }
                    ?? 0
            }
        return (plane(local.count) { scenes[Int(local[$0])] }, plane(local.count) { dates[Int(local[$0])] })
    }

    /// Returns the values of `count` pixels. In a debug build, `map` would take several times as long.
    private func plane(_ count: Int, _ value: (Int) -> UInt16) -> [UInt16] {
        [UInt16](unsafeUninitializedCapacity: count) { buffer, filled in
            guard let first = buffer.baseAddress else { return }
            countUp(to: count) { first[$0] = value($0) }
            filled = count
        }
    }
}
