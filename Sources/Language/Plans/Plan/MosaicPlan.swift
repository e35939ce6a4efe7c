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
    public internal(set) var fields: FieldOutlines?
    /// Of tables whose scenes lie on several grids; nil for other plans. Tasks then lie on the grids of their
    /// zones, and `grid`, `extents` and `fields` are a map of the job in degrees.
    public internal(set) var zones: [FieldZone]?
    /// Warnings that are about no scene of the plan; nil without any.
    public var jobWarnings: [JobWarning]?

    /// False for the plan of a result whose scenes are not at hand.
    public var hasScenes: Bool { scenes.contains { !$0.outline.bands.isEmpty } }

    /// The plan with the `outline` of each scene.
    public var outline: MosaicPlan {
        var plan = self
        plan.scenes = scenes.map(\.outline)
        return plan
    }

    /// Side of a block in pixels: the unit of compression, of statistics and of rendering.
    public static let blockEdge = 512

    /// - Parameter isByPeriod: tasks go period by period even where periods share steps, as in stored plans.
    public init(
        grid: Grid, scenes: [Scene], extents: [Bounds], indices: [SpectralIndex], rules: RenderRules,
        taskEdge: Int, periods: [MosaicPeriod]? = nil, fields: FieldOutlines? = nil,
        zones: [FieldZone]? = nil, isByPeriod: Bool = false
    ) {
        self.grid = grid
        self.scenes = scenes
        self.extents = extents
        self.indices = indices
        self.rules = rules
        self.taskEdge = taskEdge
        (self.fields, self.zones) = (fields, zones)
        tasks = []
        let (bands, all) = (usedBands, Array(scenes.indices))
        let cutters =
            (zones?.map { ($0.grid, $0.scenes, $0.extents, $0.fields) } ?? [(grid, all, extents, fields)])
            .map { (grid: Grid, numbers: [Int], extents: [Bounds], fields: FieldOutlines?) in
                let sources = numbers.flatMap { number in bands.compactMap { scenes[number].bands[$0]?.grid }
                }
                return TaskCutter(
                    grid, Array(zip(numbers, extents)), edge: taskEdge,
                    TaskOrder(grid, sources: sources, edge: taskEdge), under: fields)
            }
        var made: [MosaicTask] = []
        func add(_ own: [Int], period: String?, name: String? = nil) {
            let own = Set(own)
            for (zone, cutter) in cutters.enumerated() where zones?[zone].counts(in: name) ?? true {
                for (window, scenes) in cutter.squares(of: own) {
                    made.append(
                        MosaicTask(
                            number: made.count, window: window, scenes: scenes, period: period,
                            zone: zones == nil ? nil : zone))
                }
            }
        }
        if periods == nil { add(all, period: nil) }
        self.periods = periods?.map { period in
            let first = made.count
            add(period.scenes, period: period.span == nil ? nil : period.name, name: period.name)
            var counted = period
            (counted.taskCount, counted.taskNumbers) = (made.count - first, nil)
            return counted
        }
        tasks = made
        if sharesSteps || periods != nil && hasDeepChunks, !isByPeriod {
            orderByPlace(cutters.map { $0.squares(of: Set(all)).map(\.window) })
        }
    }

    /// Puts all periods of a place behind each other, so that whoever takes a range of tasks has their steps.
    ///
    /// - Parameter windows: of each zone, in their order.
    private mutating func orderByPlace(_ windows: [[PixelWindow]]) {
        let places = windows.map { Dictionary(uniqueKeysWithValues: zip($0, $0.indices)) }
        let keys = tasks.map { ($0.zone ?? 0, places[$0.zone ?? 0][$0.window] ?? 0, $0.number) }
        let mosaics = mosaicsOfTasks
        tasks.sort { keys[$0.number] < keys[$1.number] }
        let numbers = Dictionary(grouping: tasks.indices) { mosaics[tasks[$0].number] }
        for number in tasks.indices { tasks[number].number = number }
        periods = periods?.enumerated().map { mosaic, period in
            var period = period
            period.taskNumbers = numbers[mosaic] ?? []
            return period
        }
    }
}

/// Cuts a grid in squares and keeps those that a scene touches, and a field if there are any.
private struct TaskCutter {
    private let grid: Grid
    private let scenes: [(number: Int, extent: Bounds)]
    /// Where each number is in `scenes`.
    private let places: [Int: [Int]]
    private let edge: Int
    private let order: TaskOrder
    /// Those under fields; nil: all count.
    private let cells: [(column: Int, row: Int)]?

    init(_ grid: Grid, _ scenes: [(Int, Bounds)], edge: Int, _ order: TaskOrder, under fields: FieldOutlines?)
    {
        (self.grid, self.scenes, self.edge, self.order) = (grid, scenes, edge, order)
        cells = fields?.cells(edge: edge)
        places = Dictionary(grouping: scenes.indices) { scenes[$0].0 }
    }

    /// The squares of some of the scenes, in the order of their tasks, each with those that touch it.
    func squares(of wanted: Set<Int>) -> [(window: PixelWindow, scenes: [Int])] {
        let (columns, rows) = ((grid.columns + edge - 1) / edge, (grid.rows + edge - 1) / edge)
        var touching: [Int: [Int]] = [:]
        for (number, extent) in wanted.flatMap({ places[$0] ?? [] }).sorted().map({ scenes[$0] }) {
            let covered = grid.windowCovering(extent).intersection(grid.window)
            guard !covered.isEmpty else { continue }
            let (across, down) = (
                covered.x / edge...(covered.endX - 1) / edge, covered.y / edge...(covered.endY - 1) / edge
            )
            let own =
                cells?.filter { across.contains($0.column) && down.contains($0.row) }
                ?? down.flatMap { row in across.map { ($0, row) } }
            for (column, row) in own { touching[row * columns + column, default: []].append(number) }
        }
        let ordered = touching.keys.map { cell in
            (cell, order.place(column: cell % columns, row: cell / columns, columns: columns, rows: rows))
        }
        return ordered.sorted { $0.1 < $1.1 }.map { cell, _ in
            let square = PixelWindow(
                x: cell % columns * edge, y: cell / columns * edge, width: edge, height: edge)
            return (square.intersection(grid.window), touching[cell, default: []])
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
    /// The number of its zone, in a plan that has any; its scenes are then in that zone's order.
    public var zone: Int?

    public init(number: Int, window: PixelWindow, scenes: [Int], period: String? = nil, zone: Int? = nil) {
        (self.period, self.zone) = (period, zone)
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
    /// true: the scenes are in the order that the composites pick from, and the formulas over time beside
    /// them order each pass for themselves. nil otherwise.
    public var keepsOrder: Bool?
    /// Outputs that are bands, and no reflectance: a gap in another band is none in theirs. Sorted; nil where
    /// that changes nothing.
    public var loneBands: [String]?
    /// Bands that are masks, and which these do not hide. Sorted; nil without any.
    public var maskBands: [String]?
    /// By their names; nil without any.
    public var models: [String: PlannedModel]?
    /// nil where no formula has `season_day`.
    public var season: SeasonStart?
    /// Of a table; nil where it has the usual columns alone.
    public var areas: AreaRules?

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
