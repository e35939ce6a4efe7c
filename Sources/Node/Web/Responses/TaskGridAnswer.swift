import Cluster
import Mosaic
import NodeRuntime

/// The grid of tasks: where each lies and how it stands.
struct TaskGridAnswer: Codable {
    /// One task.
    struct Item: Codable {
        let task: Int
        /// The period whose mosaic it is a part of; nil: all scenes make one.
        let period: String?
        /// Column, row, width and height in the grid.
        let window: [Int]
        /// Corners from the upper left, clockwise: longitude, latitude, …
        let outline: [Double]
        let state: String
        /// Place in `nodes`; nil: nobody's, or unknown.
        let node: Int?
        let attempts: Int
        let seconds: Double?
    }

    let jobID: String
    let title: String
    let state: JobState
    /// The last event that this contains: `?after=` of the event stream.
    let last: String?
    let crs: String?
    /// West, south, east, north.
    let bbox: [Double]?
    let indices: [IndexAnswer]
    let nodes: [String]
    let progress: JobProgress?
    let tasks: [Item]
    /// Why the states are not those of this moment; nil when they are.
    let doubt: String?
    /// The periods that formulas name, as STAC writes them.
    var brackets: [String]?

    /// A job without a plan.
    init(_ job: JobView) {
        (jobID, title, state) = ("\(job.id)", job.title, job.state)
        (last, crs, bbox, progress, doubt) = (nil, nil, nil, nil, nil)
        (indices, nodes, tasks) = ([], [], [])
    }

    /// - Parameter missing: tasks that the outputs lack, where nobody remembers the states.
    init(_ job: JobView, _ grid: JobGrid, _ states: TaskStates?, missing: TaskSet, doubt: String?) {
        (jobID, title, state) = ("\(job.id)", job.title, job.state)
        last = states.map { "\($0.last)" }
        crs = grid.grid.crs.name
        bbox = grid.area.map { [$0.west, $0.south, $0.unwrappedEast, $0.north] }
        indices = grid.indices.enumerated().map { number, index in
            var answer = IndexAnswer(index, period: grid.periods.isEmpty ? nil : grid.periods[number])
            let isReversed = grid.reversedChanges.contains {
                index.name == $0 || !grid.periods.isEmpty && index.name.hasPrefix($0 + "_")
            }
            answer.caption = grid.captions[index.name]
            answer.isReversed = isReversed ? true : nil
            return answer
        }
        brackets = grid.brackets.map(\.interval)
        nodes = states?.nodes ?? []
        progress = states?.progress
        // Nobody remembers who did what: the manifest says at least what is done.
        let usual = job.outputs == nil ? "waiting" : "done"
        let matches = states?.tasks.count == grid.windows.count
        self.doubt =
            doubt ?? (states == nil && job.state == .running ? "the coordinator has not reported yet" : nil)
        tasks = grid.windows.indices.map { number in
            let window = grid.windows[number]
            let state = matches ? states?.tasks[number] : nil
            // A job with outputs has no task at work, whatever was seen last.
            let isStale = usual == "done" && ["waiting", "queued", "running"].contains(state?.state)
            return Item(
                task: number, period: grid.taskPeriods.isEmpty ? nil : grid.taskPeriods[number],
                window: [window.x, window.y, window.width, window.height],
                outline: grid.outlines[number],
                state: missing.contains(TaskID(number))
                    ? "failed" : isStale ? usual : state?.state ?? usual,
                node: state.flatMap { $0.node >= 0 ? $0.node : nil }, attempts: state?.attempts ?? 0,
                seconds: state.flatMap { $0.seconds >= 0 ? $0.seconds : nil })
        }
    }
}

/// An index with what a legend needs.
struct IndexAnswer: Codable {
    let name: String
    let title: String
    /// The period that it shows; nil: all scenes make one mosaic.
    let period: String?
    let low: Double
    let high: Double
    /// What its numbers are, such as `day` or `slope`, and their unit; nil: those of an index.
    let kind: String?
    let unit: String?
    /// As requests name it; nil for true colour.
    let colormap: String?
    /// Colours from low to high, evenly spaced: `#rrggbb`; none for true colour.
    let colours: [String]
    /// Those of a model; nil for other values.
    let classes: [Member]?
    /// What it shows, where its formula has a known form.
    var caption: String?
    /// Is set if a positive value of this change is a loss.
    var isReversed: Bool?
    /// Whether `classes` of the job counts its hectares; nil: no.
    let hasAreas: Bool?

    struct Member: Codable {
        let value: Int
        let name: String?
        let colour: String
    }

    init(_ index: SpectralIndex, period: String? = nil) {
        (name, title, self.period) = (index.name, index.title, period)
        (low, high) = (index.range.low, index.range.high)
        hasAreas = index.hasAreas ? true : nil
        (kind, unit) = (index.kind?.rawValue, index.unit)
        colormap = index.isTrueColour ? nil : index.colormap.rawValue
        colours = index.isTrueColour ? [] : index.colormap.ramp
        classes =
            index.classes == nil
            ? nil
            : index.legend.map { Member(value: $0.member.value, name: $0.member.name, colour: $0.colour.hex) }
    }
}

extension Colormap {
    /// Colours from low to high, evenly spaced: `#rrggbb`.
    var ramp: [String] {
        (0...16).map { step in
            palette.entries[min(255, 1 + Int((Double(step) * 254 / 16).rounded()))].hex
        }
    }
}
