/// The example command lines in each command's help.
enum CommandExamples {
    /// The examples, keyed by the subcommand, such as `key new`. A command with subcommands shows the first
    /// example of each, and `arbutus` shows a first mosaic.
    static let all: [String: [String]] = {
        var all = ["": ["sample --out scenes", "run scenes/* --index ndvi --out mosaic"]]
        for line in lines.split(separator: "\n").flatMap({ $0.split(separator: "; ") }) {
            let words = line.split(separator: " ").map { String($0) }
            let hasSubcommands = ["schedule", "key", "token", "share", "store"].contains(words[0])
            let path = words.prefix(hasSubcommands ? 2 : 1).joined(separator: " ")
            if hasSubcommands, all[path] == nil { all[words[0], default: []].append(String(line)) }
            all[path, default: []].append(String(line))
        }
        return all
    }()

    private static let search = "--stac earth-search --bbox 14.9,46.7,15.4,47.1 --datetime 2024-07"
    private static let node = "--node http://vm1:8480"
    private static let lines = """
        run scenes/* --index ndvi,truecolor --select median -o mosaic; run \(search) --each day --out series
        run scenes/* --each month --fields plots.gpkg --out table
        plan scenes/* --select median; plan \(search)
        explain scenes/* --at 15.02,46.95 --select median; explain scenes/* --fields plots.gpkg --field north
        chunk scenes/* --function methods.py:smooth --each month
        chunk scenes/* --function methods.py:edges --at 15.02,46.95
        table mosaic --fields plots.gpkg --out table; table mosaic --fields wells.csv --radius 30 --out table
        view mosaic; view mosaic --port 8000 --no-browser
        search \(search); search --stac cdse --clip bay.gpkg --max-cloud 20 --json
        inspect rain/; inspect --stac planetary-computer --collection modis-15A2H-061
        scenes --datetime 2024-07; scenes --bbox 14.9,46.7,15.4,47.1 --max-cloud 20
        products; products planetscope-4 > camera.yaml
        sample --size 1024 --out scenes; sample --granules 6 --format safe --out scenes
        submit /data/scenes/* --select median --watch
        submit --name kelp --every 1d --stac earth-search --clip bay.gpkg --datetime P30D/now
        jobs \(node); jobs --state failed; job 3f2a9c; job 3f2a9c --json; watch 3f2a9c; watch kelp \(node)
        log 3f2a9c; log kelp \(node); fetch 3f2a9c --out mosaic; fetch kelp --out kelp \(node)
        cancel 3f2a9c; cancel 3f2a9c \(node); resume 3f2a9c; resume 3f2a9c \(node)
        verify 3f2a9c; verify 3f2a9c --share 10%; rm 3f2a9c; rm 3f2a9c \(node)
        schedule list; schedule list --json; schedule show kelp; schedule show kelp --json
        schedule pause kelp; schedule pause kelp \(node); schedule resume kelp; schedule resume kelp \(node)
        schedule run kelp; schedule run kelp --watch; schedule rm kelp; schedule rm kelp \(node)
        schedule change kelp --every 1w; schedule change kelp --every 6h \(node)
        node --scene-root /data; node --advertise vm2:7480 --seed vm1:7480 --key-file cluster.key
        members; members \(node); drain vm3; drain vm3 --cancel
        key new > cluster.key; key new > new.key; key install new.key; key install new.key \(node)
        key use 5d41402a; key use 5d41402a \(node); key retire 7c6a180b; key retire 7c6a180b \(node)
        key deny vm3 new.key; key deny vm3 new.key \(node); key list; key list --json
        token new soil-lab; token new soil-lab --role submit --functions; token list; token list --json
        token revoke soil-lab; token revoke soil-lab \(node)
        credential-hosts; credential-hosts --remove https://archive.example.org
        certificates vm1 vm2 vm3; certificates vm1.example.org --out /etc/arbutus/tls
        share put plots.csv; share put photo.jpg --creator Ada
        share list --date 2024-07; share list --kind point --creator Ada
        share get --format csv --out entries.csv; share get --date 2024-07 > july.geojson
        share status; share status --config /etc/arbutus/node.yaml
        store size; store size --json; store gc; store gc --all
        simulate --seed 7; simulate --nodes 4 --tasks 230 --task-seconds 1.2 --link 1Gb/s
        version; version --json
        """
}
