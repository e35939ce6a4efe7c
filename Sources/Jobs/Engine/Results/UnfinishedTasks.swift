import Mosaic
import Synchronization

/// Which tasks are unfinished, by their mosaic and where they lie: what the cache of source blocks had better
/// keep.
final class OpenTasks: Sendable {
    private let grid: PixelWindow
    private let edge: Int
    private let columns: Int
    private let rows: Int
    /// Of each task: its cell, counted through the grids of all mosaics.
    private let cells: [Int]
    /// The mosaics that read each scene; nil: the plan has one.
    private let readers: [Set<Int>]?
    /// The same by the addresses of files, for the scenes that are decoded.
    private let mosaics = Mutex<[String: Set<Int>]>([:])
    private let open: Mutex<Set<Int>>

    init(_ plan: MosaicPlan) {
        let edge = plan.taskEdge
        // Zones count as one grid, in which each has mosaics of its own.
        let grids = plan.zones?.map(\.grid) ?? [plan.grid]
        let grid = PixelWindow(
            x: 0, y: 0, width: grids.map(\.columns).max() ?? 0, height: grids.map(\.rows).max() ?? 0)
        let (columns, rows) = ((grid.width + edge - 1) / edge, (grid.height + edge - 1) / edge)
        (self.grid, self.edge, self.columns, self.rows) = (grid, edge, columns, rows)
        let owners = zip(plan.mosaicsOfTasks, plan.tasks).map { $0 * grids.count + ($1.zone ?? 0) }
        cells = zip(owners, plan.tasks).map {
            ($0 &* rows &+ $1.window.y / edge) &* columns &+ $1.window.x / edge
        }
        open = Mutex(Set(cells))
        guard plan.periods != nil || plan.zones != nil else {
            readers = nil
            return
        }
        let layers = plan.layers.filter { $0.chunks != nil }.reduce(into: [String: Set<Int>]()) {
            $0[$1.cacheName] = Set(owners)
        }
        var readers = [Set<Int>](repeating: [], count: plan.scenes.count)
        for (owner, task) in zip(owners, plan.tasks) {
            for scene in task.scenes { readers[scene].insert(owner) }
        }
        self.readers = readers
        mosaics.withLock { $0 = layers }
        add(plan.scenes.indices.filter { plan.scenes[$0].isDecoded }, of: plan)
    }

    /// Learns the files of some scenes.
    func add(_ scenes: [Int], of plan: MosaicPlan) {
        guard let readers else { return }
        for scene in scenes {
            for band in plan.scenes[scene].allBands {
                mosaics.withLock { $0[band.cacheName, default: []].formUnion(readers[scene]) }
            }
        }
    }

    func finished(_ number: Int) { open.withLock { _ = $0.remove(cells[number]) } }

    /// Whether an unfinished task that may read a file touches a window of the job grid.
    func read(_ file: String, in window: PixelWindow) -> Bool {
        let window = window.intersection(grid)
        guard !window.isEmpty else { return false }
        let (left, top) = (window.x / edge, window.y / edge)
        let (right, bottom) = ((window.endX - 1) / edge, (window.endY - 1) / edge)
        let reading = readers == nil ? [0] : mosaics.withLock { $0[file] ?? [] }
        return open.withLock { open in
            reading.contains { mosaic in
                (top...bottom).contains { row in
                    (left...right).contains { open.contains((mosaic &* rows &+ row) &* columns &+ $0) }
                }
            }
        }
    }
}
