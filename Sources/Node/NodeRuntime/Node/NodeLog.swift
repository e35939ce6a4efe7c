import Cluster
import Foundation
import Logging
import Synchronization
import Transport

/// What a node writes into its log about the cluster: one clear line for each change, with the reason, and no
/// line again and again.
final class NodeLog: Sendable {
    private struct State {
        var members: [NodeID: MemberChange] = [:]
        var guests: Set<NodeID> = []
        var engines: [NodeID: Digest] = [:]
        /// Those that run.
        var jobs: [JobID: JobHeader] = [:]
        /// Of the others, which are many, unless they are deleted.
        var titles: [JobID: String] = [:]
        /// When a complaint was written last.
        var complaints: [String: ContinuousClock.Instant] = [:]
        /// How often a seed was dialled and nobody answered.
        var misses: [Address: Int] = [:]
    }

    private let logger: Logger
    private let state = Mutex(State())

    /// A complaint about the same address is written again after so long.
    private static let quiet = Duration.seconds(600)
    private static let maxComplaints = 1000

    init(_ logger: Logger) { self.logger = logger }

    // MARK: Members

    /// A member's row changed.
    ///
    /// - Parameter hasShutDown: it is dead, and said itself that it shuts down.
    func member(_ change: MemberChange, at address: Address?, hasShutDown: Bool, isGuest: Bool = false) {
        let old = state.withLock { $0.members.updateValue(change, forKey: change.id) }
        var facts: Logger.Metadata = [
            "member": "\(change.id)", "epoch": "\(change.version.epoch)",
            "incarnation": "\(change.version.incarnation)",
        ]
        if let address { facts["address"] = "\(address)" }
        var (level, message, reason) = Self.words(old, change)
        if hasShutDown { (level, reason) = (.notice, "it was shut down") }
        if isGuest {
            state.withLock { _ = $0.guests.insert(change.id) }
            (level, message) = (min(level, .info), message.replacing("node", with: "guest"))
            if change.standing == .left { reason = nil }
        }
        if let reason { facts["reason"] = "\(reason)" }
        logger.log(level: level, "\(message)", metadata: facts)
    }

    /// What a change means.
    static func words(_ old: MemberChange?, _ new: MemberChange) -> (Logger.Level, String, String?) {
        switch (old?.standing, new.standing) {
        case (nil, .alive): (.info, "node joined", nil)
        case (.suspect?, .alive): (.info, "suspected node is reachable again", "it refuted the suspicion")
        case (.dead?, .alive), (.left?, .alive): (.notice, "node returned", nil)
        case (.alive?, .alive) where old?.start != new.start: (.notice, "node restarted", nil)
        case (.alive?, .alive): (.debug, "node changed its description", nil)
        case (_, .suspect):
            (.warning, "node suspected", "it answered neither this node nor others")
        case (.suspect?, .dead):
            (.warning, "node dead", "no answer, or its machine refuses connections")
        case (_, .dead):
            (.warning, "node dead", "other nodes found it dead")
        case (_, .left): (.notice, "node left", "it was drained or banned")
        }
    }

    /// This node is a guest, and a member takes it for an ordinary node.
    func knowsNoGuests(_ member: NodeID) {
        complain(
            "a node runs a release without guests, and may leave jobs and mosaics to this one", ["guests"],
            ["member": "\(member)", "remedy": "upgrade the nodes that are no guests"])
    }

    /// A member offers this engine.
    func engine(_ engine: Digest, of member: NodeID, ours: Digest) {
        let isNew = state.withLock { $0.engines.updateValue(engine, forKey: member) != engine }
        guard isNew, engine != ours else { return }
        logger.warning(
            "node has a different engine and cannot work on jobs pinned to this one",
            metadata: [
                "member": "\(member)", "theirs": "\(engine)", "ours": "\(ours)",
                "remedy": "compare the output of arbutus version on both machines",
            ])
    }

    // MARK: Jobs

