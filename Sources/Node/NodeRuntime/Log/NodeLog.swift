import Cluster
import Foundation
import Logging
import NodeState
import NodeWork
import Synchronization
import Threads
import Transport

/// Logs cluster events, with one line and a reason for each change. Repeated warnings are suppressed.
final class NodeLog: Sendable {
    private struct State {
        var members: [NodeID: MemberChange] = [:]
        var guests: Set<NodeID> = []
        var engines: [NodeID: Digest] = [:]
        /// The latest headers of the running jobs.
        var jobs: [JobID: JobHeader] = [:]
        /// Ended jobs are numerous, so only their titles are kept, until they are deleted.
        var titles: [JobID: String] = [:]
        /// The number of unanswered connection attempts to each seed.
        var failedDials: [Address: Int] = [:]
        /// The message that was last logged about each dial-only node and each faulty link.
        var linkFindings: [Set<NodeID>: String] = [:]
    }

    private let logger: Logger
    let clock: NodeClock
    private let state = Mutex(State())
    /// The events that the cluster page shows.
    let timeline = Mutex(ClusterTimeline())
    /// Whether a review of the whole member table has been scheduled.
    let isReviewScheduled = Atomic(false)

    /// A warning is not repeated for as long as it is in here.
    private let recentWarnings: SharedCache<[String], Bool>

    init(_ logger: Logger, clock: NodeClock) {
        self.logger = logger
        recentWarnings = SharedCache(limit: 1000, maxAge: .seconds(600), clock: clock)
        self.clock = clock
    }

    // MARK: Members

    /// Logs a change of a member's state.
    ///
    /// - Parameter hasShutDown: whether a dead member announced its shutdown.
    func member(_ change: MemberChange, at address: Address?, hasShutDown: Bool, isGuest: Bool = false) {
        let old = state.withLock { $0.members.updateValue(change, forKey: change.id) }
        var metadata: Logger.Metadata = [
            "member": "\(change.id)", "epoch": "\(change.version.epoch)",
            "incarnation": "\(change.version.incarnation)",
        ]
        if let address { metadata["address"] = "\(address)" }
        var (level, message, reason) = Self.logEntry(old, change)
        if hasShutDown {
            level = .notice
            reason = "it was shut down"
        }
        if isGuest {
            state.withLock { _ = $0.guests.insert(change.id) }
            level = min(level, .info)
            message = message.replacing("node", with: "guest")
            if change.status == .left { reason = nil }
        }
        if let reason { metadata["reason"] = "\(reason)" }
        logger.log(level: level, "\(message)", metadata: metadata)
    }

    /// Returns the log level, the message and the reason for a change.
    static func logEntry(_ old: MemberChange?, _ new: MemberChange) -> (Logger.Level, String, String?) {
        switch (old?.status, new.status) {
        case (nil, .alive): (.info, "node joined", nil)
        case (.suspect?, .alive): (.info, "suspected node is reachable again", "it refuted the suspicion")
        case (.dead?, .alive), (.left?, .alive): (.notice, "node returned", nil)
        case (.alive?, .alive) where old?.start != new.start: (.notice, "node restarted", nil)
        case (.alive?, .alive): (.debug, "node changed its description", nil)
        case (_, .suspect):
            (.warning, "node suspected", "it did not answer this node or any other")
        case (.suspect?, .dead):
            (.warning, "node dead", "no answer, or its machine refuses connections")
        case (_, .dead):
            (.warning, "node dead", "other nodes found it dead")
        case (_, .left): (.notice, "node left", "it was drained or banned")
        }
    }

    /// Warns once if a member's engine differs from this node's.
    func engine(_ engine: Digest, of member: NodeID, ours: Digest) {
        let isNew = state.withLock { $0.engines.updateValue(engine, forKey: member) != engine }
        guard isNew, engine != ours else { return }
        logger.warning(
            "node has a different engine version and cannot work on jobs that require this node's version",
            metadata: [
                "member": "\(member)", "theirs": "\(engine)", "ours": "\(ours)",
                "remedy": "compare the output of arbutus version on both machines",
            ])
    }

    // MARK: Jobs

