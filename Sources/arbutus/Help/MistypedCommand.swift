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
        "t-srs": "--crs EPSG:32633", "tr": "--resolution 10", "r": "--resampling cubic",
        "dtype ot data-type": "--type int16", "dest destination folder dir": "--out DIR",
    ]

    /// Explains the options that `submit` and the commands for this machine do not share.
    private static let elsewhere = [
        "every": "To update a result on a cluster, use 'arbutus submit --name NAME --every 1d'",
        "name": "To name a result on a cluster, use 'arbutus submit --name NAME'",
        "out": "The nodes store the result; download it with 'arbutus fetch ID --out DIR'",
    ]

    /// Maps commands known from other programs, separated by spaces, to ours.
    private static let synonyms = [
        "status list ls ps queue": "jobs", "ls": "list", "info describe": "inspect", "download get": "fetch",
        "mosaic composite": "run", "delete remove": "rm", "kill stop": "cancel", "nodes": "members",
        "zonal stats": "table", "cache": "store", "create add": "new",
    ]

    private static func values(for word: some StringProtocol, in table: [String: String]) -> [String] {
        table.filter { $0.key.split(separator: " ").contains { $0 == word } }.map(\.value)
    }

    /// Restores a word with one dash, such as GDAL's `-tr`. The parser reports one letter of it.
    static func withWholeOption(_ message: String, in arguments: [String]) -> String {
        guard let letter = message.firstMatch(of: /^Unknown option '-([a-z])'/)?.1,
            let word = arguments.first(where: { $0.wholeMatch(of: /-[a-z]+/) != nil && $0.contains(letter) })
        else { return message }
        return "Unknown option '\(word)'"
    }

    /// Rewrites the parser's error for an unknown option to suggest an equivalent or one with the same
    /// prefix. The parser's suggestion uses edit distance alone, and offers `--title` for `--date`.
    ///
    /// - Parameter hint: the line that names the command's help.
    static func option(in message: String, _ hint: String?, of root: any ParsableCommand.Type) -> String {
        guard let typed = message.firstMatch(of: /^Unknown option '--?([A-Za-z][\w-]*)'/), let hint else {
            return message
        }
        let all = CommandArgument.all(of: root.subcommand(in: hint)).filter { !$0.isPositional }.map(\.name)
        let word = typed.1 == "o" ? "out" : String(typed.1.replacing("_", with: "-"))
        let describesJob = all.contains("index")
        let equivalent = values(for: word, in: equivalents).first {
            all.contains(String($0.dropFirst(2).prefix { $0 != " " }))
        }
        if describesJob, !all.contains(word), word != "out" || all.contains("watch"),
            let use = elsewhere[word]
        {
            return "\(typed.0). \(use)" + (equivalent.map { ". Otherwise, did you mean \($0)?" } ?? "")
        }
        if let equivalent { return "\(typed.0). Use \(equivalent)" }
        if word == "dry-run" { return "\(typed.0). 'arbutus plan' shows what a job would do" }
        var near = all.filter { $0 == word }
        if near.isEmpty, word.count > 1 { near = all.filter { $0.hasPrefix(word) || word.hasPrefix($0) } }
        if near.isEmpty, describesJob,
            let other = ["run", "submit", "explain"].first(where: { name in
                CommandArgument.all(of: root.subcommand(in: name)).contains { $0.name == word }
            })
        {
            return "\(typed.0). It is an option of 'arbutus \(other)'; use that command, or leave it out"
        }
        if near.isEmpty, word.count > 1 {
            near = (all + ["help", "version"]).filter {
                NameSuggestions.distance($0, word) <= (word.count > 6 ? 2 : 1)
            }
        }
        guard !near.isEmpty else { return String(typed.0) }
        return "\(typed.0). Did you mean \(near.sorted().map { "'--\($0)'" }.joined(separator: " or "))?"
    }

    /// - Throws: `MistypedCommand` if `arguments` name no subcommand of `root`.
    static func check(_ arguments: [String], of root: any ParsableCommand.Type) throws {
        var command = root
        var path = root._commandName
        for word in arguments where word != "help" {
            let known = command.configuration.subcommands.filter { $0.configuration.shouldDisplay }
            guard !known.isEmpty, !word.hasPrefix("-") else { return }
            if let next = command.configuration.subcommands.first(where: { $0._commandName == word }) {
                command = next
                path = "\(path) \(word)"
                continue
            }
            let near = known.map { ($0._commandName, NameSuggestions.distance($0._commandName, word)) }.min {
                $0.1 < $1.1
            }
            let meant =
                values(for: word, in: synonyms).first { name in known.contains { $0._commandName == name } }
                ?? near.flatMap { $0.1 <= 2 && $0.1 < word.count ? $0.0 : nil }
            let guess = meant.map { "did you mean '\($0)'? " } ?? ""
            throw MistypedCommand(
                description: "\(path) has no command '\(word)'; \(guess)'\(path) --help' lists the commands")
        }
    }
}
