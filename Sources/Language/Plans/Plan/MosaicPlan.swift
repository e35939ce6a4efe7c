public import Basics
public import Requests

/// The complete specification of a job: grid, scenes, outputs, rules and tasks. It is a pure function of the
/// request and its scenes, and every node renders the same bytes from it.
public struct MosaicPlan: Hashable, Sendable {
    /// The job grid.
    public var grid: Grid
    /// The scenes in compositing priority, which is called plan order.
    public var scenes: [Scene]
    /// Each scene's extent in the job's CRS, in plan order.
    public var extents: [Bounds]
    /// The output layers to compute, once for each mosaic.
    public var layers: [OutputLayer]
    public var rules: RenderRules
    /// Side of a full task in pixels: 512 · 2ⁿ.
    public var taskEdge: Int
    /// Tasks that touch a scene, in an order in which neighbours share source blocks. Cells that no scene
    /// touches have no task: they are empty. With periods, each has its own tasks over the same grid.
    public var tasks: [MosaicTask]
    /// What the plan produces.
    public internal(set) var result: PlanResult
    /// The warnings that do not concern a particular scene.
    public var jobWarnings: [JobWarning]?
    /// The given files, bands and dates that the job does not use, or nil if it uses all.
    public var unused: [UnusedInputs]?

    /// How the values of the outputs are computed. An overview has the computation of its sheets.
    public var computation: PlanResult.Computation {
        switch result {
        case .rasters(let computation), .tables(_, let computation), .overview(let computation, _):
            computation
        case .chunks(_, let periods): PlanResult.Computation(periods: periods)
        }
    }

    /// Whether the tasks shrink finished sheets, and so read no scene.
    public var readsSheets: Bool {
        if case .overview = result { true } else { false }
    }

    /// Is false if the scenes are only placeholders for periods, as in a finished result whose input is
    /// unavailable, or in a mosaic whose sheets search for their own scenes.
    public var hasScenes: Bool { scenes.contains { !$0.isPlaceholder } }

    /// The plan with placeholders for any bands that are decoded lazily (`Scene.outline`).
    public var outline: MosaicPlan {
        var plan = self
        plan.scenes = scenes.map(\.outline)
        return plan
    }

    /// - Parameter isByPeriod: orders tasks by period even if periods share time steps, as older plans do.
    public init(
        grid: Grid, scenes: [Scene], extents: [Bounds], layers: [OutputLayer], rules: RenderRules,
        taskEdge: Int, result: PlanResult = .rasters(.mosaic), isByPeriod: Bool = false
    ) {
        self.grid = grid
        self.scenes = scenes
        self.extents = extents
        self.layers = layers
        self.rules = rules
        self.taskEdge = taskEdge
        self.result = result
        tasks = []
        let bands = usedBands
        let all = Array(scenes.indices)
        let zones = zones
        let areas = hasZones ? zones.map { ($0.grid, $0.scenes, $0.extents) } : [(grid, all, extents)]
        let cutters = areas.enumerated().map { [self] zone, area in
            let (grid, numbers, extents) = area
            let sources = numbers.flatMap { number in bands.compactMap { scenes[number].bands[$0]?.grid } }
            return TaskCutter(
                grid, Array(zip(numbers, extents)), edge: taskEdge,
                TaskOrder(grid, sources: sources, edge: taskEdge), under: fields(inZone: zone), margin: margin
            )
        }
        var newTasks: [MosaicTask] = []
        func add(_ sceneNumbers: [Int], period: String?, name: String? = nil) {
            let sceneNumbers = Set(sceneNumbers)
            for (zone, cutter) in cutters.enumerated() where zones.isEmpty || zones[zone].isActive(in: name) {
                for (window, scenes) in cutter.squares(of: sceneNumbers) {
                    newTasks.append(
                        MosaicTask(
                            number: newTasks.count, window: window, scenes: scenes, period: period,
                            zone: zones.isEmpty ? nil : zone))
                }
            }
        }
        switch computation {
        case .mosaic, .function: add(all, period: nil)
        case .series(var periods):
            for (number, period) in periods.enumerated() {
                let first = newTasks.count
                add(period.scenes, period: period.span == nil ? nil : period.name, name: period.name)
                periods[number].taskCount = newTasks.count - first
                periods[number].taskNumbers = nil
            }
            self.result = result.fromScenes(periods: periods)
        }
        tasks = newTasks
        if sharesSteps || isSeries && hasDeepChunks, !isByPeriod {
            orderByWindow(cutters.map { $0.squares(of: Set(all)).map(\.window) })
        }
    }

