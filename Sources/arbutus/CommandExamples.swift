/// The example command lines that are appended to each command's help.
enum CommandExamples {
    private static let searchOptions = "--bbox 14.9,46.7,15.4,47.1 --datetime 2024-07"
    private static let job = "3f2a9c"

    /// The examples, keyed by the subcommand, such as `key new`.
    static let all: [String: [String]] = [
        "": ["sample --out scenes", "run scenes/* --index ndvi --out mosaic"],
        "run": [
            "run scenes/* --index ndvi,truecolor --select median -o mosaic",
            "run --stac earth-search \(searchOptions) --each day --out series",
            "run scenes/* --each month --fields plots.gpkg --out table",
        ],
        "plan": ["plan --stac earth-search \(searchOptions)"],
        "explain": ["explain scenes/* --at 15.02,46.95 --select median"],
        "chunk": ["chunk scenes/* --each month --function methods.py:smooth --at 15.02,46.95"],
        "log": ["log 3f2a"],
        "table": ["table mosaic --fields plots.gpkg --out table"],
        "view": ["view mosaic"],
        "search": ["search --stac earth-search \(searchOptions) --max-cloud 20"],
        "inspect": ["inspect rain/", "inspect --stac planetary-computer --collection modis-15A2H-061"],
        "scenes": ["scenes --datetime 2024-07"],
        "products": ["products planetscope-4 > camera.yaml"],
        "sample": ["sample --size 1024 --out scenes"],
        "submit": [
            "submit /data/scenes/* --select median --watch",
            "submit --name kelp --every 1d --stac earth-search --clip bay.gpkg --datetime P30D/now",
        ],
        "schedule": ["schedule list"], "schedule list": ["schedule list"],
        "schedule show": ["schedule show kelp"],
        "schedule pause": ["schedule pause kelp"], "schedule resume": ["schedule resume kelp"],
        "schedule run": ["schedule run kelp --watch"], "schedule change": ["schedule change kelp --every 1w"],
        "schedule rm": ["schedule rm kelp"],
        "jobs": ["jobs --node http://vm1:8480"],
        "job": ["job \(job) --json"], "watch": ["watch \(job)"], "fetch": ["fetch \(job) --out mosaic"],
        "cancel": ["cancel \(job)"], "resume": ["resume \(job)"], "verify": ["verify \(job)"],
        "rm": ["rm \(job)"],
        "node": [
            "node --scene-root /data", "node --advertise vm2:7480 --seed vm1:7480 --key-file cluster.key",
        ],
        "members": ["members --node http://vm1:8480"], "drain": ["drain vm3"],
        "key": ["key new > cluster.key"], "key new": ["key new > cluster.key"], "key list": ["key list"],
        "key install": ["key install new.key"], "key use": ["key use 5d41402a"],
        "key retire": ["key retire 7c6a180b"],
        "token": ["token new soil-lab"], "token new": ["token new soil-lab --role submit"],
        "token list": ["token list"], "token revoke": ["token revoke soil-lab"],
        "credential-hosts": ["credential-hosts", "credential-hosts --remove https://archive.example.org"],
        "certificates": ["certificates vm1 vm2 vm3 --out tls"],
        "key deny": ["key deny vm3 new.key"],
        "share": ["share put plots.csv"], "share put": ["share put plots.csv --creator Ada"],
        "share list": ["share list --date 2024-07"],
        "share get": ["share get --format csv --out entries.csv"],
        "share status": ["share status --config /etc/arbutus/node.yaml"],
        "store": ["store size"], "store size": ["store size"], "store gc": ["store gc --all"],
        "simulate": ["simulate --seed 7"], "version": ["version --json"],
    ]

    /// Appends a command's examples to its help text. Any other text is returned unchanged.
    static func added(to help: String) -> String {
        guard help.hasPrefix("OVERVIEW:"),
            let usage = help.firstMatch(of: /\nUSAGE: arbutus((?: [a-z][a-z-]*)*)/),
            let examples = all[String(usage.1.dropFirst())]
        else { return help }
        let lines = examples.map { example in
            let parts = example.replacing(" --", with: "\n--").split(separator: "\n").map { String($0) }
            return Wrapping.lines(["arbutus"] + parts, width: 74).joined(separator: " \\\n      ")
        }
        let text = String(help.reversed().drop(while: \.isNewline).reversed())
        return text + "\n\nEXAMPLE\(lines.count == 1 ? "" : "S"):\n"
            + lines.map { "  " + $0 }.joined(separator: "\n")
    }
}
