import Client
import Engine
import Foundation
import Mosaic
import NodeRuntime
import Scenes

// Scenes on the disks of the nodes, for commands that search.

extension ClientOptions {
    /// What the nodes list.
    ///
    /// - Parameter area: leave out scenes elsewhere.
    /// - Throws: a sentence when no node answers; `ClientStopped` after Ctrl-C.
    func scenes(in area: Area?) throws -> NodesScenes {
        var call = ClusterClient.Call("/scenes" + (area.map { "?bbox=\($0.numbers)" } ?? ""))
        call.isSlow = true
        do {
            return try run { [call] in try await $0.value(NodesScenes.self, call) }
        } catch ClientError.noNode(let reasons) {
            throw RequestError(
                "cannot search the scenes of the nodes, because no node answers: "
                    + "\(reasons.joined(separator: "; ")). Start one with arbutus node --scene-root "
                    + "FOLDER, choose another with --node, or give a folder of scenes instead")
        } catch ClientError.refused(404, _) {
            throw RequestError(
                "the node that answers is too old to list its scenes; upgrade it, or give a "
                    + "folder of scenes instead")
        }
    }

    /// The request with the scenes that its search finds on the nodes.
    ///
    /// - Parameters:
    ///   - bands: common names of what the job reads; nil: any.
    ///   - readsHere: only scenes on this machine's disks are of use.
    /// - Throws: a sentence when there is none.
    func find(
        _ request: MosaicRequest, in area: Area, bands: Set<String>?, readsHere: Bool
    ) throws -> MosaicRequest {
        let known = try scenes(in: area)
        for note in known.notes { Terminal.say("arbutus: " + Terminal.printable(note)) }
        guard !known.scenes.isEmpty else {
            // Only those elsewhere tell a wrong area from nodes without scenes.
            return try ListedSearch(scenes(in: nil).scenes).find(request, in: area, bands: bands).request
        }
        let here =
            readsHere
            ? known.scenes.filter { FileManager.default.fileExists(atPath: $0.address ?? "") } : known.scenes
        let distant = known.scenes.count - here.count
        guard !here.isEmpty || distant == 0 else {
            throw RequestError(
                "the \(distant) scenes in the area are on other machines; use arbutus submit, "
                    + "which reads them there")
        }
        let outcome = try ListedSearch(here).find(request, in: area, bands: bands)
        for note in outcome.notes { Terminal.say("arbutus: " + Terminal.printable(note)) }
        if distant > 0 {
            Terminal.say(
                "arbutus: \(distant) more scenes in the area are on other machines; arbutus "
                    + "submit uses them, too")
        }
        return outcome.request
    }
}
