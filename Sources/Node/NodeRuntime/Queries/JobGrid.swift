public import Basics
import Cluster
public import NodeState
package import Plans
import Projection
public import Requests

/// Describes a job's pixel grid, tasks, scenes and outputs for display on a map.
public struct JobGrid: Sendable {
    public let grid: Grid
    public let taskEdge: Int
    /// The output layers, each named after its raster file.
    public let layers: [OutputLayer]
    /// The period of each layer in `layers`. It is empty if the job has no periods.
    public let periods: [String?]
    /// The period of each task's mosaic. It is empty if the job has no periods.
    public let taskPeriods: [String]
    public let windows: [PixelWindow]
    /// The vertices of each task as longitude and latitude, clockwise from the upper left. An outline is
    /// empty if a vertex cannot be transformed.
    public let outlines: [[Double]]
    /// The bounding box in degrees, or nil if part of the grid cannot be transformed.
    public let area: Area?
    /// The footprints of the scenes, in the order of the plan.
    public let scenes: [JobPreview.Footprint]
    /// The warnings from planning.
    public let warnings: [JobWarning]
    /// The captions of the expressions, by output name.
    public package(set) var captions: [String: String] = [:]
    /// The outputs in which a positive value is a loss.
    public package(set) var reversedChanges: Set<String> = []
    /// The date ranges that the expressions refer to.
    public let brackets: [DateRange]
    /// The layout of the files (sheets) into which a large mosaic is split, if it is.
    package var sheets: SheetLayout?
    /// The width of a pixel of `grid` in full-resolution pixels.
    public var finestScale: Int { sheets?.scale ?? 1 }
    /// The full-resolution grid.
    public var mosaicGrid: Grid { sheets?.whole ?? grid }
    /// The side of a sheet in its pixels; nil without sheets.
    public var sheetSide: Int? { sheets?.side }

    /// - Throws: `RasterError` when PROJ cannot transform the grid's CRS to degrees.
    package init(_ plan: MosaicPlan) throws {
        grid = plan.grid
        taskEdge = plan.taskEdge
        layers = plan.outputs
        let results = layers.map { $0.result?.period }
        periods =
            results.contains { $0 != nil }
            ? results
            : (layers.isEmpty ? [] : plan.periods).flatMap {
                Array(repeating: $0.name, count: plan.layers.count)
            }
        scenes = try JobPreview.Footprint.all(of: plan)
        taskPeriods = plan.mosaicsOfTasks.compactMap { plan.period(ofMosaic: $0)?.name }
        warnings = plan.mergedWarnings
        brackets = plan.timeline.brackets
        windows = plan.tasks.map(\.window)
        var outlines = [[Double]](repeating: [], count: windows.count)
        for (crs, tasks) in Dictionary(grouping: plan.tasks, by: { plan.grid(of: $0).crs }) {
            let bounds = tasks.map { plan.grid(of: $0).bounds(of: $0.window) }
            var x = bounds.flatMap { [$0.left, $0.right, $0.right, $0.left] }
            var y = bounds.flatMap { [$0.top, $0.top, $0.bottom, $0.bottom] }
            try CoordinateTransform(from: crs, to: .wgs84).transform(x: &x, y: &y)
            for (index, task) in tasks.enumerated() {
                let first = index * 4
                let corners: [Double] = (first..<first + 4).flatMap { [x[$0], y[$0]] }
                guard !corners.contains(where: \.isNaN) else { continue }
                outlines[task.number] = corners.map { ($0 * 1e6).rounded() / 1e6 }
            }
        }
        self.outlines = outlines
        // A grid that extends beyond the globe has no bounding box in degrees.
        area = try? Area(covering: plan.grid.bounds, in: plan.grid.crs)
    }
}
