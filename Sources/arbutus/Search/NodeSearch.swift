import Basics
import Catalogues
import Client
import Foundation
import NodeScenes
import Requests

/// Searches the scenes that are stored on the cluster's nodes, for `--stac nodes` and `arbutus scenes`.
extension ClientOptions {
    /// Fetches the list of scenes on the nodes.
    ///
    /// - Parameter area: leave out scenes elsewhere.
    /// - Throws: `RequestError` when no node answers; `ClientStopped` after Ctrl-C.
    func scenes(in area: Area?) throws -> NodesScenes {
        var call = ClusterClient.Call("/scenes" + (area.map { "?bbox=\($0.numbers)" } ?? ""))
        call.isSlow = true
        do {
            return try run { [call] in try await $0.value(NodesScenes.self, call) }
        } catch ClientError.noNode(let reasons) {
            throw RequestError(
                "cannot search the scenes of the nodes, because no node answers: "
                    + "\(reasons.joined(separator: "; ")). Choose another node with --node, or give a "
                    + "folder of scenes instead. To start a node, run: arbutus node --scene-root FOLDER")
        }
    }

    /// The request with the scenes that its search finds on the nodes.
    ///
    /// - Parameters:
    ///   - bands: the common names of the bands that the job needs, or nil to accept any scene.
    ///   - readsHere: whether the job runs locally and can only use scenes on this machine.
    /// - Throws: an error if no scene matches.
    func find(
        _ request: MosaicRequest, in area: Area, bands: Set<String>?, readsHere: Bool
    ) throws -> MosaicRequest {
        let listing = try scenes(in: area)
        for note in listing.notes { Terminal.say("arbutus: warning: " + Terminal.printable(note)) }
        guard !listing.scenes.isEmpty else {
            // List all scenes, so that the error can distinguish a wrong area from nodes without scenes.
            return try ListedSearch(scenes(in: nil).scenes).find(request, in: area, bands: bands).request
        }
        let usable =
            readsHere
            ? listing.scenes.filter { FileManager.default.fileExists(atPath: $0.address ?? "") }
            : listing.scenes
        let remoteCount = listing.scenes.count - usable.count
        guard !usable.isEmpty || remoteCount == 0 else {
            throw RequestError(
                "all scenes in the area (\(remoteCount)) are on other machines; to process them there, use "
                    + "arbutus submit")
        }
        let outcome = try ListedSearch(usable).find(request, in: area, bands: bands)
        for note in outcome.notes { Terminal.say("arbutus: " + Terminal.printable(note)) }
        if remoteCount > 0 {
            Terminal.say(
                "arbutus: \(remoteCount) more scenes in the area are on other machines; to include them, "
                    + "use arbutus submit")
        }
        return outcome.request
    }
}
