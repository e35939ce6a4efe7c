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
    /// A longer list cannot be read at a glance.
    private static let maxShortList = 12

    /// Returns whether a node may fail, then one row per member, sorted by name. The node that answered is
    /// marked. A long list begins with totals, and has the members with trouble first.
    static func text(_ report: MembersReport) -> String {
        var table = Table([.left, .left, .left, .left, .right, .right, .left, .left, .left, .left])
        table.add("name", "node", "state", "address", "epoch", "slots", "room", "version", "disks", "why")
        let isLong = report.members.count > maxShortList
        let members = report.members.sorted { one, other in
            if isLong, one.trouble != other.trouble { return one.trouble > other.trouble }
            return NodeOrder(name: one.displayName, id: one.node)
                < NodeOrder(name: other.displayName, id: other.node)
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
        let heading = isLong ? totals(of: members) + "\n\n" : ""
        return (answer ?? "") + heading + table.text
    }

    /// Counts the members in each state, the slots of the live ones, and the members with trouble.
    private static func totals(of members: [MemberReport]) -> String {
        let states = ["alive", "suspect", "dead", "left"].compactMap { state -> String? in
            let count = members.filter { $0.state == state }.count
            return count == 0 ? nil : "\(count) \(state)"
        }
        let slots = members.filter { $0.state == "alive" }.compactMap(\.slots).reduce(0, +)
        let troubled = members.filter { $0.trouble != .untroubled }.count
        let trouble = troubled == 0 ? "none with trouble" : "\(troubled) with trouble, listed first"
        return "\(members.count) nodes: \(states.joined(separator: ", ")); \(slots) slots; \(trouble)"
    }

    /// Returns `ok`, or the states of the folders that are not.
    private static func diskText(_ member: MemberReport) -> String {
        guard let disks = member.disks else { return "–" }
        let faults = disks.filter { $0.value != "ok" }.sorted(by: <).map { "\($0.key) \($0.value)" }
        return faults.isEmpty ? "ok" : Terminal.printable(faults.joined(separator: ", "))
    }
}

/// Says how urgently a member needs attention, in ascending order.
private enum MemberTrouble: Comparable {
    case untroubled, impaired, suspect, dead
}

extension MemberReport {
    /// The member's name, if the answering node knows it.
    var displayName: String? { name ?? facts?.name }

    /// A shutdown, a drain and a guest that is gone are no trouble, unless they take results offline.
    fileprivate var trouble: MemberTrouble {
        guard state == "alive" else {
            if state != "left", hasShutDown != true, isGuest != true {
                return state == "dead" ? .dead : .suspect
            }
            let offline = responsibilities?.resultsOffline ?? 0
            return offline > 0 ? .impaired : .untroubled
        }
        let hasBadDisk = (disks ?? [:]).values.contains { $0 != "ok" }
        let isFull = hasRoom == false && isDraining != true
        // Two dial-only nodes are never connected, which is no fault.
        let isCutOff = isConnected == false && isDialOnly != true
        let hasHungReads = facts?.hungReads?.isEmpty == false
        return hasBadDisk || isFull || isCutOff || hasHungReads ? .impaired : .untroubled
    }
}
