import API
import ArgumentParser
import Client

/// `arbutus rm` deletes jobs and their outputs on all nodes.
struct RemoveCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rm", abstract: "Deletes jobs and their mosaics in the whole cluster.",
        discussion: """
            The command does not ask for confirmation and cannot be undone. Nodes that are offline delete \
            their replicas when they return. Copies in object storage are kept, unless \
            outputs.old_versions deletes those of schedules. A name stands for its current version, \
            and then points to the one before.
            """)

    @Argument(
        help: ArgumentHelp("Job ids, at least the first four digits of each, or names.", valueName: "id"))
    var ids: [String]

    @OptionGroup(title: "Cluster") var cluster: ClientOptions

    @Flag(help: "Also delete jobs that are running; this cancels them.")
    var force = false

    @Flag(help: "Write what was deleted as JSON to stdout.")
    var json = false

    mutating func run() throws {
        let texts = ids
        let forced = force
        let deleted = try cluster.run { client in
            // Nothing is deleted when one of the ids is wrong.
            var jobs: [String] = []
            for text in texts {
                let id = try await client.job(try await client.jobID(from: text)).job.jobID
                if !jobs.contains(id) { jobs.append(id) }
            }
            var deleted: [DeletionReport] = []
            for id in jobs {
                let report = try await client.delete(id, forced: forced)
                Terminal.say("arbutus: \(Self.sentence(report))")
                deleted.append(report)
            }
            return deleted
        }
        if json { try Terminal.print(try JSONText.of(deleted)) }
    }

    /// Describes the deleted job, and any copy that remains in object storage.
    static func sentence(_ report: DeletionReport) -> String {
        let title = report.title.isEmpty ? "" : " (\(report.title))"
        let size = report.size.map { ", \(Quantity.bytes($0)) of mosaics" } ?? ""
        let copy = report.copy.map { "; the copy in \($0.address) stays" } ?? ""
        return "deleted job \(report.jobID)\(title)\(size)\(copy)"
    }
}
