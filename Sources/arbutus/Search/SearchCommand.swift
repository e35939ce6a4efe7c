import ArgumentParser
import Basics
import Catalogues
import Foundation
import Requests

/// `arbutus search` finds scenes in a STAC catalogue or on the nodes, and lists them.
struct SearchCommand: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "search",
        abstract: "Finds scenes by place, date and cloud cover.",
        usage: "arbutus search --stac <service> --bbox <w,s,e,n> [--datetime <period>] [<options>]",
        discussion: """
            The command lists acquisitions, newest first. Use the same options with plan, run and submit to \
            make a mosaic of them. --print-request writes a request with exactly these scenes, for arbutus \
            run --request FILE.
            """)

    var request = RequestOptions()

    @OptionGroup(title: "Cluster, for --stac nodes")
    var cluster: ClientOptions

    @Flag(help: "Write the scenes as GeoJSON (STAC items) to stdout.")
    var json = false

    mutating func run() throws {
        if request.printRequestSchema { return try Terminal.print(RequestSchema.text) }
        let wanted = try request.request()
        guard wanted.search != nil else {
            throw RequestError("the search command needs a catalogue: --stac earth-search, or --stac nodes")
        }
        try wanted.validate()
        let found = try request.search.find(wanted, on: cluster, isForJob: false)
        if request.printRequest { return try Terminal.print(try JSONText.of(found)) }
        let scenes = found.found ?? []
        try Terminal.print(json ? FoundItems.geoJSON(scenes) : Self.table(scenes))
    }

    /// Returns a table with one row per scene.
    static func table(_ scenes: [FoundScene]) -> String {
        var table = Table([.left, .left, .right, .left, .left])
        table.add("date", "tile", "cloud", "collection", "scene")
        for scene in scenes {
            let cloud = scene.cloudCover.map { String(format: "%.1f %%", $0) }
            table.add(
                scene.acquired.map { Timestamp.text($0) } ?? "–", scene.tile ?? "–", cloud ?? "–",
                scene.collection, scene.id)
        }
        return table.text
    }
}
