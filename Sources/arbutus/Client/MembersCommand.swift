import API
import ArgumentParser
import Client
import Foundation
import NodeState

/// `arbutus members` lists the nodes of the cluster and their states.
struct MembersCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "members",
        abstract: "Lists the nodes of the cluster, and says whether it can lose a node now.")

    @OptionGroup(title: "Cluster") var cluster: ClientOptions

    @Flag(help: "Write the list as JSON to stdout.")
    var json = false

    mutating func run() throws {
        let (members, bytes) = try cluster.run { try await $0.members() }
        try Terminal.print(json ? try JSONText.indented(bytes) : MemberListing.text(members))
        for note in members.notes ?? [] { Terminal.say("note: " + Terminal.printable(note)) }
        for warning in members.warnings ?? [] { Terminal.say("warning: " + Terminal.printable(warning)) }
    }
}

/// Formats the members of a cluster as a text table.
enum MemberListing {
    /// Returns whether a node may fail, then one row per member, sorted by name. The node that answered is
    /// marked.
    static func text(_ report: MembersReport) -> String {
        var table = Table([.left, .left, .left, .left, .right, .right, .left, .left, .left, .left])
        table.add("name", "node", "state", "address", "epoch", "slots", "room", "version", "disks", "why")
        let members = report.members.sorted {
            NodeOrder(name: $0.displayName, id: $0.node) < NodeOrder(name: $1.displayName, id: $1.node)
        }
        for member in members {
            let isGone = ["dead", "left"].contains(member.state)
            let slots = member.slots.map { "\($0)" }
            let hasFreeSpace = member.hasRoom.map { $0 ? "yes" : "no" }
            let node = member.node == report.node ? member.node + " (answers)" : member.node
            table.add(
                member.displayName ?? "–", node, member.state, member.address, "\(member.epoch)",
                slots ?? "–",
                hasFreeSpace ?? "–", isGone ? "–" : member.facts?.version ?? "–", diskText(member),
                member.why ?? "–")
        }
        if !report.members.contains(where: { $0.node == report.node }) {
            table.add("–", report.node + " (answers)", "alive", "–", "–", "–", "–", "–", "–", "this node")
        }
        let answer = report.resilience.map { "Can I lose a node now? \(Terminal.printable($0.text))\n\n" }
        return (answer ?? "") + table.text
    }

    /// Returns `ok`, or the states of the folders that are not.
    private static func diskText(_ member: MemberReport) -> String {
        guard let disks = member.disks else { return "–" }
        let faults = disks.filter { $0.value != "ok" }.sorted(by: <).map { "\($0.key) \($0.value)" }
        return faults.isEmpty ? "ok" : Terminal.printable(faults.joined(separator: ", "))
    }
}

extension MemberReport {
    /// The member's name, if the answering node knows it.
    var displayName: String? { name ?? facts?.name }
}
