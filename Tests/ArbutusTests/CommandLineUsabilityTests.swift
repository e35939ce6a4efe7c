import ArgumentParser
import Basics
import Requests
import TestSupport
import Testing

@testable import arbutus

/// Tests conveniences of the command line: examples in the help, short forms, suggestions and line wrapping.
struct CommandLineUsabilityTests {
    private static func commands(below root: any ParsableCommand.Type, _ path: [String] = []) -> [[String]] {
        var all = [path]
        for command in root.configuration.subcommands where command.configuration.shouldDisplay {
            all += commands(below: command, path + [command._commandName])
        }
        return all
    }

    /// Lists the type of a value and everything in it, without the addresses of objects.
    private func values(of value: Any) -> [String] {
        if let flags = value as? any GivenFlags { return flags.given.map { "\($0) \($1)" }.sorted() }
        let children = Mirror(reflecting: value).children
        let isObject = type(of: value) is AnyClass
        guard !children.isEmpty || isObject else { return ["\(value)"] }
        return ["\(type(of: value))"] + children.map { values(of: $0.value).joined(separator: " ") }.sorted()
    }

    private func result(_ arguments: [String]) -> CommandExit? {
        do {
            var command = try Arbutus.command(for: arguments)
            try command.run()
            return nil
        } catch {
            return CommandExit(error, arguments: arguments)
        }
    }

    @Test(arguments: commands(below: Arbutus.self))
    func eachCommandHasAnExampleThatParses(_ path: [String]) throws {
        for example in try #require(CommandExamples.all[path.joined(separator: " ")]) {
            let arguments = example.split(separator: " ").prefix { $0 != ">" }.map { String($0) }
            #expect(arguments.starts(with: path))
            // The program starts the parser at the subcommand, which must change nothing.
            let line = GroupedNumbers.joined(arguments)
            try expectEqual(values(of: Arbutus.command(for: line)), values(of: Arbutus.parseAsRoot(line)))
        }
    }

    /// ArgumentParser validates a command's options before it writes the help, and stops at a mistake.
    @Test func theHiddenCommandsAreValidToo() {
        for command in Arbutus.configuration.subcommands where !command.configuration.shouldDisplay {
            #expect(command.helpMessage().contains(command._commandName))
        }
    }

    /// The program declares only the flags that a line mentions, and the parser's errors must not show that.
    @Test(arguments: [
        "run A --title", "run A --png=1", "run A --png --no-png --bbox",
        "plan A --select", "submit A --every",
    ])
    func anErrorIsThatOfAllFlags(_ line: String) throws {
        let arguments = line.split(separator: " ").map(String.init)
        let error = try #require(throws: (any Error).self) { try Arbutus.parseAsRoot(arguments) }
        let message = try unwrap(result(arguments)?.errorMessage)
        #expect(message.hasPrefix("arbutus: \(Arbutus.message(for: error))\n"))
    }

    /// The options of all groups share one set of names, and a repeated name would end the process.
    @Test func commandsWithARequestParseWithoutTheirGroups() throws {
        let flags = RequestOption.all.map { "--\($0.flagName)" }
        let commands = Arbutus.configuration.subcommands.filter { "\($0)".hasPrefix("WithRequest") }
        expectEqual(commands.count, 7)
        for command in commands {
            let children = DeclaredFlags.limited(to: flags) { Mirror(reflecting: command.init()).children }
            expectTrue(
                children.count > 50 && !children.contains { "\(type(of: $0.value))".hasPrefix("OptionGroup") }
            )
        }
        let line = [
            "A", "--out", "x", "--threads", "3", "--store", "s", "--bbox", "1,2,3,4", "--index", "nbr",
        ]
        let ungrouped = try DeclaredFlags.limited(to: line) { try WithRequest<RunCommand>.parseAsRoot(line) }
        try expectEqual(values(of: ungrouped), values(of: Arbutus.parseAsRoot(["run"] + line)))
    }

    @Test func shortFormsMeanTheLongOnes() throws {
        try expectEqual(
            request("A", "-o", "x", "--crs", "32633", "--resolution", "10m", "--each", "day"),
            request("A", "--crs", "EPSG:32633", "--resolution", "10", "--each", "date"))
        try expectEqual(request("A", "--resolution", "1km").resolution, 1000)
        let feet = try unwrap(try request("A", "--crs", "2263", "--resolution", "30m").resolution)
        #expect(abs(feet - 98.425) < 1e-6)
        expectEqual(
            usageError("run", "A", "--crs", "4326", "--resolution", "10m")?.contains("in degrees"), true)
    }

    @Test func commasInSeparateNumbersAreDecimal() throws {
        try expectEqual(
            request("A", "--bbox", "14,9", "46,7", "15,4", "47").area,
            Area(west: 14.9, south: 46.7, east: 15.4, north: 47))
    }

    @Test func anAbbreviatedOptionSuggestsTheFullName() {
        expectEqual(
            result(["run", "--date", "2024"])?.errorMessage.contains("Did you mean '--datetime'?"), true)
    }

    @Test func longLinesWrapWithAHangingIndent() {
        expectEqual(
            Wrapping.hanging("size  1\nread  one two three", width: 14),
            "size  1\nread  one two\n      three")
    }
}

/// The mirror of `OptionFlags` shows their declarations, so a test needs another way to their values.
private protocol GivenFlags {
    var given: [String: [String]] { get }
}

extension OptionFlags: GivenFlags {}
