import ArgumentParser
import Mosaic

/// A first word that is no command: ArgumentParser calls it an unexpected argument and does not say what
/// there is.
struct MistypedCommand: Error, CustomStringConvertible {
    let description: String

    /// The parser's complaint about an unknown option, with those that begin alike in place of its own guess:
    /// it counts letters, and offers `--title` for `--date`.
    ///
    /// - Parameter hint: the line that names the command's help.
    static func option(in complaint: String, _ hint: String?, of root: any ParsableCommand.Type) -> String {
        guard let typed = complaint.firstMatch(of: /^Unknown option '(--[a-z-]{3,})'/), let hint else {
            return complaint
        }
        var command = root
        for word in hint.split(separator: " ") {
            command = command.configuration.subcommands.first { $0._commandName == word } ?? command
        }
        let all = Set(command.helpMessage(columns: 1000).matches(of: /\n  (?:-[a-z], )?(--[a-z-]+)/).map(\.1))
        let near = all.filter { $0.hasPrefix(typed.1) || typed.1.hasPrefix($0) }.sorted()
        guard !near.isEmpty else { return complaint }
        return "\(typed.0). Did you mean \(near.map { "'\($0)'" }.joined(separator: " or "))?"
    }

    /// - Throws: itself, when `arguments` lead to no command of `root`.
    static func check(_ arguments: [String], of root: any ParsableCommand.Type) throws {
        var (command, path) = (root, root._commandName)
        for word in arguments {
            let known = command.configuration.subcommands.filter { $0.configuration.shouldDisplay }
            guard !known.isEmpty, !word.hasPrefix("-"), word != "help" else { return }
            if let next = command.configuration.subcommands.first(where: { $0._commandName == word }) {
                (command, path) = (next, "\(path) \(word)")
                continue
            }
            let near = known.map { ($0._commandName, NearNames.distance($0._commandName, word)) }.min {
                $0.1 < $1.1
            }
            let guess =
                near.flatMap { $0.1 <= 2 && $0.1 < word.count ? "did you mean '\($0.0)'? " : nil } ?? ""
            throw MistypedCommand(
                description: "\(path) has no command '\(word)'; \(guess)'\(path) --help' lists the commands")
        }
    }
}
