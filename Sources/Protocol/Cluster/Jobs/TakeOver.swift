// What happens when a coordinator falls silent. Its keepers watch it, and they alone; they do not wait until
// membership calls it dead, because a wrong take-over costs only bookkeeping. Everyone else acts as a last
// resort, when coordinator and keepers are all dead (Jobs.md, Taking over).

/// Watches the coordinator of one job, at any node that does not coordinate it.
public struct TakeOver: Equatable, Sendable {
    static let silence = Span.seconds(3)
    static let rankDelay = Span.milliseconds(300)
    static let vetoTime = Span.milliseconds(300)
    static let longestDelay = Span.seconds(30)
    static let retry = Span.seconds(3)
    /// A node that has just started knows nobody yet: who was never seen may well be there.
    static let unseenDelay = Span.seconds(3)

    /// What the node has to do.
    public enum Action: Equatable, Sendable {
        /// Ask this node to probe the coordinator for us; the coordinator itself is asked directly.
        case probe(through: NodeID)
        /// Become the coordinator: the term's counter + 1.
        case takeOver
    }

    enum State: Equatable, Sendable {
        /// The coordinator's last sign of life was at this moment.
        case watching(since: Instant)
        /// It is silent; another keeper of a lower rank goes first.
        case waiting(until: Instant)
        /// Others are probing it for us; one answer vetoes.
        case probing(until: Instant)
        /// Coordinator and keepers are dead in our view.
        case lastResort(until: Instant)
    }

    private(set) var state: State
    private var linkRefused = false
    private(set) var term: Term
    /// When the coordinator last spoke about this job.
    private var spoke: Instant

    /// Watches from `now`. A coordinator that restarts watches for its own successor and is `impatient`: 1 s.
    init(term: Term, impatient: Bool = false, now: Instant) {
        self.term = term
        spoke = impatient ? now - .seconds(2) : now
        state = .watching(since: spoke)
    }

    /// When `advance` has something to do; only keepers and the last resort have deadlines.
    func nextDeadline(isKeeper: Bool, after silence: Span = Self.silence) -> Instant? {
        switch state {
        case .watching(let since): isKeeper ? since + silence : nil
        case .waiting(let until), .probing(let until), .lastResort(let until): until
        }
    }

    /// The coordinator of `term` was heard, or vetoed through another node.
    mutating func heard(_ term: Term, now: Instant) {
        guard term >= self.term else { return }
        self.term = term
        linkRefused = false
        spoke = now
        state = .watching(since: now)
    }

    /// The link to the coordinator ended and a redial was refused: its process is gone.
    mutating func linkRefused(_ header: JobHeader, _ view: PeerView, now: Instant) -> [Action] {
        linkRefused = true
        return advance(header, view, now: now)
    }

    /// Moves on with time, or after the view or the header changed. `silence`: how long the coordinator may
    /// be silent.
    mutating func advance(
        _ header: JobHeader, _ view: PeerView, silence: Span = Self.silence, now: Instant
    ) -> [Action] {
        if header.term > term { heard(header.term, now: now) }
        let coordinator = header.term.node
        let isRestarted = coordinator == view.me
        let rank = isRestarted ? 0 : header.reign.keepers.firstIndex(of: view.me)
        guard let rank else { return advanceAsLastResort(header, view, now: now) }
        if case .watching(let since) = state {
            guard linkRefused || now - since >= silence else { return [] }
            // Other messages of the same process show that it lives.
            let isSameProcess = view[coordinator]?.start == header.term.start
            let sign = isSameProcess ? view.lastSign(of: coordinator, speaking: spoke) : since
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
        return take(now)
    }

    private mutating func advanceAsLastResort(
        _ header: JobHeader, _ view: PeerView, now: Instant
    ) -> [Action] {
        let bearers = [header.term.node] + header.reign.keepers
        guard !view.own.onlyRenders, bearers.allSatisfy({ !view.mayAnswer($0) }) else {
            state = .watching(since: now)
            return []
        }
        guard case .lastResort(let until) = state else {
            let rank = view.rank(for: header.id)
            let isUnseen = bearers.contains { view[$0] == nil }
            let delay =
                min(Self.rankDelay * rank, Self.longestDelay) + (isUnseen ? Self.unseenDelay : .zero)
            state = .lastResort(until: now + delay)
            return delay == .zero ? take(now) : []
        }
        return until <= now ? take(now) : []
    }

    /// If the node does not become coordinator after all, it tries again in a while.
    private mutating func take(_ now: Instant) -> [Action] {
        linkRefused = false
        spoke = now + Self.retry - Self.silence
        state = .watching(since: spoke)
        return [.takeOver]
    }

    /// The coordinator itself, the other keeper, and two more nodes.
    private func probes(_ header: JobHeader, _ view: PeerView) -> [Action] {
        let coordinator = header.term.node
        let keepers = header.reign.keepers.filter { $0 != view.me && view.isAlive($0) }
        let relays = view.ranked(for: header.id).map(\.id).filter {
            $0 != coordinator && !keepers.contains($0)
        }
        let direct = coordinator == view.me ? [] : [coordinator]
        return (direct + keepers + relays.prefix(2)).map { .probe(through: $0) }
    }

    /// Our own stall is not the coordinator's silence.
    mutating func stalled(_ length: Span) {
        spoke = spoke + length
        switch state {
        case .watching(let since): state = .watching(since: since + length)
        case .waiting(let until): state = .waiting(until: until + length)
        case .probing(let until): state = .probing(until: until + length)
        case .lastResort(let until): state = .lastResort(until: until + length)
        }
    }
}

extension PeerView {
    /// Our own place in the order of the rendezvous hash among all that may take a job over.
    func rank(for job: JobID) -> Int {
        func score(_ id: NodeID) -> UInt64 { scrambled(job.high ^ scrambled(job.low ^ scrambled(id.short))) }
        let mine = (score(me), me.short)
        return others.filter { !$0.onlyRenders && (score($0.id), $0.id.short) < mine }.count
    }
}
