public import Mosaic

/// A look at some of the values that a plan's outputs are going to have.
public enum OutputSample {
    /// Pixels a side.
    private static let side = 128
    /// Places that are tried until each output has values.
    private static let attempts = 3

    /// The values of each index in the middle of the tasks with the most scenes; none where nothing can be
    /// read.
    ///
    /// - Throws: `RasterError` when the plan's clip cannot be read.
    public static func values(of plan: MosaicPlan, from sources: any SourceOpener) throws -> [[Double]] {
        let renderer = try BlockRenderer(
            RenderContext(
                plan: plan, cache: BlockCache(limit: 64 << 20), sources: sources, resources: .probing))
        var found = plan.indices.map { _ in [Double]() }
        let mosaics = plan.mosaicsOfTasks
        let deepest = plan.tasks.sorted {
            ($1.scenes.count, mosaics[$0.number], $0.number) < (
                $0.scenes.count, mosaics[$1.number], $1.number
            )
        }
        for task in deepest.prefix(attempts) where found.contains(where: \.isEmpty) {
            let own = task.window
            let window = PixelWindow(
                x: own.x + (own.width - side) / 2, y: own.y + (own.height - side) / 2, width: side,
                height: side
            ).intersection(own)
            let picture = renderer.render(window, of: task, rows: 0..<window.height)
            defer { picture.giveBack() }
            for failure in picture.failures { ReadWatch.note(failure) }
            for (number, plane) in picture.planes.enumerated() where found[number].isEmpty {
                let values = UnsafeBufferPointer(start: plane.values, count: plane.count)
                found[number] += values.lazy.filter(\.isFinite).map(Double.init)
            }
        }
        return found
    }
}
