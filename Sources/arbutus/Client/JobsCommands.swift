import API
import ArgumentParser
import Basics
import Client
import Engine
import Foundation

/// `arbutus jobs` lists the jobs of the cluster. The commands that show, cancel and resume a job follow.
struct JobsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "jobs", abstract: "Lists the jobs of the cluster, the newest first.")

    @OptionGroup(title: "Selection") var filter: JobFilter
    @OptionGroup(title: "Cluster") var cluster: ClientOptions

    @Flag(help: "Write the list as JSON to stdout.")
    var json = false

    mutating func run() throws {
        // Validate the options before contacting a node.
        _ = try filter.apply(to: [])
        let text = try cluster.run { [json, filter] client in
            let (all, bytes) = try await client.jobs(filter.query())
            let jobs = try filter.apply(to: all)
            if json { return try JSONText.indented(bytes, jobs: Set(jobs.map(\.jobID))) }
            // Task counts cost a request to each job's coordinator, so fetch them for running jobs only.
            let running = await client.withTasks(Array(jobs.filter { $0.ending == nil }.prefix(10)))
            return JobListing.text(
                jobs.map { job in running.first { $0.jobID == job.jobID } ?? job },
                await NodeNames(using: client))
        }
        try Terminal.print(text)
    }
}

struct JobCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "job", abstract: "Shows one job.")

    @OptionGroup var job: JobArgument
    @OptionGroup(title: "Cluster") var cluster: ClientOptions

    @Flag(help: "Write the job as JSON to stdout.")
    var json = false

    @Option(
        help: ArgumentHelp(
            "Write the job's history and timeline to this file as one HTML page; use - for stdout.",
            valueName: "file"), completion: .file(extensions: ["html"]))
    var report: String?

    mutating func validate() throws {
        if json, report == "-" { throw ValidationError("--json and --report - both write to stdout") }
    }

    mutating func run() throws {
        let text = job.id
        if let report {
            let file = try JobReportFile(report)
            try file.write(
                cluster.run { try await JobReportFile.page(of: try await $0.jobID(from: text), from: $0) })
            if !json { return }
        }
        let answer = try cluster.run { [json] client in
            let (job, bytes) = try await client.job(try await client.jobID(from: text))
            if json { return try JSONText.indented(bytes) }
            return JobListing.text(
                await client.withTasks([job])[0], await NodeNames(using: client),
                await client.bottleneck(of: job))
        }
        try Terminal.print(answer)
    }
}

struct CancelCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cancel", abstract: "Cancels a job. Use `arbutus resume` to continue it.")

    @OptionGroup var job: JobArgument
    @OptionGroup(title: "Cluster") var cluster: ClientOptions

    @Flag(help: "Write the job as JSON to stdout.")
    var json = false

    mutating func run() throws {
        try cluster.change(job, json: json) { try await $0.cancel($1) }
    }
}

struct ResumeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume",
        abstract: "Resumes a failed, partial or cancelled job.",
        discussion: "Finished tasks are kept.")

    @OptionGroup var job: JobArgument
    @OptionGroup(title: "Cluster") var cluster: ClientOptions

    @Flag(help: "Write the job as JSON to stdout.")
    var json = false

    mutating func run() throws {
        try cluster.change(job, json: json) { try await $0.resume($1) }
    }
}

extension ClientOptions {
    /// Asks a node to change a job, and prints the updated job.
    fileprivate func change(
        _ job: JobArgument, json: Bool,
        by change: @escaping @Sendable (ClusterClient, String) async throws -> (job: JobReport, json: Data)
    ) throws {
        let text = job.id
        let answer = try run { client in
            let (job, bytes) = try await change(client, try await client.jobID(from: text, newest: true))
            return json
                ? try JSONText.indented(bytes) : JobListing.text(job, await NodeNames(using: client))
        }
        try Terminal.print(answer)
    }
}

extension JSONText {
    /// Reformats a node's JSON response in the style that all commands use.
    ///
    /// - Parameter jobs: the ids to keep in a list of jobs, or nil to keep all.
    static func indented(_ bytes: Data, jobs: Set<String>? = nil) throws -> String {
        var value = try JSONValue(copying: Json(Array(bytes)))
        if let jobs, var list = value.fields, let all = list["jobs"]?.list {
            list["jobs"] = .list(all.filter { $0["jobID"]?.text.map(jobs.contains) ?? true })
            value = .object(list)
        }
        return try value.written(indented: true)
    }
}