    /// A header is new or changed.
    func job(_ header: JobHeader) {
        let (old, title) = state.withLock { state in
            let known = (state.jobs[header.id], state.jobs[header.id]?.title ?? state.titles[header.id])
            state.jobs[header.id] = header.isLive ? header : nil
            state.titles[header.id] = header.isLive || header.isDeleted ? nil : header.title
            return known
        }
        if header.isDeleted, let title {
            logger.notice("job deleted", metadata: ["job": "\(header.id)", "title": "\(title)"])
        }
        guard !header.isDeleted, header.isLive || old != nil else { return }
        var facts: Logger.Metadata = [
            "job": "\(header.id)", "state": "\(header.jobState)", "coordinator": "\(header.term.node)",
        ]
        if header.state.run.number > 1 { facts["run"] = "\(header.state.run.number)" }
        if !header.reason.isEmpty { facts["reason"] = "\(header.reason)" }
        guard let old else {
            guard title == nil else { return logger.notice("job resumed", metadata: facts) }
            facts["title"] = "\(header.title)"
            return logger.info("new job", metadata: facts)
        }
        if header.request != old.request {
            logger.warning(
                "job replaced by another request with the same id",
                metadata: facts.merging(["given_up": "\(old.title)", "title": "\(header.title)"]) { $1 })
        }
        if header.term.node != old.term.node {
            facts["was"] = "\(old.term.node)"
            logger.notice("job moved to another coordinator", metadata: facts)
        }
        if header.state.run != old.state.run {
            logger.notice("job resumed", metadata: facts)
        } else if header.jobState != old.jobState {
            let isBad = [.failed, .partial].contains(header.jobState)
            logger.log(level: isBad ? .warning : .notice, "job \(header.jobState)", metadata: facts)
        } else if header.reign.phase != old.reign.phase {
            facts["phase"] = "\(header.reign.phase)"
            logger.debug("job continues", metadata: facts)
        } else if header.reason != old.reason, !header.reason.isEmpty {
            logger.notice(header.reason.hinders ? "job is waiting" : "job continues", metadata: facts)
        }
    }

    // MARK: Keys

    /// Compares the key file with what the journal remembers of the cluster's keys.
    ///
    /// - Returns: what to ask of the keys so that the file's key counts too.
    func keyFile(_ file: KeyTable, beside journal: KeyTable) -> KeyRequest? {
        guard let key = file.keys.first, journal.keyInUse != key.id else { return nil }
        let facts: Logger.Metadata = ["file": "\(key.id)", "in_use": "\(journal.keyInUse)"]
        switch journal[key.id]?.stage {
        case .retired?:
            logger.warning(
                "the key file contains a deleted key; using the journal's key. Replace the file",
                metadata: facts)
        case .installed?, .narrowed?:
            logger.notice("the key file contains a key that is no longer active", metadata: facts)
        case nil:
            logger.warning(
                "added a new key from the key file", metadata: facts)
            return .install(key.id, secret: key.secret)
        }
        return nil
    }

    // MARK: Strangers

    /// Somebody who called was refused.
    func refused(_ address: Address, _ reason: String) {
        // Callers come from ever new ports.
        let host = address.text.lastIndex(of: ":").map { String(address.text[..<$0]) } ?? address.text
        complain("rejected a connection", [host, reason], ["from": "\(host)", "reason": "\(reason)"])
    }

    /// We called and no link came of it.
    func dialFailed(_ target: DialTarget, _ failure: FailedDial) {
        let address = target.address
        var facts: Logger.Metadata = ["address": "\(address)", "reason": "\(failure)"]
        if case .member(let id, _) = target, state.withLock({ $0.guests.contains(id) }) {
            return logger.debug("no connection", metadata: facts)
        }
        switch failure {
        case .handshake(.ourselves), .handshake(.busy), .crossed, .closing, .unwelcome:
            logger.debug("no connection", metadata: facts)
        case .refused, .timedOut, .mute, .cut, .unreachable:
            guard target == .seed(address), isLonely(without: address) else {
                return logger.debug("no connection", metadata: facts)
            }
            facts["remedy"] = "start a node there, or correct cluster.seeds; retrying"
            logger.warning("a seed does not answer, and this node knows no other node", metadata: facts)
        case .handshake, .unresolved, .otherNode, .rejected:
            complain("no connection to a node", [address.text, failure.description], facts)
        }
    }

    /// Whether it is time to say that a seed does not answer: at the third try, for nodes that start together
    /// miss each other at first, and only when no other node was ever met.
    private func isLonely(without seed: Address) -> Bool {
        state.withLock { state in
            state.misses[seed, default: 0] += 1
            return state.misses[seed] == 3 && state.members.isEmpty
        }
    }

    /// Something is wrong with the cluster as a whole.
    func warn(_ warning: ClusterWarning) { complain(warning.text, [warning.text], [:]) }

    private func complain(_ message: String, _ what: [String], _ facts: Logger.Metadata) {
        let now = ContinuousClock.now
        let isDue = state.withLock { state in
            let name = what.joined(separator: " ")
            if let last = state.complaints[name], now - last < Self.quiet { return false }
            if state.complaints.count >= Self.maxComplaints { state.complaints = [:] }
            state.complaints[name] = now
            return true
        }
        logger.log(level: isDue ? .warning : .debug, "\(message)", metadata: facts)
    }
}