    /// Orders tasks by location and then period, so that a node with a range of tasks can reuse time steps.
    ///
    /// - Parameter windows: the task windows of each zone, in order.
    private mutating func orderByWindow(_ windows: [[PixelWindow]]) {
        let ranks = windows.map { Dictionary(uniqueKeysWithValues: zip($0, $0.indices)) }
        let keys = tasks.map { ($0.zone ?? 0, ranks[$0.zone ?? 0][$0.window] ?? 0, $0.number) }
        let mosaics = mosaicsOfTasks
        tasks.sort { keys[$0.number] < keys[$1.number] }
        let numbers = Dictionary(grouping: tasks.indices) { mosaics[tasks[$0].number] }
        for number in tasks.indices { tasks[number].number = number }
        guard case .series(var periods) = computation else { return }
        for mosaic in periods.indices { periods[mosaic].taskNumbers = numbers[mosaic] ?? [] }
        result = result.fromScenes(periods: periods)
    }
}

extension Scene {
    /// Whether it has no bands, and only stands for a period.
    public var isPlaceholder: Bool { outline.bands.isEmpty }
}

/// Divides a grid into square tasks. Each touches a scene and, for zonal statistics, a polygon.
private struct TaskCutter {
    private let grid: Grid
    private let scenes: [(number: Int, extent: Bounds)]
    /// Maps a scene's number in the plan to its indices in `scenes`.
    private let indicesByScene: [Int: [Int]]
    private let edge: Int
    /// A square also gets the scenes within this many pixels.
    private let margin: Int
    private let order: TaskOrder
    /// The cells under fields, or nil to use all cells.
    private let cells: [(column: Int, row: Int)]?

    init(
        _ grid: Grid, _ scenes: [(Int, Bounds)], edge: Int, _ order: TaskOrder, under fields: FieldOutlines?,
        margin: Int
    ) {
        self.margin = margin
        self.grid = grid
        self.scenes = scenes
        self.edge = edge
        self.order = order
        cells = fields?.cells(edge: edge)
        indicesByScene = Dictionary(grouping: scenes.indices) { scenes[$0].0 }
    }

    /// Returns the squares that the wanted scenes touch, in task order, each with the scenes that touch it.
    func squares(of wanted: Set<Int>) -> [(window: PixelWindow, scenes: [Int])] {
        let (columns, rows) = ((grid.columns + edge - 1) / edge, (grid.rows + edge - 1) / edge)
        var touching: [Int: [Int]] = [:]
        for (number, extent) in wanted.flatMap({ indicesByScene[$0] ?? [] }).sorted().map({ scenes[$0] }) {
            let covered = grid.windowCovering(extent).padded(by: margin).intersection(grid.window)
            guard !covered.isEmpty else { continue }
            let (across, down) = (
                covered.x / edge...(covered.endX - 1) / edge, covered.y / edge...(covered.endY - 1) / edge
            )
            let coveredCells =
                cells?.filter { across.contains($0.column) && down.contains($0.row) }
                ?? down.flatMap { row in across.map { ($0, row) } }
            for (column, row) in coveredCells { touching[row * columns + column, default: []].append(number) }
        }
        let ordered = touching.keys.map { cell in
            (cell, order.rank(column: cell % columns, row: cell / columns, columns: columns, rows: rows))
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
    /// The task's index in the plan, from 0.
    public var number: Int
    /// The task's pixels, clipped to the grid at its right and lower edges.
    public var window: PixelWindow
    /// Indices into the plan's scenes, ascending.
    public var scenes: [Int]
    /// The task's period. It is set for formulas over time, which may read scenes of other periods.
    public var period: String?
    /// The task's zone, if the plan has zones. `scenes` is then in that zone's compositing order.
    public var zone: Int?

    public init(number: Int, window: PixelWindow, scenes: [Int], period: String? = nil, zone: Int? = nil) {
        self.period = period
        self.zone = zone
        self.number = number
        self.window = window
        self.scenes = scenes
    }
}
