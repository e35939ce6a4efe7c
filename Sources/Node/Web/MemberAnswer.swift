import Cluster
import Foundation
import NodeRuntime

/// A member as the answering node sees it, with what the member says of itself.
struct MemberAnswer: Codable, Equatable {
    let node: String
    /// What its operator calls it; nil while nobody has told.
    let name: String?
    /// `alive`, `suspect`, `dead` or `left`.
    let state: String
    /// Why, in a few words.
    let why: String
    /// How long it has been in this state, in seconds.
    let since: Double
    /// It is dead, and said itself that it shuts down; nil for others.
    let hasShutDown: Bool?
    let address: String
    let epoch: UInt32
    let incarnation: UInt32
    /// Tasks at a time, while it may take some.
    let slots: Int?
    /// Whether it takes new work; nil when it is gone.
    let hasRoom: Bool?
    /// It is being drained; nil for others.
    let isDraining: Bool?
    /// It is a guest; nil for others.
    let isGuest: Bool?
    /// It is the node that answers.
    let isSelf: Bool
    /// Seconds from a question to its answer.
    let roundTrip: Double?
    /// What it said last; nil when it has not been heard.
    let facts: NodeFacts?

    init(_ view: MemberView, facts: NodeFacts? = nil, roundTrip: Double? = nil) {
        (node, state, isSelf) = ("\(view.id)", "\(view.standing)", view.isSelf)
        name = [view.name, facts?.name ?? ""].first { !$0.isEmpty }
        since = view.seconds.rounded()
        address = view.address.text
        (epoch, incarnation) = (view.version.epoch, view.version.incarnation)
        let engine = view.standing.isPresent ? view.engine : nil
        (slots, hasRoom) = (engine?.slots, engine?.takesWork)
        isDraining = engine?.isDraining == true ? true : nil
        isGuest = view.engine?.isGuest == true ? true : nil
        hasShutDown = view.standing == .dead ? view.hasShutDown : nil
        why = (isGuest == nil ? "" : "guest; ") + Self.reason(view, facts)
        self.roundTrip = view.isSelf ? nil : roundTrip
        self.facts = facts
    }

    private static func reason(_ view: MemberView, _ facts: NodeFacts?) -> String {
        let silence = "no answer for \(duration(view.silence))"
        switch view.standing {
        case .alive:
            let place = view.isSelf ? "this node" : "reachable"
            guard let engine = view.engine, !engine.takesWork else { return place }
            if engine.isDraining { return "\(place); draining" + (facts?.drain.map { ", \($0)" } ?? "") }
            return "\(place); takes no new work: its disk is full"
                + (engine.isLegacy ? ", or it is being drained" : "")
        case .suspect: return silence
        case .dead where view.hasShutDown: return "shut down"
        case .dead: return view.isRefused ? "\(silence); its machine is up, the node is not" : silence
        case .left where view.engine?.isGuest == true && !view.isDenied: return "it has left"
        case .left: return view.isDenied ? "banned from the cluster" : "removed from the cluster"
        }
    }

    /// `12 s`, `5 min`, `3 h` or `2 days`.
    static func duration(_ seconds: Double) -> String {
        switch seconds.rounded() {
        case ..<120: "\(Int(seconds.rounded())) s"
        case ..<7200: "\(Int(seconds / 60)) min"
        case ..<172_800: "\(Int(seconds / 3600)) h"
        default: "\(Int(seconds / 86_400)) days"
        }
    }
}

/// The membership as the answering node sees it.
struct MemberList: Codable, Equatable {
    /// The node that answers.
    let node: String
    /// By name.
    let members: [MemberAnswer]
    /// What is wrong with the cluster as a whole: a sentence or two each.
    let warnings: [String]

    init(node: String, members: [MemberAnswer], warnings: [ClusterWarning]) {
        self.node = node
        self.members = members.sorted {
            NodeOrder(name: $0.name, id: $0.node) < NodeOrder(name: $1.name, id: $1.node)
        }
        self.warnings = warnings.map(\.text)
    }
}
