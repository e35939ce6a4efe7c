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
    /// The mosaics that read each file, by its address; nil: the plan has one.
    private let mosaics: [String: Set<Int>]?
    private let open: Mutex<Set<Int>>

    init(_ plan: MosaicPlan) {
        let edge = plan.taskEdge
        let (columns, rows) = ((plan.grid.columns + edge - 1) / edge, (plan.grid.rows + edge - 1) / edge)
        (grid, self.edge, self.columns, self.rows) = (plan.grid.window, edge, columns, rows)
        let owners = plan.periods?.enumerated().flatMap { repeatElement($0, count: $1.taskCount) }
        cells = plan.tasks.map {
            ((owners?[$0.number] ?? 0) * rows + $0.window.y / edge) * columns + $0.window.x / edge
        }
        open = Mutex(Set(cells))
        mosaics = plan.periods?.enumerated().reduce(into: [:]) { mosaics, period in
            for scene in period.element.scenes.map({ plan.scenes[$0] }) {
                for band in Array(scene.bands.values) + [scene.classification].compactMap(\.self) {
                    mosaics[band.file.address, default: []].insert(period.offset)
                }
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
        return open.withLock { open in
            (mosaics.map { $0[file] ?? [] } ?? [0]).contains { mosaic in
                (top...bottom).contains { row in
                    (left...right).contains { open.contains((mosaic * rows + row) * columns + $0) }
                }
            }
        }
    }
}