/// Formats jobs as text tables.
enum JobListing {
    /// Returns a table with one row per job.
    static func text(_ jobs: [JobReport], _ names: NodeNames = NodeNames()) -> String {
        var table = Table([
            .left, .left, .left, .right, .left, .left, .right, .left, .left, .left, .left, .left,
        ])
        let owner = jobs.contains { $0.owner != nil } ? "owner" : ""
        table.add(
            "job", "state", "now", "run", "coordinator", "tasks", "size", "submitted", "title", "why", owner,
            "files on")
        for job in jobs {
            table.add(
                job.jobID, job.state, phaseText(job), "\(job.run)", names[job.coordinator], tasks(job),
                size(job), time(job.created) ?? "–", job.title, job.message.map(OptionMarkup.withFlags) ?? "",
                job.owner ?? "", storageText(job, names))
        }
        return table.text
    }

    /// Returns the details of one job.
    static func text(_ job: JobReport, _ names: NodeNames = NodeNames(), _ bottleneck: Bottleneck? = nil)
        -> String
    {
        var table = Table([.left, .left])
        table.add("job", job.jobID)
        table.add("title", job.title)
        if let owner = job.owner { table.add("owner", owner) }
        table.add("state", job.state)
        if let message = job.message { table.add("why", OptionMarkup.withFlags(message)) }
        table.add("now", phaseText(job))
        table.add("tasks", tasks(job))
        table.add("run", "\(job.run)")
        table.add("size", size(job))
        if let created = time(job.created) { table.add("submitted", created) }
        if let finished = time(job.finished) { table.add("ended", finished) }
        if let bottleneck { table.add("speed", Terminal.printable(bottleneck.text)) }
        table.add("coordinator", names[job.coordinator])
        table.add("job state on", job.keepers.isEmpty ? "none yet" : names.list(job.keepers))
        let nodes = job.storage?.nodes ?? job.holders
        table.add(
            "outputs on",
            nodes.isEmpty ? job.lacksReplicas ? "no reachable node" : "none yet" : names.list(nodes))
        for (number, line) in offlineLines(job, names).enumerated() {
            table.add(number == 0 ? "offline" : "", line)
        }
        if let copy = job.copy {
            table.add("copy", copy.state == "copied" ? copy.address : "\(copy.state), to \(copy.address)")
            if let reason = copy.reason { table.add("copy waits", reason) }
        }
        return table.text
    }

    /// Summarises where a job's files are, such as `vm1, vm2; 1 of 5 parts offline`.
    private static func storageText(_ job: JobReport, _ names: NodeNames) -> String {
        let nodes = job.storage?.nodes ?? job.holders
        guard !nodes.isEmpty else { return job.lacksReplicas ? "offline" : "–" }
        let text = nodes.count > 4 ? "\(nodes.count) nodes" : names.list(nodes)
        guard let storage = job.storage, storage.partsOffline > 0 else { return text }
        return "\(text); \(storage.partsOffline) of \(storage.parts) parts offline"
    }

    /// Lists the parts of a job that no live node can serve, and says how to get them back.
    private static func offlineLines(_ job: JobReport, _ names: NodeNames) -> [String] {
        let listed = job.storage?.offline ?? []
        let count = job.storage?.partsOffline ?? 0
        guard count > 0 || job.lacksReplicas else { return [] }
        var lines = listed.map {
            $0.name
                + ($0.nodes.isEmpty ? ", which no node has any more" : ", stored on \(names.list($0.nodes))")
        }
        if count > listed.count {
            let rest = "\(count - listed.count)" + (listed.isEmpty ? "" : " more")
            lines.append("\(rest) of \(job.storage?.parts ?? count) parts")
        }
        return lines + [
            "the files return with these nodes; to compute them again, run: arbutus resume \(job.jobID)"
        ]
    }

    /// Formats the progress, such as `12 of 48, 25 %`.
    private static func tasks(_ job: JobReport) -> String {
        guard let progress = job.tasksPercent, let done = job.tasksDone, let total = job.tasksTotal else {
            return job.ending == .done ? "100 %" : "–"
        }
        return "\(done) of \(total), \(progress) %"
    }

    private static func size(_ job: JobReport) -> String { job.size.map(Quantity.bytes) ?? "–" }

    /// Formats a timestamp in the local time zone, such as `2026-07-15 14:05`.
    static func time(_ text: String?) -> String? {
        guard let text, let date = try? Date(text, strategy: .iso8601) else { return nil }
        let style = Date.ISO8601FormatStyle(dateTimeSeparator: .space, timeZone: .current)
        let seconds = date.formatted(style.year().month().day().time(includingFractionalSeconds: false))
        return String(seconds.dropLast(3))
    }

    private static func phaseText(_ job: JobReport) -> String {
        guard job.ending == nil else { return "ended" }
        return splitCamelCase(job.phase)
    }

    /// Splits a phase name such as `waitingForRoom` into lowercase words.
    static func splitCamelCase(_ phase: String) -> String {
        phase.reduce(into: "") { text, letter in
            text += letter.isUppercase ? " " + letter.lowercased() : String(letter)
        }
    }
}
