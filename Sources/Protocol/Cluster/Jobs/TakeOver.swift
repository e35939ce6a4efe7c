/// Monitors a job's coordinator and decides when this node takes over. The nodes with a replica of the job's
/// record act on a timeout, without waiting for membership, because a wrong takeover is cheap. Other nodes
/// act only if the coordinator and those nodes are all dead or cut off (Jobs.md, Taking over).
public struct TakeOver: Equatable, Sendable {
    /// A record replica acts after this much silence, so two of the coordinator's heartbeats may be lost.
    static let silence = Span.seconds(3)
    /// Each further candidate waits this much longer, so that only one takes over.
    static let rankDelay = Span.milliseconds(300)
    /// How long an answer to a probe can still cancel the takeover.
    static let vetoTime = Span.milliseconds(300)
    /// Limits the wait of the last candidate when a thousand nodes take turns.
    static let longestDelay = Span.seconds(30)
    /// A takeover that had no effect is tried again after this time.
    static let retry = Span.seconds(3)
    /// An extra wait for unknown nodes, which may be alive although a newly started node has not met them.
    static let unseenDelay = Span.seconds(3)
    /// An extra wait for live nodes that are cut off, because the node in between may only be restarting.
    static let cutOffDelay = Span.seconds(10)

    /// An action for the node to perform.
    public enum Action: Equatable, Sendable {
        /// Ask this node to probe the coordinator for us; the coordinator itself is asked directly.
        case probe(through: NodeID)
        /// Become the coordinator, in the next term.
        case takeOver
    }

    enum State: Equatable, Sendable {
        /// The coordinator's last sign of life was at this moment.
        case watching(since: Instant)
        /// The coordinator is silent, and replica nodes that are listed earlier get the first chance.
        case waiting(until: Instant)
        /// Other nodes are probing the coordinator for us. Any answer cancels the takeover.
        case probing(until: Instant)
        /// Coordinator and record replicas are dead or cut off in our view.
        case lastResort(until: Instant)
    }

    private(set) var state: State
    private var linkRefused = false
    private(set) var term: Term
    /// When the coordinator last spoke about this job.
    private var lastMention: Instant

    /// Starts monitoring. A coordinator that has restarted waits only 1 s for a successor.
    init(term: Term, hasRestarted: Bool = false, now: Instant) {
        self.term = term
        lastMention = hasRestarted ? now - .seconds(2) : now
        state = .watching(since: lastMention)
    }

    /// Returns when `advance` must next be called. Only a record replica times out on silence.
    func nextDeadline(isRecordReplica: Bool, after silence: Span = Self.silence) -> Instant? {
        switch state {
        case .watching(let since): isRecordReplica ? since + silence : nil
        case .waiting(let until), .probing(let until), .lastResort(let until): until
        }
    }

    /// Records a sign of life from the coordinator of `term`, received directly or through a relay.
    mutating func heard(_ term: Term, now: Instant) {
        guard term >= self.term else { return }
        self.term = term
        linkRefused = false
        lastMention = now
        state = .watching(since: now)
    }

    /// The link to the coordinator ended and a redial was refused: its process is gone.
    mutating func linkRefused(_ header: JobHeader, _ view: PeerView, now: Instant) -> [Action] {
        linkRefused = true
        return advance(header, view, now: now)
    }

    /// Handles deadlines and changes of the view or the header. `silence` is the coordinator's timeout.
    mutating func advance(
        _ header: JobHeader, _ view: PeerView, silence: Span = Self.silence, now: Instant
    ) -> [Action] {
        if header.term > term { heard(header.term, now: now) }
        let coordinator = header.term.node
        let isRestarted = coordinator == view.me
        let rank = isRestarted ? 0 : header.termState.recordReplicas.firstIndex(of: view.me)
        guard let rank else { return advanceAsLastResort(header, view, now: now) }
        if case .watching(let since) = state {
            guard linkRefused || now - since >= silence else { return [] }
            // Other messages of the same process show that it lives.
            let isSameProcess = view[coordinator]?.start == header.term.start
            let sign = isSameProcess ? view.lastSign(of: coordinator, speaking: lastMention) : since
            if !linkRefused, now - sign < silence {
                state = .watching(since: sign)
                return []
            }
            state = .waiting(until: now + Self.rankDelay * rank)
        }
        if case .lastResort = state { state = .waiting(until: now + Self.rankDelay * rank) }
        if case .waiting(let until) = state {
            guard until <= now else { return [] }
            state = .probing(until: now + Self.vetoTime)
            return probes(header, view)
        }
        guard case .probing(let until) = state, until <= now else { return [] }
        return beginTakeover(now)
    }

    private mutating func advanceAsLastResort(
        _ header: JobHeader, _ view: PeerView, now: Instant
    ) -> [Action] {
        let responsibleNodes = [header.term.node] + header.termState.recordReplicas
        let present = responsibleNodes.filter(view.isAliveOrSuspect)
        guard !view.localPeer.isRenderOnlyGuest, present.allSatisfy(view.isCutOff) else {
            state = .watching(since: now)
            return []
        }
        guard case .lastResort(let until) = state else {
            let rank = view.rank(for: header.id)
            let isUnseen = responsibleNodes.contains { view[$0] == nil }
            let extraDelay: Span = !present.isEmpty ? Self.cutOffDelay : isUnseen ? Self.unseenDelay : .zero
            let delay = min(Self.rankDelay * rank, Self.longestDelay) + extraDelay
            state = .lastResort(until: now + delay)
            return delay == .zero ? beginTakeover(now) : []
        }
        return until <= now ? beginTakeover(now) : []
    }

    /// If the node does not become coordinator after all, it tries again in a while.
    private mutating func beginTakeover(_ now: Instant) -> [Action] {
        linkRefused = false
        // The last sign of life is dated so that the silence timeout ends after `retry`.
        lastMention = now + Self.retry - Self.silence
        state = .watching(since: lastMention)
        return [.takeOver]
    }

    /// Probes the coordinator directly, through the other record replica, and through two more nodes.
    private func probes(_ header: JobHeader, _ view: PeerView) -> [Action] {
        let coordinator = header.term.node
        let replicas = header.termState.recordReplicas.filter { $0 != view.me && view.isAlive($0) }
        let relays = view.ranked(for: header.id).map(\.id).filter {
            $0 != coordinator && !replicas.contains($0)
        }
        let direct = coordinator == view.me ? [] : [coordinator]
        return (direct + replicas + relays.prefix(2)).map { .probe(through: $0) }
    }
}

extension PeerView {
    /// Returns this node's rank in rendezvous hash order among the nodes that may take a job over.
    func rank(for job: JobID) -> Int {
        func score(_ id: NodeID) -> UInt64 { scrambled(job.high ^ scrambled(job.low ^ scrambled(id.short))) }
        let mine = (score(me), me.short)
        return others.filter { !$0.isRenderOnlyGuest && (score($0.id), $0.id.short) < mine }.count
    }
}
