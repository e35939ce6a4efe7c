/// Says which options each command's help shows, and which come first. The lists are separated by spaces. A
/// capitalised word stands for the section whose title begins with it.
enum HelpContents {
    private static let search = "stac bbox clip datetime max-cloud"
    private static let places = "bbox corners clip like fields field-layer field-place field-crs radius"

    /// The options or subcommands that `-h` shows. Other commands are short enough to show all.
    private static let common = [
        "": "run plan inspect search table view sample node submit jobs fetch",
        "run": "out index expression select each \(search) crs resolution fields",
        "plan": "index expression select each \(search) crs resolution fields json",
        "submit": "node watch name every index select each \(search)",
        "explain": "at fields field period index expression select each stac bbox datetime json",
        "chunk": "function at function-arg margin chunk python index each stac bbox datetime",
        "table": "fields out index field-id keep statistics columns by inset radius",
        "inspect": "stac collection bbox datetime product bands scale offset nodata json",
        "search": "\(search) collection limit filter print-request json",
        "node": "config data scene-root web web-token-file key-file seed advertise slots memory guest check",
        "simulate": "seed seeds nodes tasks minutes task-seconds speeds link json",
    ]

    /// The options that a command accepts, so that those of `run` can be reused, but that do not affect it.
    private static let ignored = [
        "run": "sheets", "table": "verify-inputs", "plan": "out title on-error",
        "explain": "out title on-error Python Outputs",
        "chunk": "out title on-error verify-inputs Outputs pixels keep statistics columns by",
    ]

    /// The only options that affect the commands which compute nothing.
    private static let used = [
        "search": "Search Cluster \(places) filter product select request print-request json",
        "inspect": "Search Cluster \(places) scenes scene bands product filter mask mask-file mask-kind "
            + "offset scale nodata valid request json",
    ]

    /// The texts for `-h` of the common options whose first sentence is too long.
    static let summaries = [
        "<scenes>": "SAFE products, folders of bands, or rasters.",
        "--index <name>": "Indices or bands, such as nbr,red (default: ndvi).",
        "--expression <name=expr>": "Compute a formula, such as 'wet = mean(ndwi > 0)'.",
        "--select <rule>": "Compositing method, such as median (default: first).",
        "--each <period>": "One result for each date, month, season or year.",
        "--stac <service>": "Search a catalogue, such as earth-search.",
        "--datetime <period>": "Dates, such as 2024-07 or 2024-07-01/2024-08-15.",
        "--clip <file>": "Limit the area to the polygons in this file.",
        "--crs <crs>": "CRS, such as EPSG:32633 (default: the scenes').",
        "--fields <file>": "Write zonal statistics of these polygons or points.",
        "--node <url>": "URL of a node (default: $ARBUTUS_NODES, or local).",
        "--every <interval>": "Update the named result at this interval, such as 1d.",
    ]

    /// Returns the names of a command's common options or subcommands, or nil if it has only a few.
    static func commonNames(of command: String) -> [String]? {
        common[command]?.split(separator: " ").map { String($0) }
    }

    static func affects(_ command: String, _ argument: CommandArgument) -> Bool {
        let names = [argument.name[...], (argument.sectionTitle ?? "").prefix(while: \.isLetter)]
        func isListed(in list: String) -> Bool { list.split(separator: " ").contains(where: names.contains) }
        return used[command].map(isListed) ?? !isListed(in: ignored[command] ?? "")
    }
}
