/// All that decides a mosaic: grid, scenes in order, indices, rules and tasks. A pure function of a request
/// and the scenes found for it; every node that holds a plan makes the same bytes from it.
public struct MosaicPlan: Codable, Hashable, Sendable {
    /// The job grid.
    public var grid: Grid
    /// In plan order: the order in which `first`-like rules look at them.
    public var scenes: [Scene]
    /// Each scene's extent in the job's CRS, in plan order.
    public var extents: [Bounds]
    /// One output each.
    public var indices: [SpectralIndex]
    public var rules: RenderRules
    /// Side of a full task in pixels: 512 · 2ⁿ.
    public var taskEdge: Int
    /// Tasks that touch a scene, in an order in which neighbours share source blocks. Cells that no scene
    /// touches have no task: they are empty. With periods, each has its own tasks over the same grid.
    public var tasks: [MosaicTask]
    /// The earliest first, each with at least one scene; nil: one mosaic of all scenes.
    public internal(set) var periods: [MosaicPeriod]?
    /// Of a job that makes tables in place of mosaics. Only cells under a field have tasks.
    public private(set) var fields: FieldOutlines?
    /// Warnings that are about no scene of the plan; nil without any.
    public var jobWarnings: [JobWarning]?

    /// Side of a block in pixels: the unit of compression, of statistics and of rendering.
    public static let blockEdge = 512

    public init(
        grid: Grid, scenes: [Scene], extents: [Bounds], indices: [SpectralIndex], rules: RenderRules,
        taskEdge: Int, periods: [MosaicPeriod]? = nil, fields: FieldOutlines? = nil
    ) {
        self.grid = grid
        self.scenes = scenes
        self.extents = extents
        self.indices = indices
        self.rules = rules
        self.taskEdge = taskEdge
        self.fields = fields
        tasks = []
        let sources = scenes.flatMap { scene in usedBands.compactMap { scene.bands[$0]?.grid } }
        let order = TaskOrder(grid, sources: sources, edge: taskEdge)
        guard let periods else {
            tasks = MosaicPlan.tasks(grid: grid, extents: extents, edge: taskEdge, order, under: fields)
            return
        }
        self.periods = periods.map { period in
            let own = MosaicPlan.tasks(
                grid: grid, extents: period.scenes.map { extents[$0] }, edge: taskEdge, order,
                under: fields)
            let first = tasks.count
            tasks += own.map { task in
                MosaicTask(
                    number: first + task.number, window: task.window,
                    scenes: task.scenes.map { period.scenes[$0] },
                    period: period.span == nil ? nil : period.name)
            }
            var counted = period
            counted.taskCount = own.count
            return counted
        }
    }

    /// Cuts the grid in squares of `edge` pixels and keeps those that a scene touches, and a field if there
    /// are any.
    private static func tasks(
        grid: Grid, extents: [Bounds], edge: Int, _ order: TaskOrder, under fields: FieldOutlines?
    ) -> [MosaicTask] {
        let columns = (grid.columns + edge - 1) / edge
        let rows = (grid.rows + edge - 1) / edge
        var scenes: [Int: [Int]] = [:]
        for (index, extent) in extents.enumerated() {
            let covered = grid.windowCovering(extent).intersection(grid.window)
            guard !covered.isEmpty else { continue }
            for row in covered.y / edge...(covered.endY - 1) / edge {
                for column in covered.x / edge...(covered.endX - 1) / edge {
                    scenes[row * columns + column, default: []].append(index)
                }
            }
        }
        func window(_ cell: Int) -> PixelWindow {
            PixelWindow(x: cell % columns * edge, y: cell / columns * edge, width: edge, height: edge)
                .intersection(grid.window)
        }
        let wanted = scenes.keys.filter { fields?.touch(window($0)) ?? true }
        let cells = wanted.map { cell in
            (cell, order.place(column: cell % columns, row: cell / columns, columns: columns, rows: rows))
        }
        return cells.sorted { $0.1 < $1.1 }.enumerated().map { number, cell in
            MosaicTask(number: number, window: window(cell.0), scenes: scenes[cell.0, default: []])
        }
    }
}

/// The unit of work: a square of the job grid and the scenes that touch it.
public struct MosaicTask: Codable, Hashable, Sendable {
    /// Place in the plan's order, from 0.
    public var number: Int
    /// Clipped to the grid at its right and lower edges.
    public var window: PixelWindow
    /// Indices into the plan's scenes, ascending.
    public var scenes: [Int]
    /// The name of its period, where formulas over time also read the scenes of others.
    public var period: String?

    public init(number: Int, window: PixelWindow, scenes: [Int], period: String? = nil) {
        self.period = period
        self.number = number
        self.window = window
        self.scenes = scenes
    }
}

/// The rules of a request that decide pixels.
public struct RenderRules: Codable, Hashable, Sendable {
    public var select: SelectionRule
    public var mask: MaskRule
    /// Pixels of the job grid by which masked areas grow.
    public var maskBuffer: Double
    public var clamp: ClampRule
    public var resampling: Resampling
    /// nil: all samples.
    public var averaging: AveragingRule?
    /// GeoJSON text whose polygons cut the mosaic; nil: no cut.
    public var clip: String?
    /// Whether blobs say which scene gave each pixel.
    public var provenance: Bool
    /// What decides between scenes for all outputs; nil: each index for itself.
    public var guide: GuideIndex?
    /// What an observation has to meet; nil: nothing.
    public var condition: SceneCondition?
    /// nil where neither months nor formulas over time need them.
    public var time: TimeRules?
    /// Rasters without a date, by their names; nil without any.
    public var layers: [String: Band]?
    /// Codes and names of indices that are bands under this very name, sorted; nil without any.
    public var ownBands: [String]?

    public init(
        select: SelectionRule = .first, mask: MaskRule = .automatic, maskBuffer: Double = 0,
        clamp: ClampRule = .zero, resampling: Resampling = .bilinear,
        averaging: AveragingRule? = nil, clip: String? = nil, provenance: Bool = false,
        guide: GuideIndex? = nil
    ) {
        self.select = select
        self.mask = mask
        self.maskBuffer = maskBuffer
        self.clamp = clamp
        self.resampling = resampling
        self.averaging = averaging
        self.clip = clip
        self.provenance = provenance
        self.guide = guide
    }
}
