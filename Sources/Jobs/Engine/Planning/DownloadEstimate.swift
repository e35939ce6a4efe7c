import Basics
package import Plans
import Requests

/// The predicted size of all source blocks on servers that exactly the same tasks read. A cluster uses it to
/// keep these tasks on one node (Stealing.md, Shared blocks). It never affects a task's result.
public struct DownloadEstimate: Codable, Hashable, Sendable {
    /// The numbers of the tasks, ascending.
    public let tasks: [Int]
    /// The stored size of the blocks.
    public let bytes: Int

    /// In a job with more tasks, the nodes' ranges are so long that they share few blocks.
    private static let maxTasks = 1 << 14
    /// Limits the pairs of a task and a distinct block grid, and with them the time that estimating takes.
    private static let maxReads = 1 << 18

    /// A scene within one zone of a plan.
    private struct ZoneScene: Hashable {
        let zone: Int
        let scene: Int
    }

    /// The bands that have the same blocks and are read by the same tasks, such as a tile's on all dates.
    private struct Stack: Hashable {
        let grid: BlockGrid
        let tasks: [Int]
    }

    /// Returns whether a plan reads blocks from servers, and is small enough for estimates.
    package static func applies(to plan: MosaicPlan) -> Bool {
        plan.tasks.count <= maxTasks && !plan.readsSheets
            && plan.scenes.contains { $0.allBands.contains { $0.file.blocks != nil } }
    }

    /// Returns the estimates of a plan, ordered by their tasks. There are none if no two tasks share a block,
    /// or if the plan is very large.
    static func all(of plan: MosaicPlan) -> [DownloadEstimate] {
        guard applies(to: plan) else { return [] }
        let stacks = stacks(of: plan)
        guard stacks.keys.reduce(0, { $0 + $1.tasks.count }) <= maxReads else { return [] }
        let areas = plan.tasks.map { task in
            let isSparse = plan.makesTables && !plan.hasFunction
            let window = isSparse ? PixelWindow.around(plan.blocks(of: task)) : task.window
            return plan.grid(of: task).bounds(of: window.padded(by: plan.margin))
        }
        var bytesByReaders: [[Int]: Int] = [:]
        for (stack, bytes) in stacks {
            for (readers, fraction) in stack.grid.rectangles(readBy: stack.tasks.map { ($0, areas[$0]) }) {
                bytesByReaders[readers, default: 0] += Int(Double(bytes) * fraction)
            }
        }
        guard bytesByReaders.keys.contains(where: { $0.count > 1 }) else { return [] }
        return bytesByReaders.map { DownloadEstimate(tasks: $0.key, bytes: $0.value) }
            .sorted { $0.tasks.lexicographicallyPrecedes($1.tasks) }
    }

    /// Returns the stored bytes of each stack. The chunks of data cubes are left out, because they span
    /// several dates, for which the order of the tasks already provides.
    private static func stacks(of plan: MosaicPlan) -> [Stack: Int] {
        let zones = plan.zonePlans
        let takesFirst = plan.stopsEarly && !plan.hasFunction
        var readers: [ZoneScene: [Int]] = [:]
        for (number, task) in plan.tasks.enumerated() {
            let zone = task.zone ?? 0
            let area = zones[zone].grid.bounds(of: task.window)
            for scene in task.scenes {
                readers[ZoneScene(zone: zone, scene: scene), default: []].append(number)
                // Under `first`, the scenes after one that covers the whole task are rarely read.
                if takesFirst, zones[zone].extents[scene].intersection(area).size > 0.999 * area.size {
                    break
                }
            }
        }
        let names = plan.usedBands
        var stacks: [Stack: Int] = [:]
        for (read, tasks) in readers {
            let zone = zones[read.zone]
            let scene = plan.scenes[read.scene]
            for band in plan.bandsRead(of: scene, named: names) where band.chunks == nil {
                let isMask = band == scene.classification
                guard let grid = BlockGrid(of: band, isMask: isMask, at: zone.extents[read.scene], in: zone)
                else { continue }
                // Each size is clamped to 64 GiB, so that the sums cannot overflow.
                let bytes = Int(min(band.storedBytes, 0x1p36)) >> (2 * grid.halvings)
                stacks[Stack(grid: grid, tasks: tasks), default: 0] += bytes
            }
        }
        return stacks
    }
}
