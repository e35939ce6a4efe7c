import ArgumentParser
import Basics

/// The error for an unknown subcommand, with suggestions for mistyped commands and options. ArgumentParser
/// alone only reports an unexpected argument and names no alternatives.
struct MistypedCommand: Error, CustomStringConvertible {
    let description: String

    /// Maps option names known from other programs, separated by spaces, to an example of our equivalent.
    private static let equivalents = [
        "year years start end from to since until after before begin": "--datetime 2016/2020",
        "start-date end-date dates time period date-range time-range": "--datetime 2020-06-01/2020-08-31",
        "cloud clouds cloud-cover cloudcover cloudy max-cc cloud-max": "--max-cloud 20",
        "cloud-mask mask-clouds": "--mask auto", "no-mask": "--mask none",
        "aoi roi region geometry polygon shapefile geojson cutline": "--clip area.geojson",
        "bounds extent area box": "--bbox W,S,E,N", "points zones plots": "--fields plots.gpkg",
        "epsg srs proj projection": "--crs EPSG:32633", "res pixel-size gsd": "--resolution 10",
        "reducer reduce method composite agg aggregate stat stats statistic": "--select median",
        "median": "--select median", "mean": "--select mean", "season": "--months 6-8",
        "groupby group-by freq frequency interval every monthly resample": "--each month",
        "yearly annual": "--each year", "formula calc eval": "--expression 'NAME = FORMULA'",
        "ndvi indices": "--index ndvi", "band": "--index red,nir",
        "cmap palette": "--colormap viridis", "min max vmin vmax": "--range 0,1",
        "workers jobs cores cpus n-jobs": "--threads 4", "cache cache-dir": "--store DIR",
        "catalog catalogue url source": "--stac earth-search", "input": "--scene PATH",
        "sensor satellite dataset": "--collection sentinel-2-l2a", "name": "--title TITLE",
        "interpolate smooth": "--fill linear:60", "threshold": "--where 'ndvi > 0.5'",
    ]

    /// Rewrites the parser's error for an unknown option to suggest an equivalent or one with the same
    /// prefix. The parser's suggestion uses edit distance alone, and offers `--title` for `--date`.
    ///
    /// - Parameter hint: the line that names the command's help.
    static func option(in message: String, _ hint: String?, of root: any ParsableCommand.Type) -> String {
        guard let typed = message.firstMatch(of: /^Unknown option '(--[a-z_-]{2,})'/), let hint else {
            return message
        }
        var command = root
        for word in hint.split(separator: " ") {
            command = command.configuration.subcommands.first { $0._commandName == word } ?? command
        }
        let all = Set(command.helpMessage(columns: 1000).matches(of: /\n  (?:-[a-z], )?(--[a-z-]+)/).map(\.1))
        let word = typed.1.replacing("_", with: "-")
        if let equivalent = equivalents.first(where: {
            $0.key.split(separator: " ").contains(word.dropFirst(2))
        })?
        .value, all.contains(equivalent.prefix { $0 != " " }) {
            return "\(typed.0). Use \(equivalent)"
        }
        if word == "--dry-run" { return "\(typed.0). 'arbutus plan' shows what a job would do" }
        var near = all.filter { $0.hasPrefix(word) || word.hasPrefix($0) }.sorted()
        if near.isEmpty {
            near = all.filter {
                NameSuggestions.distance(String($0), String(word)) <= (word.count > 8 ? 2 : 1)
            }
            .sorted()
        }
        guard !near.isEmpty else { return String(typed.0) }
        return "\(typed.0). Did you mean \(near.map { "'\($0)'" }.joined(separator: " or "))?"
    }

    /// - Throws: `MistypedCommand` if `arguments` name no subcommand of `root`.
    static func check(_ arguments: [String], of root: any ParsableCommand.Type) throws {
        var command = root
        var path = root._commandName
        for word in arguments {
            let known = command.configuration.subcommands.filter { $0.configuration.shouldDisplay }
            guard !known.isEmpty, !word.hasPrefix("-"), word != "help" else { return }
            if let next = command.configuration.subcommands.first(where: { $0._commandName == word }) {
                command = next
                path = "\(path) \(word)"
                continue
            }
            let near = known.map { ($0._commandName, NameSuggestions.distance($0._commandName, word)) }.min {
                $0.1 < $1.1
            }
            let guess =
                near.flatMap { $0.1 <= 2 && $0.1 < word.count ? "did you mean '\($0.0)'? " : nil } ?? ""
            throw MistypedCommand(
                description: "\(path) has no command '\(word)'; \(guess)'\(path) --help' lists the commands")
        }
    }
}
