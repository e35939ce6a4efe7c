import Basics
import Cluster
import NodeRuntime
import NodeState
import Requests

/// The response of `GET /jobs/ID/tasks`: the location and state of each task of a job.
struct TaskGridAnswer: Codable {
    struct Item: Codable {
        let task: Int
        /// The period of the task's mosaic; nil if the job makes a single mosaic.
        let period: String?
        /// Column, row, width and height in the grid.
        let window: [Int]
        /// Corners from the upper left, clockwise: longitude, latitude, …
        let outline: [Double]
        let state: String
        /// An index into `nodes`; nil if the task is unclaimed or its node is unknown.
        let node: Int?
        let attempts: Int
        let seconds: Double?
    }

    let jobID: String
    let title: String
    let state: JobState
    /// The last event reflected here; clients pass it as `?after=` to the event stream.
    let last: String?
    let crs: String?
    /// West, south, east, north.
    let bbox: [Double]?
    let indices: [LayerDescription]
    let nodes: [String]
    let progress: JobProgress?
    let tasks: [Item]
    /// Why the states may be out of date; nil if they are current.
    let doubt: String?
    /// The date ranges in brackets in the job's formulas, as STAC intervals.
    var brackets: [String]?

    /// A job without a plan.
    init(_ job: JobView) {
        jobID = "\(job.id)"
        title = job.title
        state = job.state
        last = nil
        crs = nil
        bbox = nil
        progress = nil
        doubt = nil
        indices = []
        nodes = []
        tasks = []
    }

    /// - Parameter missing: the tasks that the outputs lack, for when the task states are no longer known.
    init(_ job: JobView, _ grid: JobGrid, _ states: TaskStates?, missing: TaskSet, doubt: String?) {
        jobID = "\(job.id)"
        title = job.title
        state = job.state
        last = states.map { "\($0.last)" }
        crs = grid.grid.crs.name
        bbox = grid.area.map { [$0.west, $0.south, $0.unwrappedEast, $0.north] }
        indices = grid.layers.enumerated().map { number, layer in
            var answer = LayerDescription(layer, period: grid.periods.isEmpty ? nil : grid.periods[number])
            let isReversed = grid.reversedChanges.contains {
                layer.name == $0 || !grid.periods.isEmpty && layer.name.hasPrefix($0 + "_")
            }
            answer.caption = grid.captions[layer.name]
            answer.isReversed = isReversed ? true : nil
            return answer
        }
        brackets = grid.brackets.map(\.interval)
        nodes = states?.nodes ?? []
        progress = states?.progress
        // Without recorded task states, the tasks of a job that has outputs count as done.
        let defaultState = job.outputs == nil ? "waiting" : "done"
        let hasAllStates = states?.tasks.count == grid.windows.count
        self.doubt =
            doubt ?? (states == nil && job.state == .running ? "the coordinator has not reported yet" : nil)
        tasks = grid.windows.indices.map { number in
            let window = grid.windows[number]
            let state = hasAllStates ? states?.tasks[number] : nil
            // A job with outputs has no unfinished tasks, so such a recorded state is out of date.
            let isStale = defaultState == "done" && ["waiting", "queued", "running"].contains(state?.state)
            return Item(
                task: number, period: grid.taskPeriods.isEmpty ? nil : grid.taskPeriods[number],
                window: [window.x, window.y, window.width, window.height],
                outline: grid.outlines[number],
                state: missing.contains(TaskID(number))
                    ? "failed" : isStale ? defaultState : state?.state ?? defaultState,
                node: state.flatMap { $0.node >= 0 ? $0.node : nil }, attempts: state?.attempts ?? 0,
                seconds: state.flatMap { $0.seconds >= 0 ? $0.seconds : nil })
        }
    }
}

/// Describes an output layer, with the data for its legend.
struct LayerDescription: Codable {
    let name: String
    let title: String
    /// The layer's period, or nil if one mosaic covers all scenes.
    let period: String?
    let low: Double
    let high: Double
    /// The kind of the values, such as `day` or `slope`, and their unit; nil for plain index values.
    let kind: String?
    let unit: String?
    /// The colour map's name; nil for true colour.
    let colormap: String?
    /// Colours from low to high, evenly spaced: `#rrggbb`; none for true colour.
    let colours: [String]
    /// The classes that a model predicts; nil for other outputs.
    let classes: [Member]?
    /// A description of the layer, if its formula has a recognised form.
    var caption: String?
    /// Is set if a positive value of this change is a loss.
    var isReversed: Bool?
    /// True if `/jobs/ID/classes` reports this output's hectares; otherwise nil.
    let hasAreas: Bool?

    struct Member: Codable {
        let value: Int
        let name: String?
        let colour: String
    }

    init(_ layer: OutputLayer, period: String? = nil) {
        name = layer.name
        title = layer.title
        self.period = period
        (low, high) = (layer.range.low, layer.range.high)
        hasAreas = layer.hasAreas ? true : nil
        kind = layer.kind?.rawValue
        unit = layer.unit
        colormap = layer.isTrueColour ? nil : layer.colormap.rawValue
        colours = layer.isTrueColour ? [] : layer.colormap.ramp
        classes =
            layer.classes == nil
            ? nil
            : layer.legend.map { Member(value: $0.member.value, name: $0.member.name, colour: $0.colour.hex) }
    }
}

extension Colormap {
    /// Colours from low to high, evenly spaced: `#rrggbb`.
    var ramp: [String] {
        (0...16).map { step in
            // The values use the palette entries 1 to 255.
            palette.entries[min(255, 1 + Int((Double(step) * 254 / 16).rounded()))].hex
        }
    }
}
