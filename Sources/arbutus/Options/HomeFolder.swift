import Foundation

/// `~/scenes` where no shell has turned it into the home folder: behind an equals sign (`--out=~/mosaic`) and
/// in files.
enum HomeFolder {
    /// Options whose value is text, not a path.
    private static let texts = ["--title", "--expression"]

    /// The arguments with `--out=~/x` turned into `--out=/home/name/x`.
    static func expanded(_ arguments: [String]) -> [String] {
        let end = arguments.firstIndex(of: "--") ?? arguments.endIndex
        return arguments[..<end].map { argument in
            guard argument.hasPrefix("--"), let mark = argument.firstIndex(of: "="),
                !texts.contains(String(argument[..<mark]))
            else { return argument }
            return argument[...mark] + path(String(argument[argument.index(after: mark)...]))
        } + arguments[end...]
    }

    /// A path that may begin with `~` or `~name`.
    static func path(
        _ text: String, environment: [String: String] = ProcessInfo.processInfo.environment
    ) -> String {
        guard text.hasPrefix("~") else { return text }
        let name = text.dropFirst().prefix { $0 != "/" }
        let own = environment["HOME"].flatMap { $0.hasPrefix("/") ? $0 : nil }
        let home =
            name.isEmpty
            ? own ?? FileManager.default.homeDirectoryForCurrentUser.path
            : FileManager.default.homeDirectory(forUser: String(name))?.path
        return home.map { $0 + text.dropFirst(1 + name.count) } ?? text
    }
}
