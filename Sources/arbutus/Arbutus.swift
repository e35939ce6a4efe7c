import ArgumentParser
import Engine
import Foundation
import Mosaic
import Raster
import Scenes

@main
struct Arbutus: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "arbutus",
        abstract: "Turns satellite scenes into mosaics, time series and tables.",
        discussion: """
            Exit codes: 0 success, 1 failure, 2 wrong usage, 3 partial result (some tasks failed; the gaps \
            are marked), 130 interrupted, 141 the reader of stdout closed it.
            'arbutus help expressions' lists the language of formulas.
            """,
        version: "arbutus \(ArbutusVersion.string)",
        subcommands: [
            RenderTaskCommand.self, MeasureTransferCommand.self, ThumbnailCommand.self,
            EvaluateModelCommand.self,
        ],
        groupedSubcommands: [
            CommandGroup(
                name: "Mosaic and table",
                subcommands: [
                    WithRequest<RunCommand>.self, WithRequest<PlanCommand>.self,
                    WithRequest<ExplainCommand>.self, TableCommand.self,
                    ViewCommand.self,
                ]),
            CommandGroup(
                name: "Scene",
                subcommands: [
                    WithRequest<InspectCommand>.self, WithRequest<SearchCommand>.self, ScenesCommand.self,
                    ProductsCommand.self,
                    SampleCommand.self,
                ]),
            CommandGroup(
                name: "Job",
                subcommands: [
                    WithRequest<SubmitCommand>.self, JobsCommand.self, JobCommand.self, WatchCommand.self,
                    FetchCommand.self,
                    CancelCommand.self, ResumeCommand.self, VerifyCommand.self, RemoveCommand.self,
                ]),
            CommandGroup(
                name: "Cluster",
                subcommands: [
                    NodeCommand.self, MembersCommand.self, DrainCommand.self, KeyCommand.self,
                    TokenCommand.self, CredentialHostsCommand.self, CertificatesCommand.self,
                ]
                    + ShareExtension.commands),
            CommandGroup(
                name: "Other", subcommands: [StoreCommand.self, SimulateCommand.self, VersionCommand.self]),
        ])

    /// Runs the command of this process and ends it with the command's exit code.
    static func main() {
        Terminal.secureStreams()
        ProgramFiles.tellLibraries()
        LargeBuffers.returnWhenFreed()
        allowOpenFiles()
        guard let number = undecodable() else {
            let status = execute(Array(CommandLine.arguments.dropFirst()))
            // A job that ended early may have left threads behind in GDAL, whose own clean-up would meet
            // them.
            if status == ExitStatus.stopped || status == ExitStatus.failed { Foundation._exit(status) }
            Foundation.exit(status)
        }
        let word = Terminal.printable(CommandLine.arguments[number])
        Terminal.say("arbutus: argument \(number), '\(word)', is not UTF-8; rename the file")
        Foundation.exit(ExitStatus.usage)
    }

    /// Raises the limit of open files to what the system allows: a job keeps the blobs of all its tasks open,
    /// and each thread its sources.
    private static func allowOpenFiles() {
        let files = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
        var limit = rlimit()
        guard getrlimit(files, &limit) == 0 else { return }
        limit.rlim_cur = limit.rlim_max
        setrlimit(files, &limit)
    }

    /// The first argument whose bytes are no UTF-8: Swift would repair it and look for a file of another
    /// name.
    private static func undecodable() -> Int? {
        (1..<max(1, Int(CommandLine.argc))).first { number in
            CommandLine.unsafeArgv[number].map { String(validatingCString: $0) == nil } ?? false
        }
    }

    /// Runs one command line: data go to stdout, words to stderr.
    ///
    /// - Returns: the exit code that Commands.md promises.
    static func execute(_ arguments: [String]) -> Int32 {
        do {
            if arguments == ["help", "expressions"] || arguments == ["help", "expression"] {
                try Terminal.print(ExpressionHelp.text)
                return ExitStatus.done
            }
            try MistypedCommand.check(arguments, of: Arbutus.self)
            var command = try parseAsRoot(GroupedNumbers.joined(HomeFolder.expanded(arguments)))
            try command.run()
            return ExitStatus.done
        } catch {
            let ending = Ending(error)
            if !ending.complaint.isEmpty { Terminal.say(ending.complaint) }
            return ending.output.isEmpty ? ending.status : printed(ending)
        }
    }
}

extension Arbutus {
    /// Prints help or a completion script.
    private static func printed(_ ending: Ending) -> Int32 {
        do {
            try Terminal.print(ending.output)
            return ending.status
        } catch {
            let lost = Ending(error)
            if !lost.complaint.isEmpty { Terminal.say(lost.complaint) }
            return lost.status
        }
    }
}

/// What is left to say when a command ended with an error, which help and completions do too.
struct Ending: Equatable {
    var status: Int32
    /// For stdout.
    var output = ""
    /// For stderr.
    var complaint = ""

    init(_ error: any Error) {
        switch Arbutus.exitCode(for: error) {
        case .success:
            status = ExitStatus.done
            output = CommandExamples.added(to: Arbutus.message(for: error))
        case .validationFailure:
            status = ExitStatus.usage
            complaint =
                "arbutus: "
                + MistypedCommand.option(in: Arbutus.message(for: error), Self.hint(error), of: Arbutus.self)
            if let hint = Self.hint(error) { complaint += "\n" + hint }
        case let code:
            if let code = error as? ExitCode {
                status = code.rawValue
                return
            }
            switch error {
            case is RequestError, is SettingsError, is MistypedCommand, is CredentialsMissing:
                status = ExitStatus.usage
            case is JobCancelled, is ClientStopped, is SampleStopped: status = ExitStatus.stopped
            case let lost as LostOutput where lost.isDesired:
                status = ExitStatus.unread
                return
            default: status = code.rawValue
            }
            complaint = "arbutus: " + Terminal.sentence(Self.sentence(error))
        }
    }

    /// `See 'arbutus run --help' for more information.`
    private static func hint(_ error: any Error) -> String? {
        let lines = Arbutus.fullMessage(for: error).split(separator: "\n")
        return lines.last { $0.contains("--help'") }.map { $0.drop { $0 == " " }.description }
    }

    /// Our own errors are sentences already; those of Foundation hide theirs.
    private static func sentence(_ error: any Error) -> String {
        type(of: error) is NSError.Type || error is CocoaError ? error.localizedDescription : "\(error)"
    }
}
