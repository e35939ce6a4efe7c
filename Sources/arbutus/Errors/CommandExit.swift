import ArgumentParser
import Basics
import Engine
import Foundation
import Functions
import Scenes

/// The exit code and messages of a command that threw an error. ArgumentParser also delivers help and
/// completion scripts as errors.
struct CommandExit: Equatable {
    var status: Int32
    /// The text for stdout.
    var output = ""
    /// The error message for stderr.
    var errorMessage = ""

    init(status: Int32) { self.status = status }

    /// Describes an error that a running command threw.
    init(failure error: any Error) {
        switch error {
        case let code as ExitCode:
            status = code.rawValue
            return
        case let writeError as StdoutWriteError where writeError.isBrokenPipe:
            status = ExitStatus.brokenPipe
            return
        case is RequestError, is SettingsError, is MistypedCommand, is CredentialsMissing:
            status = ExitStatus.usage
        case is JobCancelled, is ClientStopped, is SampleStopped: status = ExitStatus.stopped
        default: status = ExitStatus.failed
        }
        errorMessage = "arbutus: " + Terminal.userMessage(Self.message(error))
        if let traceback = (error as? FunctionFailure)?.traceback, !traceback.isEmpty {
            errorMessage += "\n" + Terminal.lines(traceback)
        }
    }

    /// Our errors print as readable messages, but Foundation's need `localizedDescription`.
    private static func message(_ error: any Error) -> String {
        type(of: error) is NSError.Type || error is CocoaError ? error.localizedDescription : "\(error)"
    }
}
