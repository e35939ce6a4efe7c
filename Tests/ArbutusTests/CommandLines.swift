import ArgumentParser
import Mosaic
import Testing

@testable import arbutus

/// Parses `arbutus run` + words, as the process would.
func request(_ words: String...) throws -> MosaicRequest {
    try parsed(["run"] + words, as: RunCommand.self).request.request()
}

/// The first line on stderr for a command line that cannot be understood.
func sentence(_ words: String...) -> String? {
    do {
        _ = try parsed(["run"] + words, as: RunCommand.self).request.validated()
        return nil
    } catch {
        return Ending(error).complaint.split(separator: "\n").first.map(String.init)
    }
}

/// Parses a command line as the process would, and returns the command that takes the request.
func parsed<Command: RequestCommand>(_ line: [String], as _: Command.Type) throws -> Command {
    let root = try Arbutus.parseAsRoot(GroupedNumbers.joined(line))
    return try #require(root as? WithRequest<Command>).command
}