    /// Logs what has changed in a job's header.
    ///
    /// - Parameter isCoordinated: whether this node is the job's coordinator.
    func job(_ header: JobHeader, isCoordinated: Bool = true) {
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
        // Every node would log two lines for each of a thousand sheets.
        if header.origin != nil, header.term.counter == 1, header.isLive || header.isComplete, !isCoordinated
        {
            return
        }
        // Most revisions of a header change nothing that is logged.
        if let old, header.isLive, old.state == header.state, old.term == header.term,
            old.request == header.request, old.reason == header.reason, logger.logLevel > .debug
        {
            return
        }
        var metadata: Logger.Metadata = [
            "job": "\(header.id)", "state": "\(header.jobState.rawValue)",
            "coordinator": "\(header.term.node)",
        ]
        if header.state.run.number > 1 { metadata["run"] = "\(header.state.run.number)" }
        if !header.reason.isEmpty { metadata["reason"] = "\(header.reason)" }
        guard let old else {
            guard title == nil else { return logger.notice("job resumed", metadata: metadata) }
            metadata["title"] = "\(header.title)"
            return logger.info("new job", metadata: metadata)
        }
        if header.request != old.request {
            logger.warning(
                "job replaced by another request with the same id",
                metadata: metadata.merging(["given_up": "\(old.title)", "title": "\(header.title)"]) { $1 })
        }
        if header.term.node != old.term.node {
            timeline.withLock { $0.noteTakeover(of: header, from: old.term.node, at: clock.timestamp) }
            metadata["was"] = "\(old.term.node)"
            logger.notice("job moved to another coordinator", metadata: metadata)
        }
        if header.state.run != old.state.run {
            logger.notice("job resumed", metadata: metadata)
        } else if header.jobState != old.jobState {
            let isBad = [.failed, .partial].contains(header.jobState)
            logger.log(
                level: isBad ? .warning : .notice, "job \(header.jobState.rawValue)", metadata: metadata)
        } else if header.termState.phase != old.termState.phase {
            metadata["phase"] = "\(header.termState.phase)"
            logger.debug("job continues", metadata: metadata)
        } else if header.reason != old.reason, !header.reason.isEmpty,
            isCoordinated || ![.makingSheets, old.reason.code].contains(header.reason.code)
        {
            logger.notice(header.reason.blocksWork ? "job is waiting" : "job continues", metadata: metadata)
        }
    }

    // MARK: Keys

    /// Compares the key file with what the journal remembers of the cluster's keys.
    ///
    /// - Returns: a request to install the file's key, if it is new.
    func keyFile(_ file: KeyTable, beside journal: KeyTable) -> KeyRequest? {
        guard let key = file.keys.first, journal.keyInUse != key.id else { return nil }
        let metadata: Logger.Metadata = ["file": "\(key.id)", "in_use": "\(journal.keyInUse)"]
        switch journal[key.id]?.state {
        case .retired?:
            logger.warning(
                "the key file contains a deleted key; using the last active key. Update the file",
                metadata: metadata)
        case .installed?, .narrowed?:
            logger.notice("the key file contains a key that is no longer active", metadata: metadata)
        case nil:
            logger.warning("added a new key from the key file", metadata: metadata)
            return .install(key.id, secret: key.secret)
        }
        return nil
    }

    // MARK: Connections

    /// Logs the dial-only nodes and the faulty links that have appeared, changed or recovered.
    func links(_ network: NetworkHealth) {
        let findings = network.findings
        let current = Dictionary(findings.map { ($0.subject, $0.text) }) { first, _ in first }
        let old = state.withLock { exchange(&$0.linkFindings, with: current) }
        for finding in findings where old[finding.subject] != finding.text {
            logger.log(level: finding.isWarning ? .warning : .info, "\(finding.text)")
        }
        for text in old.keys.filter({ current[$0] == nil }).compactMap(network.recovery).sorted() {
            logger.info("\(text)")
        }
    }

    /// Logs a rejected incoming connection.
    func refused(_ address: Address, _ reason: String) {
        // The source port differs on every attempt, so it is ignored.
        let host = address.text.lastIndex(of: ":").map { String(address.text[..<$0]) } ?? address.text
        warnThrottled("rejected a connection", [host, reason], ["from": "\(host)", "reason": "\(reason)"])
    }

    /// Logs a failed outgoing connection.
    func dialFailed(_ target: DialTarget, _ failure: FailedDial) {
        let address = target.address
        var metadata: Logger.Metadata = ["address": "\(address)", "reason": "\(failure)"]
        if case .member(let id, _) = target, state.withLock({ $0.guests.contains(id) }) {
            return logger.debug("no connection", metadata: metadata)
        }
        switch failure {
        case .handshake(.ourselves), .handshake(.busy), .crossed, .closing, .unwelcome:
            logger.debug("no connection", metadata: metadata)
        case .refused, .timedOut, .mute, .cut, .unreachable:
            guard target == .seed(address), shouldWarnOfIsolation(without: address) else {
                return logger.debug("no connection", metadata: metadata)
            }
            metadata["remedy"] = "start a node there, or correct cluster.seeds; retrying"
            logger.warning("a seed does not answer, and this node knows no other node", metadata: metadata)
        case .unresolved where address.text.isEmpty:
            // A node that has just started announces no address until a peer has told it one.
            logger.debug("no connection", metadata: metadata)
        case .handshake, .unresolved, .otherNode, .rejected, .stalled:
            warnThrottled("no connection to a node", [address.text, failure.description], metadata)
        }
    }

    /// Counts a failed attempt to reach a seed, and returns true at the third if no peer was ever seen. The
    /// first attempts are ignored, because nodes that start together miss each other at first.
    private func shouldWarnOfIsolation(without seed: Address) -> Bool {
        state.withLock { state in
            state.failedDials[seed, default: 0] += 1
            return state.failedDials[seed] == 3 && state.members.isEmpty
        }
    }

    func warn(_ warning: ClusterWarning) { warnThrottled(warning.text, [warning.text], [:]) }

    private func warnThrottled(_ message: String, _ what: [String], _ metadata: Logger.Metadata) {
        let isDue = recentWarnings.withLock { recent in
            guard recent[what] == nil else { return false }
            recent[what] = true
            return true
        }
        logger.log(level: isDue ? .warning : .debug, "\(message)", metadata: metadata)
    }
}
