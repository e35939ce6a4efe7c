import API
import ArgumentParser
import Client
import Foundation

struct DrainCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drain",
        abstract: "Removes a node from the cluster after moving its work to other nodes.",
        discussion: """
            The node accepts no new work, moves its duties and mosaics to other nodes, finishes its tasks, \
            leaves the cluster and exits. Any number of nodes may be drained at once; the last one with a \
            mosaic waits and says why. Refused when no other node could take what it has. A dead node is \
            removed at once. To stop a node for a while, press Ctrl-C or send SIGTERM instead.
            """)

    @Argument(help: "Name, id or beginning of the id, as listed by arbutus members.")
    var node: String

    @OptionGroup(title: "Cluster") var cluster: ClientOptions

    @Flag(help: "Remove the node even if mosaics exist only there or no other node can take its jobs.")
    var force = false

    @Flag(help: "Call a drain off: the node stays, and takes work again.")
    var cancel = false

    func validate() throws {
        if cancel, force { throw ValidationError("--cancel and --force contradict each other; use one") }
    }

    mutating func run() throws {
        let (text, forced, cancels) = (node, force, cancel)
        let sentence = try cluster.run { client in
            let id = try await client.nodeID(from: text)
            if cancels {
                try await client.cancelDrain(of: id)
                return "node \(id) stays in the cluster"
            }
            if try await client.drain(id, forced: forced) { return "node \(id) was dead and is removed" }
            Terminal.say("arbutus: node \(id) is moving its work to other nodes")
            try await client.departure(of: id) { Terminal.say("arbutus: \(Terminal.printable($0))") }
            return "node \(id) has left"
        }
        Terminal.say("arbutus: \(sentence)")
    }
}

extension ClusterClient {
    /// The member that a user means: its name, its id or the beginning of that.
    ///
    /// - Throws: `ClientError.refused`.
    func nodeID(from text: String) async throws -> String {
        let wanted = text.lowercased()
        let report = try await members().members
        let namesakes = report.members.filter { $0.calledName?.lowercased() == wanted }
        // One that left may have come back under another id.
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
                    "\(why) the name '\(text)' or an id that starts with it; list the nodes with arbutus "
                    + "members, and give an id")
        }
        return only
    }

    /// Returns when the members say that a node has left, or its own API is gone.
    ///
    /// - Parameter tell: gets what the node waits for, when that has changed and some seconds have passed.
    func departure(of id: String, tell: (String) -> Void = { _ in }) async throws {
        var told: (sentence: String?, at: ContinuousClock.Instant) = (nil, .now)
        var seenDraining: ContinuousClock.Instant?
        while true {
            do {
                let report = try await members().members
                let member = report.members.first { $0.node == id }
                let state = member?.state
                if member?.isDraining == true { seenDraining = .now }
                // Another node that is asked may not have heard of the drain yet.
                if state == "alive", let seenDraining, .now - seenDraining > .seconds(3) {
                    throw ClientError.refused(
                        status: 409, detail: "node \(id) stays: its drain was called off, or it was restarted"
                    )
                }
                if let wait = member?.facts?.drain, wait != told.sentence, .now - told.at > .seconds(5) {
                    told = (wait, .now)
                    tell(wait)
                }
                // The node itself says least about its end.
                if report.node == id { skip(node) }
                if report.node != id, state == nil || state == "left" { return }
                if report.node != id, state == "dead" {
                    throw ClientError.refused(
                        status: 409,
                        detail:
                            "node \(id) died before it had moved all its work; the other nodes continue it")
                }
            } catch ClientError.noNode where nodes.count == 1 {
                return
            }
            try await Task.sleep(for: .milliseconds(300))
        }
    }
}
