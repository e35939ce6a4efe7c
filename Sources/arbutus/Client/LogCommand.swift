import API
import ArgumentParser
import Client

/// `arbutus log` shows what a job's Python function has printed on the nodes.
struct LogCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "log", abstract: "Shows what a job's Python function has printed, and its tracebacks.",
        discussion: "Nodes keep this text until they restart. Only the job's owner and admins may read it.")

    @OptionGroup var job: JobArgument
    @OptionGroup(title: "Cluster") var cluster: ClientOptions

    @Flag(help: "Write the log as JSON to stdout.")
    var json = false

    mutating func run() throws {
        let log = try cluster.run { [text = job.id] in try await $0.log(of: $0.jobID(from: text)) }
        for name in log.unanswered ?? [] {
            Terminal.say(
                "arbutus: warning: node \(Terminal.printable(name)) did not answer; its log is missing")
        }
        if json { return try Terminal.print(JSONText.of(log)) }
        guard !log.nodes.isEmpty else {
            let asked = log.unanswered == nil ? "node" : "other node"
            return Terminal.say("arbutus: no \(asked) has any log output for this job")
        }
        try Terminal.print(log.text)
    }
}

extension ClusterClient {
    func log(of job: String) async throws -> FunctionLog {
        try await value(FunctionLog.self, .anywhere("/jobs/\(job)/log"))
    }
}

extension FunctionLog {
    /// The text of all nodes, with the node's name before each line.
    var text: String {
        nodes.map { Terminal.lines($0.text, after: Terminal.printable($0.name) + ": ") }.joined(
            separator: "\n")
    }
}
