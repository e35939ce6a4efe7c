// The one entry of the core. A shell, real or simulated, feeds a node with what happened and carries out what
// it asks for; nothing else goes in or out, so what the simulator proves about this type holds for the real
// node.

/// One node of the cluster as a value.
///
/// The contract with the shell:
/// - `step(_:at:)` is called for every event, in the order in which events happened, and `now` never goes
///   back.
/// - Effects are carried out in order. `.sign` and `.persist` are answered by a later `step`.
/// - One timer: `.timer` is due at `nextDeadline`, which may move at every step. **All inputs that wait are
///   handed in before `.timer`**, so that a node that stalled hears its messages before it judges others for
///   their silence.
/// - Datagrams and frames were opened with a cluster key, their records verified, before they come here.
/// - After `.exit` the node wants no more input.
public struct Node: Sendable {
    public internal(set) var membership: Membership
    var port: JobsPort
    private var lastStep: Instant?
    /// Since when, or from when on, the timer is due.
    private var dueSince = Instant.never
    /// Lateness until then is accounted for.
    private var onTime = Instant.zero

    /// - Parameters:
    ///   - persisted: what the disk holds; this start uses the epoch after it.
    ///   - seeds: addresses that are dialled for ever.
    ///   - generator: this start's source of chance.
    public init(
        _ identity: Membership.Identity, persisted: Persisted, seeds: [Address],
        configuration: Configuration = Configuration(), generator: SeededGenerator
    ) {
        var generator = generator
        port = JobsPort(generator: SeededGenerator(seed: generator.next()))
        membership = Membership(
            identity, persisted: persisted, seeds: seeds, configuration: configuration, generator: generator)
    }

    /// When `.timer` is due; nil when the node waits for nothing. Kept, not computed: a shell reads it after
    /// every step.
    public private(set) var nextDeadline: Instant?
    /// What this start counted about work.
    public private(set) var workTally = WorkTally()

    /// One event in, effects out.
    public mutating func step(_ input: Input, at now: Instant) -> [Effect] {
        var effects: [Effect] = []
        step(input, at: now, into: &effects)
        return effects
    }

    /// The same, into a buffer of the caller.
    public mutating func step(_ input: Input, at now: Instant, into effects: inout [Effect]) {
        guard !membership.hasEnded else { return }
        noticeStall(now)
        membership.now = now
        switch input {
        case .start: membership.begin()
        case .datagram(let datagram, let address): membership.received(datagram, from: address)
        case .frame(let frame, let peer, let start): membership.received(frame, from: peer, start: start)
        case .linkUp(let peer, let start, let address, let target):
            membership.linkUp(peer, start, seenAt: address, target: target)
        case .linkLost(let peer, let end): membership.linkLost(peer, end)
        case .dialFailed(let target, let failure): membership.dialFailed(target, failure)
        case .signed(let record): membership.signed(record)
        case .persisted(let ticket): membership.persisted(ticket)
        case .persistFailed(let ticket): membership.persistFailed(ticket)
        case .keys(let request): membership.decide(request)
        case .remove(let id): membership.remove(id)
        case .seedsFound(let seeds): membership.found(seeds)
        case .shutDown(let farewell): membership.shutDown(farewell)
        case .timer: membership.timer()
        case .job: break
        }
        if case .job(let event) = input {
            stepJobs(event, isTimer: false, at: now)
        } else if port.jobs != nil || !membership.notes.isEmpty {
            stepJobs(nil, isTimer: input == .timer, at: now)
        }
        if let tally = port.jobs?.thief.tally { workTally = tally }
        membership.drain(into: &effects)
        let next = membership.hasEnded ? .never : min(membership.nextDeadline, port.nextDeadline)
        nextDeadline = next == .never ? nil : next
        // What an input makes due for a moment of the past is due now.
        let isStillDue = dueSince < now && input != .timer
        if next > now { dueSince = next } else if !isStillDue { dueSince = now }
    }

    /// A step over 250 ms after what was due means that this process did not run, or that so much waits for
    /// it that its timers have no turn (Members.md, Stalls).
    private mutating func noticeStall(_ now: Instant) {
        defer { lastStep = now }
        guard let lastStep else {
            onTime = now
            return
        }
        let threshold = membership.configuration.stallThreshold
        let due = max(dueSince, onTime)
        guard due < now, now - due > threshold else { return }
        onTime = now
        membership.now = now
        if now - lastStep > threshold {
            membership.stalled(now - max(due, lastStep))
            port.jobs?.stalled(now - max(due, lastStep))
        } else {
            // Who is behind for long must still find out who is dead: a part of the time counts.
            let lag = (now - due) * membership.configuration.lagExtension
            membership.lagged(lag)
            port.jobs?.stalled(lag)
        }
        port.refreshDue()
    }
}
