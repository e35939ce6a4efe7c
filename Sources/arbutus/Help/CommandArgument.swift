import ArgumentParser
import Foundation

extension ParsableCommand {
    /// Returns the subcommand that the words of a text name, or this command if they name none.
    static func subcommand(in text: String) -> any ParsableCommand.Type {
        text.split(separator: " ").reduce(self as any ParsableCommand.Type) { command, word in
            command.configuration.subcommands.first { $0._commandName == word } ?? command
        }
    }
}

/// An option or a positional argument, as ArgumentParser's dump describes it.
struct CommandArgument: Decodable {
    private struct Name: Decodable { let name: String }
    private struct Dump: Decodable {
        struct Command: Decodable { let arguments: [CommandArgument]? }
        let command: Command
    }

    private let kind: String
    private let names: [Name]?
    private let preferredName: Name?
    private let valueName: String
    private let defaultValue: String?
    private let allValues: [String]?
    private let shouldDisplay, isRepeating: Bool
    private let abstract, discussion: String?
    let isOptional: Bool
    let sectionTitle: String?

    /// Returns the arguments that a command shows, without `--help` and `--version`.
    static func all(of command: any ParsableCommand.Type) -> [Self] {
        guard command.configuration.subcommands.isEmpty else { return [] }
        // The pinned version of ArgumentParser writes this format, and a test reads the help of each command.
        let dump = try? JSONDecoder().decode(Dump.self, from: Data(command._dumpHelp().utf8))
        return (dump?.command.arguments ?? []).filter {
            $0.shouldDisplay && !["help", "version"].contains($0.name)
        }
    }

    /// The long name without its dashes, or the name of a positional argument.
    var name: String { preferredName?.name ?? valueName }

    var isPositional: Bool { kind == "positional" }

    /// The form in a usage line, such as `--out <dir>` or `[<id>]`.
    var usage: String {
        guard isPositional else { return "--\(name) <\(valueName)>" }
        let word = "<\(valueName)>" + (isRepeating ? " ..." : "")
        return isOptional ? "[\(word)]" : word
    }

    /// The form in a list, such as `-o, --out <dir>`.
    var label: String {
        let flags = (names ?? []).map(\.name).sorted { ($0.count > 1 ? 1 : 0) < ($1.count > 1 ? 1 : 0) }
        let words = flags.map { ($0.count > 1 ? "--" : "-") + $0 }.joined(separator: ", ")
        return isPositional ? "<\(valueName)>" : kind == "flag" ? words : "\(words) <\(valueName)>"
    }

    /// Returns the first sentence of the help, or all of it, with the values and the default.
    func text(isBrief: Bool) -> String {
        var parts = [abstract ?? ""]
        if isBrief, let end = parts[0].firstRange(of: ". ") { parts[0] = parts[0][..<end.lowerBound] + "." }
        if !isBrief, let discussion { parts.append(discussion) }
        if let allValues, !allValues.isEmpty {
            parts.append("(values: \(allValues.joined(separator: ", ")))")
        }
        if let defaultValue, kind != "flag" { parts.append("(default: \(defaultValue))") }
        return parts.joined(separator: " ")
    }
}
