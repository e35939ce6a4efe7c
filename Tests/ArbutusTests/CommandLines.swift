import ArgumentParser
import Requests
import TestSupport
import Testing

@testable import arbutus

/// Parses the arguments of `arbutus run` into a request, so that tests of options need not start a process.
func request(_ arguments: String...) throws -> MosaicRequest {
    try parsed(["run"] + arguments, as: RunCommand.self).request.request()
}

/// Returns the first line of the error message for these arguments, or nil if they are valid.
func usageError(_ arguments: String...) -> String? {
    do {
        _ = try parsed(["run"] + arguments, as: RunCommand.self).request.validated()
        return nil
    } catch {
        let message = CommandExit(error, arguments: ["run"] + arguments).errorMessage
        return message.split(separator: "\n").first.map(String.init)
    }
}

/// Parses a command line as the process would, and returns the command that takes the request.
func parsed<Command: RequestCommand>(_ line: [String], as _: Command.Type) throws -> Command {
    let root = try Arbutus.command(for: GroupedNumbers.joined(line))
    return try unwrap(root as? WithRequest<Command>).command
}
