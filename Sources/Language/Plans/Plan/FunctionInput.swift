public import Basics
import Requests

/// Describes how the chunks of a function are rendered: as ordinary tasks, one for each chunk and period,
/// whose windows include the margin.
///
/// Margins may reach beyond a sheet or the fields of a table, so these tasks have a slightly larger grid.
public final class FunctionInput: Sendable {
    /// The part of the input that belongs to one task of the function.
    public struct Chunk: Sendable {
        /// The chunk with its margin, and the task's window, both in the pixels of the input's grid.
        public let window, inner: PixelWindow
        /// The input task for each entry of the time axis, or nil where no scene touches the chunk.
        public let steps: [Int?]
        /// The grid of `window` and `inner`.
        public let grid: Grid
        /// The x and y of the mosaic's corner.
        public let origin: [Double]
        /// The numbers of all its input tasks.
        public let tasks: Range<Int>
        public let zone: Int?
    }

    /// Warping interpolates between control points at this distance. The input's grid begins at one of the
    /// job's, so that a sheet has the pixels of the whole mosaic.
    public static let alignment = 32

    public let plan: MosaicPlan
    /// The chunks, by the number of the function's task.
    public let chunks: [Chunk]

    /// Returns nil for a plan without a function.
    ///
    /// - Parameter largestOnly: describes only the chunk with the most input, which is enough for estimates.
    public init?(of jobPlan: MosaicPlan, largestOnly: Bool = false) {
        guard case .function(let function) = jobPlan.computation else { return nil }
        let largest = jobPlan.tasks.max {
            $0.scenes.count * $0.window.count < $1.scenes.count * $1.window.count
        }
        var plan = jobPlan
        plan.layers = function.inputs
        var zones = jobPlan.zones
        let grids = zones.isEmpty ? [(jobPlan.grid, jobPlan.extents)] : zones.map { ($0.grid, $0.extents) }
        let paddedAreas = grids.map { function.reach(on: $0, extents: $1) }
        let inputGridWindows = paddedAreas.map(Self.aligned)
        if zones.isEmpty { plan.grid = jobPlan.grid.part(inputGridWindows[0]) }
        for zone in zones.indices { zones[zone].grid = grids[zone].0.part(inputGridWindows[zone]) }
        var periods = function.periods ?? [MosaicPeriod(name: "", scenes: Array(jobPlan.scenes.indices))]
        var periodsOfScene = [[Int]](repeating: [], count: jobPlan.scenes.count)
        for (number, period) in periods.enumerated() {
            periods[number].taskNumbers = []
            for scene in period.scenes { periodsOfScene[scene].append(number) }
        }
        let periodNumbers = Dictionary(zip(periods.map(\.name), 0...)) { first, _ in first }
        var tasks: [MosaicTask] = []
        chunks = (largestOnly ? [largest].compactMap(\.self) : jobPlan.tasks).map { task in
            let (paddedArea, inputGridWindow) = (
                paddedAreas[task.zone ?? 0], inputGridWindows[task.zone ?? 0]
            )
            let window = function.widened(task.window).intersection(paddedArea)
                .offset(x: -inputGridWindow.x, y: -inputGridWindow.y)
            var scenes: [Int: [Int]] = [:]
            for scene in jobPlan.readsSheets ? [] : task.scenes {
                for period in periodsOfScene[scene] { scenes[period, default: []].append(scene) }
            }
            var steps = [Int?](repeating: nil, count: function.steps.count)
            let first = tasks.count
            for (index, name) in function.steps.map(\.period).enumerated() {
                guard let period = periodNumbers[name ?? ""], let read = scenes[period] else { continue }
                steps[index] = tasks.count
                periods[period].taskNumbers?.append(tasks.count)
                tasks.append(
                    MosaicTask(
                        number: tasks.count, window: window, scenes: read,
                        period: periods[period].span == nil ? nil : name, zone: task.zone))
            }
            let jobGrid = grids[task.zone ?? 0].0
            return Chunk(
                window: window, inner: task.window.offset(x: -inputGridWindow.x, y: -inputGridWindow.y),
                steps: steps, grid: jobGrid.part(inputGridWindow),
                origin: function.origin ?? [jobGrid.originX, jobGrid.originY], tasks: first..<tasks.count,
                zone: task.zone)
        }
        plan.tasks = tasks
        let series = function.periods == nil ? nil : periods
        plan.result = zones.isEmpty ? .rasters(.init(periods: series)) : .chunks(zones, periods: series)
        self.plan = plan
    }

    /// Returns the properties of a chunk's scenes for each entry of the time axis. The first scene stands for
    /// its day, and a period of several days has only the values that they share.
    public func properties(of chunk: Chunk) -> [[String: JSONValue]] {
        chunk.steps.map { task -> [String: JSONValue] in
            var days: Set<String> = []
            let scenes = (task.map { plan.tasks[$0].scenes } ?? []).map { plan.scenes[$0] }
            let all = scenes.filter { days.insert(Timestamp.day($0.acquired ?? 0)).inserted }.map {
                scene -> [String: JSONValue] in
                scene.itemProperties.flatMap { try? JSONValue(parsing: $0.utf8) }?.fields ?? [:]
            }
            return (all.first ?? [:]).filter { name, value in all.allSatisfy { $0[name] == value } }
        }
    }

    /// Extends a window up and to the left, to a multiple of `alignment`.
    private static func aligned(_ window: PixelWindow) -> PixelWindow {
        let (x, y) = (window.x & -alignment, window.y & -alignment)
        return PixelWindow(x: x, y: y, width: window.endX - x, height: window.endY - y)
    }
}

extension PlannedFunction {
    /// Returns the pixels that the chunks of a grid cover with their margins.
    fileprivate func reach(on grid: Grid, extents: [Bounds]) -> PixelWindow {
        let padded = widened(grid.window)
        guard readsBeyondGrid else { return padded.intersection(whole ?? grid.window) }
        let near = extents.map { grid.windowCovering($0).intersection(padded) }.filter { !$0.isEmpty }
        return PixelWindow.around(near + [grid.window])
    }
}
