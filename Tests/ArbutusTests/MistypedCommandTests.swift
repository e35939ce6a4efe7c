import TestSupport
import Testing

@testable import arbutus

/// Tests the suggestions for mistyped subcommands.
struct MistypedCommandTests {
    private func message(_ words: String...) -> String {
        do {
            try MistypedCommand.check(words, of: Arbutus.self)
            return ""
        } catch { return "\(error)" }
    }

    @Test func aNearNameIsSuggested() {
        expectEqual(
            message("rnu", "a"),
            "arbutus has no command 'rnu'; did you mean 'run'? 'arbutus --help' lists the commands")
        #expect(message("store", "siez").contains("did you mean 'size'?"))
        expectEqual(message("banana"), "arbutus has no command 'banana'; 'arbutus --help' lists the commands")
    }

    @Test func validCommandsAreAccepted() {
        expectTrue(
            message("run", "rnu") == "" && message("store", "size") == "" && message("--help") == "")
        expectTrue(message() == "" && message("help", "run") == "")
    }
}
