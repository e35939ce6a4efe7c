import API
import ArgumentParser
import Client
import NodeState

/// `arbutus schedule` lists and changes the names of results and their schedules.
struct ScheduleCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "schedule", abstract: "Lists named results, and controls their schedules.",
        discussion:
            "To create a schedule or to replace its request, use arbutus submit with --name and --every.",
        subcommands: [List.self, Show.self, Pause.self, Resume.self, Run.self, Change.self, Remove.self],
        defaultSubcommand: List.self)

    /// The arguments of the commands that concern one name.
    struct Target: ParsableArguments {
        @Argument(help: "Name of the result.") var name: String
        @Flag(help: "Write the name with its versions as JSON to stdout.") var json = false

        func print(_ report: NameReport) throws {
            try Terminal.print(json ? JSONText.of(report) : NameListing.text(report))
        }

        func change(_ action: String, body: [String: String]? = nil, on cluster: ClientOptions) throws {
            try print(cluster.run { [name] in try await $0.change(name: name, action, body: body) })
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Lists all names, with the age of each result.")
        @OptionGroup(title: "Cluster") var cluster: ClientOptions
        @Flag(help: "Write the list as JSON to stdout.") var json = false

        mutating func run() throws {
            let report = try cluster.run { try await $0.names() }
            try Terminal.print(json ? JSONText.of(report) : NameListing.text(report.names))
        }
    }

    struct Show: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Shows one name and its versions.")
        @OptionGroup var target: Target
        @OptionGroup(title: "Cluster") var cluster: ClientOptions

        mutating func run() throws {
            try target.print(cluster.run { [name = target.name] in try await $0.name(name) })
        }
    }

    struct Pause: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "pause", abstract: "Starts no further updates. The name keeps working.")
        @OptionGroup var target: Target
        @OptionGroup(title: "Cluster") var cluster: ClientOptions

        mutating func run() throws { try target.change("pause", on: cluster) }
    }

    struct Resume: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "resume", abstract: "Resumes a paused schedule.")
        @OptionGroup var target: Target
        @OptionGroup(title: "Cluster") var cluster: ClientOptions

        mutating func run() throws { try target.change("resume", on: cluster) }
    }

    struct Run: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "run",
            abstract: "Looks for changed inputs now, and prints the id of the job that has them.",
            discussion: "If nothing has changed, that is the current version. A paused schedule stays paused."
        )
        @OptionGroup var target: Target
        @OptionGroup(title: "Cluster") var cluster: ClientOptions
        @Flag(help: "Wait for the new job to end.") var watch = false

        mutating func run() throws {
            let name = target.name
            let (before, after) = try cluster.run { client in
                let before = try await client.name(name)
                var report = try await client.change(name: name, "run")
                Terminal.say("arbutus: looking for changed inputs of \(name)")
                var awaited: String?
                while report.state == .checking {
                    let wait = report.wait ?? report.waitsFor.map { "waiting for the update of \($0)" }
                    if let wait, wait != awaited { Terminal.say("arbutus: " + Terminal.printable(wait)) }
                    awaited = wait
                    try await Task.sleep(for: .milliseconds(300))
                    report = try await client.name(name)
                }
                return (before, report)
            }
            let new = after.versions.first.flatMap {
                $0.jobID == before.versions.first?.jobID && after.state != .updating ? nil : $0.jobID
            }
            guard let id = new ?? (after.error == nil ? after.jobID : nil) else {
                throw RuntimeError("cannot update \(name): \(after.error ?? "its job was deleted")")
            }
            if target.json { try target.print(after) } else { try Terminal.print(id) }
            if after.state != .updating, let text = after.warning {
                Terminal.say("arbutus: warning: \(text)")
            }
            guard new != nil else { return Terminal.say("arbutus: \(name) is up to date") }
            guard watch else { return }
            let printer = WatchPrinter(.automatic(json: false))
            defer { printer.finish() }
            let job = try cluster.run(stopping: printer.finish) { try await printer.follow(id, on: $0) }
            printer.finish()
            try WatchPrinter.end(job, on: cluster)
        }
    }

    struct Change: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "change", abstract: "Changes the interval.",
            discussion: "To change the request, submit it again with --name and --every.")
        @OptionGroup var target: Target
        @OptionGroup(title: "Cluster") var cluster: ClientOptions
        @Option(
            help: ArgumentHelp(
                "New interval, such as 30m, 6h, 2w, 1mo or \"1d at 06:30 Europe/Vienna\".",
                valueName: "interval"))
        var every: String

        mutating func run() throws { try target.change("interval", body: ["every": every], on: cluster) }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "rm",
            abstract: "Removes a name and its schedule. Its versions stay as ordinary jobs.")
        @OptionGroup var target: Target
        @OptionGroup(title: "Cluster") var cluster: ClientOptions

        mutating func run() throws {
            let report = try cluster.run { [name = target.name] in try await $0.change(name: name, nil) }
            let jobs = report.versions.map { $0.jobID.prefix(12) }.joined(separator: " ")
            Terminal.say(
                "arbutus: removed \(report.name)"
                    + (jobs.isEmpty ? "" : "; to delete its jobs too, run: arbutus rm \(jobs)"))
            if target.json { try target.print(report) }
        }
    }
}
