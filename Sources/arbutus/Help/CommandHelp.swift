import ArgumentParser
import Foundation

/// Writes a command's help: one screen for `-h`, and everything for `--help`. ArgumentParser has only one
/// form, and lists all options in the order of their declaration.
///
/// Sources/Python/man_pages.py makes the man pages from the long form.
struct CommandHelp {
    private typealias Entry = (name: String, section: String, label: String, text: String)

    private let command: any ParsableCommand.Type
    /// The subcommand, such as `key new`.
    private let path: String
    private let isBrief: Bool
    private let width = Self.columns
    private var title: String { path.isEmpty ? "arbutus" : "arbutus \(path)" }

    /// The width of the terminal, but at least 40, because ArgumentParser crashes below 27 columns.
    static var columns: Int {
        max(40, getenv("COLUMNS").flatMap { Int(String(cString: $0)) } ?? Terminal.outputColumns ?? 80)
    }

    /// Returns the help that replaces the parser's. Any other text is returned unchanged.
    static func replacing(_ help: String, of root: any ParsableCommand.Type, isBrief: Bool) -> String {
        guard help.hasPrefix("OVERVIEW:"),
            let path = help.firstMatch(of: /\nUSAGE: arbutus((?: [a-z][a-z-]*)*)/)?.1.dropFirst()
        else { return help }
        return Self(command: root.subcommand(in: String(path)), path: String(path), isBrief: isBrief).text
    }

    private var text: String {
        let configuration = command.configuration
        let all = CommandArgument.all(of: command)
        let arguments = all.filter { HelpContents.affects(path, $0) }
        let overview = [wrapped("OVERVIEW: " + configuration.abstract)]
        let entries = entries(of: arguments)
        let common = HelpContents.commonNames(of: path)
        let kind = configuration.subcommands.isEmpty ? "options" : "commands"
        let first = (common ?? []).compactMap { name in entries.first { $0.name == name } }
            .map { Entry($0.name, "Common \(kind)", $0.label, $0.text) }
        let positional = entries.filter { $0.section == "Arguments" }
        let others = entries.filter { $0.section != "Arguments" && common?.contains($0.name) != true }
        guard isBrief else {
            var notes = configuration.discussion.split(separator: "\n").map { wrapped(String($0)) }
            if all.count > arguments.count, path != "run", path != "table" {
                notes.append(
                    wrapped("It also accepts the other options that describe a job in 'arbutus run'."))
            }
            let parts =
                path.isEmpty
                ? [usage(arguments)] + sections(entries) + [examples] + notes
                : notes + [usage(arguments)] + sections(positional + first + others) + [examples]
            return (overview + parts).joined(separator: "\n\n")
        }
        let rest = common == nil ? others.map { Entry($0.name, kind, $0.label, $0.text) } : []
        var parts = overview + [usage(arguments), examples] + sections(positional + first + rest)
        if path.isEmpty {
            parts.append("OTHER COMMANDS:\n" + wrapped(others.map(\.name).joined(separator: ", "), "  ", 2))
        }
        let more = common == nil ? "details" : "all \(kind)"
        return (parts + ["See '\(title) --help' for \(more)."]).joined(separator: "\n\n")
    }

    private func entries(of arguments: [CommandArgument]) -> [Entry] {
        let configuration = command.configuration
        let groups =
            [("Commands", configuration.ungroupedSubcommands)]
            + configuration.groupedSubcommands.map { ("\($0.name) commands", $0.subcommands) }
        var entries: [Entry] = groups.flatMap { title, commands in
            commands.filter { $0.configuration.shouldDisplay }.map {
                ($0._commandName, title, $0._commandName, $0.configuration.abstract)
            }
        }
        for argument in arguments {
            if argument.name == "no-\(entries.last?.name ?? "")" {
                entries[entries.count - 1].label += ", \(argument.label)"
                continue
            }
            let section = argument.isPositional ? "Arguments" : argument.sectionTitle ?? "Options"
            let text = argument.text(isBrief: isBrief)
            let summary = isBrief && text.count > 80 ? HelpContents.summaries[argument.label] : nil
            entries.append((argument.name, section, argument.label, summary ?? text))
        }
        guard !isBrief else { return entries }
        let version: [Entry] = path.isEmpty ? [("version", "Options", "--version", "Show the version.")] : []
        return entries + version + [("help", "Options", "-h, --help", "Show a summary, or this help.")]
    }

    /// Groups the entries under their titles, in the order in which these first occur.
    private func sections(_ entries: [Entry]) -> [String] {
        var seen: Set<String> = []
        let titles = entries.map(\.section).filter { seen.insert($0).inserted }
        let column = min(26, 4 + (entries.map(\.label.count).max() ?? 0))
        return (titles.filter { $0 != "Options" } + titles.filter { $0 == "Options" }).map { title in
            let rows = entries.filter { $0.section == title }.map { entry in
                let gap = column - 2 - entry.label.count
                let space = (gap < 2 ? "\n" : "") + String(repeating: " ", count: gap < 2 ? column : gap)
                return wrapped(entry.text, "  " + entry.label + space, column)
            }
            return ([title.uppercased() + ":"] + rows).joined(separator: "\n")
        }
    }

    private func usage(_ arguments: [CommandArgument]) -> String {
        let words =
            [title] + arguments.filter { $0.isPositional || !$0.isOptional }.map(\.usage)
            + (command.configuration.subcommands.isEmpty ? [] : ["<command>"])
            + (arguments.contains { $0.isOptional && !$0.isPositional } ? ["[<options>]"] : [])
        let lines = (command.configuration.usage ?? words.joined(separator: " ")).split(separator: "\n")
        return "USAGE: " + lines.map { wrapped(String($0), "", 9) }.joined(separator: "\n       ")
    }

    private var examples: String {
        let lines = (CommandExamples.all[path] ?? []).prefix(isBrief ? 2 : .max).map { example in
            let parts = example.replacing(" --", with: "\n--").split(separator: "\n").map { String($0) }
            return Wrapping.lines(["arbutus"] + parts, width: min(74, width - 8))
                .joined(separator: " \\\n    ")
        }
        return (["EXAMPLES:"] + lines).joined(separator: "\n  ")
    }

    /// Wraps a text that follows `head`, and indents its further lines.
    private func wrapped(_ text: String, _ head: String = "", _ indent: Int = 0) -> String {
        head
            + Wrapping.lines(text.split(separator: " ").map { String($0) }, width: width - 1 - indent)
            .joined(separator: "\n" + String(repeating: " ", count: indent))
    }
}
