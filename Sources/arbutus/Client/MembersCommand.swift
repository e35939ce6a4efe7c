import API
import ArgumentParser
import Client
import Foundation
import NodeRuntime

struct MembersCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "members", abstract: "Lists the nodes of the cluster as one of them sees them.")

    @OptionGroup(title: "Cluster") var cluster: ClientOptions

    @Flag(help: "Write the list as JSON to stdout.")
    var json = false

    mutating func run() throws {
        let (members, bytes) = try cluster.run { try await $0.members() }
        try Terminal.print(json ? try JSONText.indented(bytes) : MemberListing.text(members))
        for warning in members.warnings ?? [] { Terminal.say("warning: " + Terminal.printable(warning)) }
    }
}

/// Members as a table.
enum MemberListing {
    /// A line for each member, by name; the node that answers is marked.
    static func text(_ report: MembersReport) -> String {
        var table = Table([.left, .left, .left, .left, .right, .right, .left, .left, .left])
        table.add("name", "node", "state", "address", "epoch", "slots", "room", "version", "why")
        let members = report.members.sorted {
            NodeOrder(name: $0.calledName, id: $0.node) < NodeOrder(name: $1.calledName, id: $1.node)
        }
        for member in members {
            // An older node says what a dead one had.
            let isGone = ["dead", "left"].contains(member.state)
            let slots = isGone ? nil : member.slots.map { "\($0)" }
            let room = isGone ? nil : member.hasRoom.map { $0 ? "yes" : "no" }
            let node = member.node == report.node ? member.node + " (answers)" : member.node
            table.add(
                member.calledName ?? "–", node, member.state, member.address, "\(member.epoch)", slots ?? "–",
                room ?? "–", isGone ? "–" : member.facts?.version ?? "–", member.why ?? "–")
        }
        if !report.members.contains(where: { $0.node == report.node }) {
            table.add("–", report.node + " (answers)", "alive", "–", "–", "–", "–", "–", "this node")
        }
        return table.text
    }
}

extension MemberReport {
    /// What people call it, as far as the node that was asked knows.
    var calledName: String? { name ?? facts?.name }
}
