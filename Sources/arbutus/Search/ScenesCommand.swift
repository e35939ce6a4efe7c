import ArgumentParser
import Basics
import Catalogues
import Foundation
import NodeScenes
import Requests

/// `arbutus scenes` lists the scenes that are stored on the cluster's nodes.
struct ScenesCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "scenes",
        abstract: "Lists the scenes on the nodes of the cluster.",
        discussion: """
            Nodes list the scenes under their work.scene_roots; new scenes appear within a minute. Use \
            --stac nodes with plan, run and submit to make a mosaic of them.
            """)

    @OptionGroup(title: "Filter")
    var box: BoxOptions

    @OptionGroup(title: "Filter")
    var filter: FilterOptions

    @OptionGroup(title: "Cluster")
    var cluster: ClientOptions

    @Flag(help: "Write scenes and unreadable products as GeoJSON (STAC items) to stdout.")
    var json = false

    mutating func run() throws {
        var query = SceneQuery(stac: SceneQuery.nodes)
        try filter.apply(to: &query)
        query.datetime = try query.datetime?.resolved(at: Date().timeIntervalSince1970)
        var request = MosaicRequest()
        // This request is never run. It only serves to validate the area and the query.
        request.area = try box.area()
        request.search = query
        request.found = []
        try request.validate()
        var listing = try cluster.scenes(in: request.area)
        listing.scenes = try ListedSearch(listing.scenes).list(query, in: request.area)
        if json { return try Terminal.print(Self.geoJSON(listing)) }
        for note in listing.notes { Terminal.say("arbutus: warning: " + Terminal.printable(note)) }
        if !listing.problems.isEmpty {
            let count = listing.problems.count
            let first = listing.problems[0]
            Terminal.say(
                "arbutus: \(count) product\(count == 1 ? "" : "s") cannot be read, such as "
                    + Terminal.printable("\(first.path): \(first.reason)") + "; --json lists all")
        }
        try Terminal.print(Self.table(listing))
    }

    /// Returns a table with one row per scene.
    static func table(_ listing: NodesScenes) -> String {
        var table = Table([.left, .left, .right, .left, .left])
        table.add("date", "tile", "cloud", "node", "path")
        for scene in listing.scenes {
            table.add(
                scene.acquired.map { Timestamp.text($0) } ?? "–", scene.tile ?? "–",
                scene.cloudCover.map { String(format: "%.1f %%", $0) } ?? "–",
                listing.shown(scene.nodes ?? []).joined(separator: ", "), scene.address ?? "–")
        }
        return table.text
    }

    private static func geoJSON(_ listing: NodesScenes) throws -> String {
        let problems = listing.problems.map { problem -> JSONValue in
            [
                "node": .text(listing.shown([problem.node].compactMap(\.self)).joined()),
                "path": .text(problem.path), "reason": .text(problem.reason),
            ]
        }
        return try FoundItems.geoJSON(
            listing.scenes, nodes: listing.names,
            others: ["problems": .list(problems), "notes": .texts(listing.notes)])
    }
}
