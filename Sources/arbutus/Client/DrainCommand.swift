import API
import ArgumentParser
import Client
import Foundation

/// `arbutus drain` moves a node's work and data to other nodes, and waits until it has left the cluster.
struct DrainCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drain",
        abstract: "Removes a node from the cluster after moving its work to other nodes.",
        discussion: """
            The node stops accepting work, hands its jobs and mosaics over to other nodes, finishes its \
            tasks, leaves the cluster and exits. You can drain several nodes at once; the last node that \
            stores a mosaic waits and reports why. The command fails if no other node can take over the \
            node's jobs and mosaics, or if no other node confirms the handover. A dead node is removed \
            immediately, unless it has the last replica of a result. \
            To stop a node temporarily, press Ctrl-C or send SIGTERM instead.
            """)

    @Argument(help: "Name, id or id prefix of the node, as listed by arbutus members.")
    var node: String

    @OptionGroup(title: "Cluster") var cluster: ClientOptions

    @Flag(help: "Remove the node even if mosaics exist only there or no other node can take its jobs.")
    var force = false

    @Flag(help: "Cancel a drain, so that the node stays in the cluster and accepts work again.")
    var cancel = false

    func validate() throws {
        if cancel, force { throw ValidationError("--cancel and --force contradict each other; use one") }
    }

    mutating func run() throws {
        let text = node
        let forced = force
        let cancels = cancel
        let message = try cluster.run { client in
            let id = try await client.nodeID(from: text)
            if cancels {
                try await client.cancelDrain(of: id)
                return "node \(id) stays in the cluster"
            }
            let member = try await client.members().members.members.first { $0.node == id }
            let lost = member?.state == "dead" ? member?.responsibilities?.resultsOffline ?? 0 : 0
            guard lost == 0 || forced else {
                throw ClientError.refused(
                    status: 409,
                    detail:
                        "node \(id) is dead, and no live node has \(lost) of its finished results; "
                        + "start it and drain it again, or add --force to remove it anyway")
            }
            if try await client.drain(id, forced: forced) {
                Self.warn(ofOfflineResults: lost, on: id)
                return "node \(id) was dead and has been removed"
            }
            Terminal.say("arbutus: node \(id) is moving its work to other nodes")
            var watch = DrainWatch(client, node: id)
            let offline = try await watch.run { Terminal.say("arbutus: \(Terminal.printable($0))") }
            Self.warn(ofOfflineResults: offline, on: id)
            guard offline == 0 || forced else {
                throw ClientError.refused(
                    status: 409, detail: "node \(id) has left without handing everything over")
            }
            return "node \(id) has left"
        }
        Terminal.say("arbutus: \(message)")
    }

    private static func warn(ofOfflineResults count: Int, on node: String) {
        guard count > 0 else { return }
        Terminal.say(
            "arbutus: warning: no live node has \(count) of the finished results that node \(node) stored. "
                + "Keep its disk; arbutus jobs shows the offline files"
        )
    }
}

extension ClusterClient {
    /// Resolves a node's name, id or id prefix to its full id.
    ///
    /// - Throws: `ClientError.refused`.
    func nodeID(from text: String) async throws -> String {
        let wanted = text.lowercased()
        let report = try await members().members
        let namesakes = report.members.filter { $0.displayName?.lowercased() == wanted }
        // A node that left may have rejoined under another id.
        let present = namesakes.filter { !["dead", "left"].contains($0.state) }
        let named = (present.isEmpty ? namesakes : present).map(\.node)
        // A node that died before all others restarted is not listed.
        if named.isEmpty, wanted.utf8.count == 16, wanted.allSatisfy(\.isHexDigit) { return wanted }
        let all = Set(report.members.map(\.node) + [report.node])
        let found = named.isEmpty ? Array(all.filter { $0.hasPrefix(wanted) }) : named
        guard !wanted.isEmpty, let only = found.first, found.count == 1 else {
            let why = found.isEmpty ? "no node has" : "\(found.count) nodes have"
            throw ClientError.refused(
                status: 404,
                detail:
                    "\(why) the name '\(text)' or an id that starts with it; give an id from the output of: "
                    + "arbutus members")
        }
        return only
    }

}
