import Basics
import Blobs
import Files
import Plans

/// A breakdown of a run's time by phase and input source. Reused tasks do not count.
public struct JobUsage: Codable, Equatable, Sendable {
    /// A source of input. Each task is attributed to the source that it waited for longest.
    public struct Source: Codable, Equatable, Sendable {
        /// The kind of source: `server`, `peer` or `disk`.
        public let kind: Bottleneck.Kind
        /// The host, the bucket or the node's name. It is empty for a node's own disk.
        public let name: String
        public var waitSeconds = 0.0
        public var bytes = 0
    }

    /// The wall times of the three phases. Assembly counts from the end of the last task.
    public var planningSeconds = 0.0
    public var renderingSeconds = 0.0
    public var assemblySeconds = 0.0
    public var tasks = 0
    /// The wall times of all tasks together.
    public var taskSeconds = 0.0
    public var cpuSeconds = 0.0
    /// The sources, sorted by descending wait time.
    public var sources: [Source] = []

    var waitSeconds: Double { sources.reduce(0) { $0 + $1.waitSeconds } }
}

extension JobUsage {
    init(of plan: MosaicPlan, _ run: RunFacts, tasks all: [TaskFacts]) {
        let rendered = all.filter { run.hasRendered($0.counters) }
        self.init(
            planningSeconds: run.planningSeconds,
            renderingSeconds: max(0, (run.rendered - run.started).inSeconds),
            assemblySeconds: (.now - run.rendered).inSeconds, tasks: rendered.count,
            taskSeconds: (run.makers?.values.map(\.seconds) ?? rendered.compactMap(\.seconds)).reduce(0, +),
            cpuSeconds: Double(rendered.reduce(0) { $0 + $1.counters.cpuMilliseconds }) / 1000)
        let known = rendered.contains { $0.counters.sourceTag != 0 } ? Self.sources(of: plan, run) : [:]
        for counters in rendered.map(\.counters) where counters.waitMilliseconds > 0 {
            var source = known[counters.sourceTag] ?? Source(kind: .disk, name: "")
            source.waitSeconds = Double(counters.waitMilliseconds) / 1000
            source.bytes = counters.bytesRead
            add(source)
        }
        // The wall times of tasks are unknown if another process or coordinator saw them end.
        if run.isShared || run.makers?.count ?? .max < rendered.count {
            taskSeconds = max(taskSeconds, cpuSeconds + waitSeconds)
        }
        add(sheets: run.sheets.compactMap(\.usage))
        sources.sort { ($1.waitSeconds, $0.name) < ($0.waitSeconds, $1.name) }
    }

    /// Returns the servers and nodes by their tags. Two that have the same tag are named together.
    private static func sources(of plan: MosaicPlan, _ run: RunFacts) -> [UInt8: Source] {
        let origins = Set(plan.files.map { SourceAccess.server(of: $0) })
        let servers = origins.subtracting([""]).sorted().map { host in
            (
                host,
                Source(
                    kind: .server,
                    name: host.hasPrefix("vsi") && host.contains("/")
                        ? String(host.dropFirst(3)).replacing("/", with: "://") : host)
            )
        }
        let nodes = run.nodeNames.sorted { $0.key < $1.key }.map {
            ($0.key, Source(kind: .peer, name: $0.value))
        }
        return Dictionary((servers + nodes).map { (TaskCounters.tag(ofSource: $0), $1) }) {
            Source(kind: $0.kind, name: "\($0.name) or \($1.name)")
        }
    }

    private mutating func add(_ source: Source) {
        guard let known = sources.firstIndex(where: { $0.name == source.name }) else {
            return sources.append(source)
        }
        sources[known].waitSeconds += source.waitSeconds
        sources[known].bytes += source.bytes
    }

    /// Adds the usage of sheets. Their phases overlap, so the wall time is split between rendering and
    /// assembly in the same ratio as within the sheets.
    private mutating func add(sheets: [JobUsage]) {
        for sheet in sheets {
            tasks += sheet.tasks
            taskSeconds += sheet.taskSeconds
            cpuSeconds += sheet.cpuSeconds
            for source in sheet.sources { add(source) }
        }
        let assembling = sheets.reduce(0) { $0 + $1.assemblySeconds }
        guard assembling > 0 else { return }
        let moved = renderingSeconds * assembling / sheets.reduce(assembling) { $0 + $1.renderingSeconds }
        renderingSeconds -= moved
        assemblySeconds += moved
    }
}
