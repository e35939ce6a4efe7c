import Cluster
import Engine
public import Mosaic
import Raster

/// The tasks of a job as they lie on the map.
public struct JobGrid: Sendable {
    public let grid: Grid
    public let taskEdge: Int
    /// Of each file of values; named as it is.
    public let indices: [SpectralIndex]
    /// For each of `indices` the period that it shows; empty without periods.
    public let periods: [String]
    /// For each task the period whose mosaic it is a part of; empty without periods.
    public let taskPeriods: [String]
    public let windows: [PixelWindow]
    /// For each task its corners from the upper left, clockwise: longitude, latitude; empty where the globe
    /// has no place for one.
    public let outlines: [[Double]]
    /// Degrees: west, south, east, north; nil when a part of the grid has no place on the globe.
    public let area: Area?
    /// In plan order.
    public let scenes: [JobPreview.Footprint]
    /// What planning noticed.
    public let warnings: [JobWarning]
    /// What expressions show, by their names.
    public internal(set) var captions: [String: String] = [:]
    /// The outputs in which a positive value is a loss.
    public internal(set) var reversedChanges: Set<String> = []
    /// The periods that they name.
    public let brackets: [DateRange]
    /// Where the files lie that a large mosaic is cut into; nil for other ones.
    var sheets: SheetLayout?
    /// How many pixels of the finest files make a side of one of `grid`.
    public var finestScale: Int { sheets?.scale ?? 1 }
    /// The grid of the finest files.
    public var mosaicGrid: Grid { sheets?.whole ?? grid }
    /// The side of a sheet in its pixels; nil without sheets.
    public var sheetSide: Int? { sheets?.side }

    /// - Throws: `RasterError` when PROJ knows no way from the grid's system to degrees.
    init(_ plan: MosaicPlan) throws {
        (grid, taskEdge, indices) = (plan.grid, plan.taskEdge, plan.outputs)
        periods = (indices.isEmpty ? [] : plan.periods ?? []).flatMap {
            Array(repeating: $0.name, count: plan.indices.count)
        }
        scenes = try JobPreview.Footprint.all(of: plan)
        taskPeriods = plan.mosaicsOfTasks.compactMap { plan.periods?[$0].name }
        (warnings, brackets) = (plan.findings, plan.timeline.brackets)
        windows = plan.tasks.map(\.window)
        var outlines = [[Double]](repeating: [], count: windows.count)
        for (crs, tasks) in Dictionary(grouping: plan.tasks, by: { plan.grid(of: $0).crs }) {
            let bounds = tasks.map { plan.grid(of: $0).bounds(of: $0.window) }
            var x = bounds.flatMap { [$0.left, $0.right, $0.right, $0.left] }
            var y = bounds.flatMap { [$0.top, $0.top, $0.bottom, $0.bottom] }
            try CoordinateTransform(from: crs, to: .wgs84).transform(x: &x, y: &y)
            for (place, task) in tasks.enumerated() {
                let corners = (0..<4).flatMap { [x[place * 4 + $0], y[place * 4 + $0]] }
                guard !corners.contains(where: \.isNaN) else { continue }
                outlines[task.number] = corners.map { ($0 * 1e6).rounded() / 1e6 }
            }
        }
        self.outlines = outlines
        switch Result(catching: { try Area(covering: plan.grid.bounds, in: plan.grid.crs) }) {
        case .success(let area): self.area = area
        case .failure: area = nil
        }
    }
}
