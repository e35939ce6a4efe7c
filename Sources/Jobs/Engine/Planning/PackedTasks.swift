import Basics
import Plans
import Scenes

/// The long lists of a compact plan, as one row of bytes. Every node reads them before its first task, and
/// their JSON takes ten times as long to decode.
struct PackedTasks: CompactElement {
    var tasks: [MosaicTask]
    var keys: [String]
    var estimates: [TaskEstimate]
    var extents: [Bounds]
    /// Is empty if the periods stay in the plan.
    var periods: [MosaicPeriod] = []

    /// Returns whether a period has only the fields that are packed.
    static func canPack(_ period: MosaicPeriod) -> Bool {
        var plain = MosaicPeriod(name: period.name, scenes: period.scenes)
        plain.taskCount = period.taskCount
        return plain == period
    }

    mutating func moveVaryingFields(_ coder: inout FieldCoder) {
        let task = MosaicTask(number: 0, window: PixelWindow(x: 0, y: 0, width: 0, height: 0), scenes: [])
        coder.move(&tasks, blank: task, by: Self.move)
        coder.move(list: &keys)
        coder.move(
            &estimates, blank: TaskEstimate(inputBytes: 0, resultBytes: 0, memory: 0, cost: 0), by: Self.move)
        coder.move(&extents, blank: Bounds(left: 0, bottom: 0, right: 0, top: 0)) {
            $0.moveVaryingFields(&$1)
        }
        coder.move(&periods, blank: MosaicPeriod(name: "", scenes: []), by: Self.move)
    }

    private static func move(_ task: inout MosaicTask, _ coder: inout FieldCoder) {
        coder.move(&task.number)
        coder.move(&task.window.x)
        coder.move(&task.window.y)
        coder.move(&task.window.width)
        coder.move(&task.window.height)
        coder.move(list: &task.scenes)
        var (period, zone) = (task.period.map { [$0] } ?? [], task.zone.map { [$0] } ?? [])
        coder.move(list: &period)
        coder.move(list: &zone)
        (task.period, task.zone) = (period.first, zone.first)
    }

    private static func move(_ estimate: inout TaskEstimate, _ coder: inout FieldCoder) {
        coder.move(&estimate.inputBytes)
        coder.move(&estimate.resultBytes)
        coder.move(&estimate.memory)
        coder.move(&estimate.cost)
        var groups = estimate.bytesByGroup.keys.sorted()
        var bytes = groups.compactMap { estimate.bytesByGroup[$0] }
        coder.move(list: &groups)
        coder.move(list: &bytes)
        if !groups.isEmpty { estimate.bytesByGroup = Dictionary(zip(groups, bytes)) { $1 } }
    }

    private static func move(_ period: inout MosaicPeriod, _ coder: inout FieldCoder) {
        var (name, scenes, taskCount) = (period.name, period.scenes, period.taskCount)
        coder.move(&name)
        coder.move(list: &scenes)
        coder.move(&taskCount)
        period = MosaicPeriod(name: name, scenes: scenes)
        period.taskCount = taskCount
    }
}
