import ArgumentParser
import Basics
import Files
import Foundation
import Functions
import Platform

/// The entry point of the `arbutus` program. It lists the subcommands, runs one, and turns its result into an
/// exit code.
@main
struct Arbutus: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "arbutus",
        abstract: "Turns satellite scenes into mosaics, time series and tables.",
        discussion: """
            Exit codes: 0 success, 1 failure, 2 invalid usage, 3 partial result (some tasks failed; the \
            gaps are marked), 130 interrupted, 141 stdout was closed by its reader.
            'arbutus COMMAND -h' summarises a command, and 'arbutus help expressions' describes the \
            expression language.
            """,
        version: "arbutus \(ArbutusVersion.string)",
        subcommands: [
            RenderTaskCommand.self, ThumbnailCommand.self, EvaluateModelCommand.self,
        ],
        groupedSubcommands: [
            CommandGroup(
                name: "Mosaic and table",
                subcommands: [
                    WithRequest<RunCommand>.self, WithRequest<PlanCommand>.self,
                    WithRequest<ExplainCommand>.self, WithRequest<ChunkCommand>.self, TableCommand.self,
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
                    LogCommand.self,
                    FetchCommand.self,
                    CancelCommand.self, ResumeCommand.self, VerifyCommand.self, RemoveCommand.self,
                    ScheduleCommand.self,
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
        GDALRuntime.discardPrintedOutput()
        ProgramFiles.configureLibraries()
        LargeBuffers.returnWhenFreed()
        LargeBuffers.fitAddressSpace()
        allowOpenFiles()
        guard let number = firstNonUTF8Argument() else {
            let status = execute(Array(CommandLine.arguments.dropFirst()))
            FunctionFiles.removeAll()
            // A job that ended early may have left threads inside GDAL, so GDAL's exit handlers must not run.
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

    /// Returns the index of the first argument that is not valid UTF-8. Swift would replace the invalid bytes
    /// and look for a file of another name.
    private static func firstNonUTF8Argument() -> Int? {
        (1..<max(1, Int(CommandLine.argc))).first { number in
            CommandLine.unsafeArgv[number].map { String(validatingCString: $0) == nil } ?? false
        }
    }

    /// Runs one command line. Data go to stdout, messages to stderr.
    ///
    /// - Returns: the exit code that Commands.md promises.
    static func execute(_ arguments: [String]) -> Int32 {
        do {
            if arguments == ["help", "expressions"] || arguments == ["help", "expression"] {
                try Terminal.print(ExpressionHelp.text)
                return ExitStatus.done
            }
            try MistypedCommand.check(arguments, of: Arbutus.self)
            var command = try command(for: GroupedNumbers.joined(HomeFolder.expanded(arguments)))
            try command.run()
            return ExitStatus.done
        } catch {
            setenv("COLUMNS", "\(CommandHelp.columns)", 1)
            let result = CommandExit(error, arguments: arguments)
            if !result.errorMessage.isEmpty { Terminal.say(result.errorMessage) }
            return result.output.isEmpty ? result.status : printOutput(result)
        }
    }
}

extension Arbutus {
    /// Parses a command line, with the same result as `parseAsRoot`.
    ///
    /// ArgumentParser builds a subcommand's options twice more if it has to find the subcommand itself, and a
    /// debug build validates them each time. Help and errors name the whole command, so they take that way.
    static func command(for arguments: [String]) throws -> any ParsableCommand {
        let named = configuration.subcommands.first { $0._commandName == arguments.first }
        let rest = Array(arguments.dropFirst())
        return try DeclaredFlags.limited(to: arguments) {
            if let command = try? named?.parseAsRoot(rest), type(of: command) == named { return command }
            return try parseAsRoot(arguments)
        }
    }

    /// Prints help or a completion script.
    private static func printOutput(_ result: CommandExit) -> Int32 {
        do {
            try Terminal.print(result.output)
            return result.status
        } catch {
            let writeFailure = CommandExit(failure: error)
            if !writeFailure.errorMessage.isEmpty { Terminal.say(writeFailure.errorMessage) }
            return writeFailure.status
        }
    }
}

extension CommandExit {
    /// Describes any error, including the argument parser's usage errors and requests for help.
    init(_ error: any Error, arguments: [String]) {
        // The parser writes the usage of all commands whenever it is asked about an error, even one of ours.
        guard String(reflecting: type(of: error)).hasPrefix("ArgumentParser.") else {
            self.init(failure: error)
            return
        }
        // We write the help and the suggestions ourselves, so only these two outputs list the other flags.
        let listsFlags = arguments.contains {
            $0.hasPrefix("--generate-completion-script") || $0 == "--experimental-dump-help"
        }
        func ask<Answer>(_ question: () -> Answer) -> Answer {
            listsFlags ? question() : DeclaredFlags.limited(to: arguments, question)
        }
        switch ask({ Arbutus.exitCode(for: error) }) {
        case .success:
            self.init(status: ExitStatus.done)
            let isFull = arguments.contains { $0 == "help" || $0.hasPrefix("--help") }
            let text = ask { Arbutus.message(for: error) }
            output = CommandHelp.replacing(text, of: Arbutus.self, isBrief: !isFull)
        case .validationFailure:
            self.init(status: ExitStatus.usage)
            let (text, hint) = ask { (Arbutus.message(for: error), Self.hint(error)) }
            let message = MistypedCommand.withWholeOption(text, in: arguments)
            errorMessage = "arbutus: " + MistypedCommand.option(in: message, hint, of: Arbutus.self)
            if let hint { errorMessage += "\n" + hint }
        default: self.init(failure: error)
        }
    }

    /// Extracts the line `See 'arbutus run --help' for more information.`
    private static func hint(_ error: any Error) -> String? {
        let lines = Arbutus.fullMessage(for: error).split(separator: "\n")
        return lines.last { $0.contains("--help'") }.map { $0.drop { $0 == " " }.description }
    }
}
