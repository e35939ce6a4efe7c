import API
import ArgumentParser
import Basics
import Client
import Foundation

/// `arbutus verify` checks and repairs the replicas of a job's outputs, and recomputes a sample of its tasks
/// to compare the results.
struct VerifyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "verify",
        abstract: "Checks and repairs the replicas of a job's mosaics, and recomputes a sample of its tasks.",
        discussion: """
            Each node that stores a replica reads all of it and replaces damaged files. Each sampled task \
            is recomputed without cached results, on a node that did not compute it before. Exit codes: 0 \
            all results are equal, 1 a result differs or a replica is still damaged, 3 some tasks could not \
            be recomputed, or some replicas could not be checked.
            """)

    @OptionGroup var job: JobArgument
    @OptionGroup(title: "Cluster") var cluster: ClientOptions

    @Option(
        help: ArgumentHelp("Fraction of the tasks to recompute, such as 1%, 0.5 or all.", valueName: "share"))
    var share = "1%"

    @Flag(help: "Write the result of each task as JSON to stdout.")
    var json = false

    mutating func run() throws {
        let text = job.id
        let fraction = try Self.share(share)
        let isQuiet = json
        let (report, lacksCopies) = try cluster.run { client in
            let id = try await client.jobID(from: text)
            let names = await NodeNames(using: client)
            let sheets = try await client.sheets(of: id).sheets
            var report = VerificationReport()
            var lacksCopies = false
            let sheetJobs = sheets.filter(\.hasFiles).map(\.jobID)
            for job in [id] + sheetJobs {
                let copies = try await client.checkCopies(of: job)
                if copies.isEmpty {
                    lacksCopies = true
                    Terminal.say("arbutus: no reachable node has a replica of job \(job)")
                }
                report.copies += copies
                for copy in copies where !isQuiet {
                    Terminal.say(Terminal.userMessage(Self.line(copy, of: job, names)))
                }
            }
            for job in sheets.isEmpty ? [id] : sheetJobs {
                report += try await client.verify(job, share: fraction) { task in
                    if !isQuiet { Terminal.say(Terminal.userMessage(Self.line(task, names))) }
                }
            }
            return (report, lacksCopies)
        }
        try Terminal.print(json ? try JSONText.of(report) : Self.summary(report))
        if !report.differing.isEmpty || report.copies.contains(where: { $0.state == .damaged }) {
            throw ExitCode(ExitStatus.failed)
        }
        if !report.unchecked.isEmpty || report.copies.contains(where: { $0.state == .unchecked })
            || lacksCopies
        {
            throw ExitCode(ExitStatus.partial)
        }
    }

    /// Parses `1%`, `0.01` or `all` as a fraction above 0 and at most 1.
    ///
    /// - Throws: `RequestError`.
    static func share(_ text: String) throws -> Double {
        let bare = text.filter { $0 != " " }
        let value =
            bare == "all" ? 1 : bare.hasSuffix("%") ? Double(bare.dropLast()).map { $0 / 100 } : Double(bare)
        guard let value, value > 0, value <= 1 else {
            throw RequestError(
                "invalid fraction \(RequestError.quoted(text)): use --share with 1%, 0.01 or all")
        }
        return value
    }

    /// Formats the result for one replica, such as `copy on vm1: whole`.
    static func line(_ copy: CheckedCopy, of job: String, _ names: NodeNames = NodeNames()) -> String {
        let files = copy.files.joined(separator: ", ")
        let reason = copy.reason ?? "no reason given"
        let finding =
            switch copy.state {
            case .whole: "whole"
            case .repaired: "damaged (\(files)), and repaired"
            case .damaged:
                """
                DAMAGED (\(files)): \(reason); start the node with the other replica, or run arbutus \
                resume \(job)
                """
            case .unchecked, .checking: "not checked: \(reason)"
            }
        return "copy on \(names[copy.node]): \(finding)"
    }

    /// Formats the result for one task, such as `task 12: equal (computed by vm1, checked by vm2)`.
    static func line(_ task: VerifiedTask, _ names: NodeNames = NodeNames()) -> String {
        let maker = task.maker.map { names[$0] } ?? "an unknown node"
        switch (task.isEqual, task.checker.map { names[$0] }) {
        case (true?, let checker?):
            return "task \(task.task): equal (computed by \(maker), checked by \(checker))"
        case (false?, let checker?):
            return "task \(task.task): DIFFERS (computed by \(maker), checked by \(checker))"
        default: return "task \(task.task): not recomputed: \(task.reason ?? "no reason given")"
        }
    }

    /// Formats the totals, such as `3 of 48 tasks recomputed: all equal`.
    static func summary(_ report: VerificationReport) -> String {
        var text = "\(report.drawn - report.unchecked.count) of \(report.total) tasks recomputed: "
        if report.unchecked.count == report.drawn {
            text += "nothing could be compared"
        } else {
            text += report.differing.isEmpty ? "all equal" : "\(report.differing.count) differ"
        }
        if !report.unchecked.isEmpty { text += "; \(report.unchecked.count) could not be recomputed" }
        let findings: [(CheckedCopy.State, String)] = [
            (.whole, "whole"), (.repaired, "repaired"), (.damaged, "damaged"), (.unchecked, "not checked"),
        ]
        let copies = findings.compactMap { state, word in
            let count = report.copies.count { $0.state == state }
            return count > 0 ? "\(count) \(word)" : nil
        }
        if !copies.isEmpty { text += "; copies: " + copies.joined(separator: ", ") }
        return text
    }
}
