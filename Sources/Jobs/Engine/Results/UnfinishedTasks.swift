import Basics
import Plans
import Requests
import Synchronization

/// Tracks a job's unfinished tasks by mosaic and position, so that the block cache can tell which source
/// blocks are still needed.
final class UnfinishedTasks: Sendable {
    private let grid: PixelWindow
    private let edge: Int
    /// How far from its window a function's task reads, in pixels of a grid that may itself begin earlier.
    private let reach: Int
    private let columns: Int
    private let rows: Int
    /// The grid cell of each task, numbered consecutively across all mosaics.
    private let cells: [Int]
    /// The mosaics that read each scene, or nil if the plan has only one mosaic.
    private let mosaicsOfScene: [Set<Int>]?
    /// The mosaics that read each file, for the scenes that have been decoded from the plan so far.
    private let mosaicsOfFile = Mutex<[String: Set<Int>]>([:])
    private let unfinishedCells: Mutex<Set<Int>>

    init(_ plan: MosaicPlan) {
        let edge = plan.taskEdge
        reach = plan.margin == 0 ? 0 : 2 * plan.margin + FunctionInput.alignment
        // All zones (fields with a common grid) share one cell layout, and each counts as separate mosaics.
        let grids = plan.taskGrids
        let grid = PixelWindow(
            x: 0, y: 0, width: grids.map(\.columns).max() ?? 0, height: grids.map(\.rows).max() ?? 0)
        let (columns, rows) = ((grid.width + edge - 1) / edge, (grid.height + edge - 1) / edge)
        self.grid = grid
        self.edge = edge
        self.columns = columns
        self.rows = rows
        let taskMosaics = zip(plan.mosaicsOfTasks, plan.tasks).map { $0 * grids.count + ($1.zone ?? 0) }
        cells = zip(taskMosaics, plan.tasks).map {
            ($0 &* rows &+ $1.window.y / edge) &* columns &+ $1.window.x / edge
        }
        unfinishedCells = Mutex(Set(cells))
        guard plan.isSeries || plan.hasZones else {
            mosaicsOfScene = nil
            return
        }
        let auxiliaryLayers = plan.auxiliaryBands.filter { $0.chunks != nil }.reduce(
            into: [String: Set<Int>]()
        ) {
            $0[$1.cacheName] = Set(taskMosaics)
        }
        var mosaicsOfScene = [Set<Int>](repeating: [], count: plan.scenes.count)
        for (mosaic, task) in zip(taskMosaics, plan.tasks) {
            for scene in task.scenes { mosaicsOfScene[scene].insert(mosaic) }
        }
        self.mosaicsOfScene = mosaicsOfScene
        mosaicsOfFile.withLock { $0 = auxiliaryLayers }
        add(plan.scenes.indices.filter { plan.scenes[$0].isDecoded }, of: plan)
    }

    /// Registers the files of the given scenes.
    func add(_ scenes: [Int], of plan: MosaicPlan) {
        guard let mosaicsOfScene else { return }
        for scene in scenes {
            for band in plan.scenes[scene].allBands {
                mosaicsOfFile.withLock { $0[band.cacheName, default: []].formUnion(mosaicsOfScene[scene]) }
            }
        }
    }

    func finished(_ number: Int) { unfinishedCells.withLock { _ = $0.remove(cells[number]) } }

    /// Whether an unfinished task that may read a file touches a window of the job grid.
    func mayRead(_ file: String, in window: PixelWindow) -> Bool {
        let window = window.padded(by: reach).intersection(grid)
        guard !window.isEmpty else { return false }
        let (left, top) = (window.x / edge, window.y / edge)
        let (right, bottom) = ((window.endX - 1) / edge, (window.endY - 1) / edge)
        let reading = mosaicsOfScene == nil ? [0] : mosaicsOfFile.withLock { $0[file] ?? [] }
        return unfinishedCells.withLock { unfinishedCells in
            reading.contains { mosaic in
                (top...bottom).contains { row in
                    (left...right).contains {
                        unfinishedCells.contains((mosaic &* rows &+ row) &* columns &+ $0)
                    }
                }
            }
        }
    }
}
