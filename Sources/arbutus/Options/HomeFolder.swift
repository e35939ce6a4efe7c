import Foundation

/// Expands `~` to the home folder where the shell does not: after an equals sign (`--out=~/mosaic`) and in
/// files.
enum HomeFolder {
    /// Options whose value is text, not a path.
    private static let textOptions = ["--title", "--expression"]

    /// The arguments with `--out=~/x` turned into `--out=/home/name/x`.
    static func expanded(_ arguments: [String]) -> [String] {
        let end = arguments.firstIndex(of: "--") ?? arguments.endIndex
        return arguments[..<end].map { argument in
            guard argument.hasPrefix("--"), let equals = argument.firstIndex(of: "="),
                !textOptions.contains(String(argument[..<equals]))
            else { return argument }
            return argument[...equals] + path(String(argument[argument.index(after: equals)...]))
        } + arguments[end...]
    }

    /// Expands a leading `~` or `~name` in a path.
    static func path(
        _ text: String, environment: [String: String] = ProcessInfo.processInfo.environment
    ) -> String {
        guard text.hasPrefix("~") else { return text }
        let name = text.dropFirst().prefix { $0 != "/" }
        let homeVariable = environment["HOME"].flatMap { $0.hasPrefix("/") ? $0 : nil }
        let home =
            name.isEmpty
            ? homeVariable ?? FileManager.default.homeDirectoryForCurrentUser.path
            : FileManager.default.homeDirectory(forUser: String(name))?.path
        return home.map { $0 + text.dropFirst(1 + name.count) } ?? text
    }
}
