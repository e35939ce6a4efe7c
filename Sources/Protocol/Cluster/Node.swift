/// The protocol state machine of one cluster node. A runtime, real or simulated, passes events in and carries
/// out the returned effects. The type does no I/O, so what the simulator proves holds for real nodes.
///
/// The contract with the runtime:
/// - `step(_:at:)` is called for every event, in the order in which events happened, and `now` never goes
///   back.
/// - Effects are carried out in order. `.sign` and `.persist` are answered by a later `step`.
/// - One timer: `.timer` is due at `nextDeadline`, which may move at every step. **All inputs that wait are
///   handed in before `.timer`**, so that a node that stalled hears its messages before it judges others for
///   their silence.
/// - The runtime decrypts datagrams and frames, and verifies their signatures, before it passes them in.
/// - After `.exit` the node wants no more input.
public struct Node: Sendable {
    public internal(set) var membership: Membership
    var jobLayer: JobLayer
    @Indirect var nameLayer = NameLayer()
    /// Returns the due times around a time for a schedule with a calendar. Only the runtime knows time zones.
    public var calendarPeriod: @Sendable (Schedule, Int) -> Range<Int>? = { _, _ in nil }
    private var permitLayer: PermitLayer
    private var lastStep: Instant?
    /// The time at which the timer became or becomes due.
    private var dueSince = Instant.never
    /// Any lateness up to this time has been accounted for.
    private var latenessHandledUntil = Instant.zero

    /// - Parameters:
    ///   - persisted: the state on disk; this process uses the next epoch (restart counter).
    ///   - seeds: addresses that are dialled for ever.
    ///   - generator: the source of all random numbers.
    public init(
        _ identity: Membership.Identity, persisted: Persisted, seeds: [Address],
        configuration: Configuration = Configuration(), generator: SeededGenerator
    ) {
        var generator = generator
        jobLayer = JobLayer(generator: SeededGenerator(seed: generator.next()))
        membership = Membership(
            identity, persisted: persisted, seeds: seeds, configuration: configuration, generator: generator)
        let expectsPeers = !seeds.isEmpty || !persisted.peers.isEmpty
        permitLayer = PermitLayer(Permits(me: identity.id, start: identity.start, expectsPeers: expectsPeers))
    }

    /// When `.timer` is due, or nil if nothing is pending. It is cached, since it is read after every step.
    public private(set) var nextDeadline: Instant?
    /// The work-stealing metrics of this process.
    public private(set) var workTally = WorkTally()

    /// Handles one event and returns its effects.
    public mutating func step(_ input: Input, at now: Instant) -> [Effect] {
        var effects: [Effect] = []
        step(input, at: now, into: &effects)
        return effects
    }

    /// Handles one event and appends its effects to the caller's buffer.
    public mutating func step(_ input: Input, at now: Instant, into effects: inout [Effect]) {
        guard !membership.hasEnded else { return }
        noticeStall(now)
        membership.now = now
        let isTimer = if case .timer = input { true } else { false }
        switch input {
        case .start: membership.begin()
        case .datagram(let datagram, let address): membership.received(datagram, from: address)
        case .frame(let frame, let peer, let start): membership.received(frame, from: peer, start: start)
        case .linkUp(let peer, let start, let address, let target):
            membership.linkUp(peer, start, seenAt: address, target: target)
        case .linkLost(let peer, let end): membership.linkLost(peer, end)
        case .dialFailed(let target, let failure): membership.dialFailed(target, failure)
        case .bulkDialFailed(let peer, let failure): membership.noteFailedDial(of: peer, failure)
        case .bulkLinkAccepted(let peer): membership.dialledBy(peer)
        case .addressTested(let address, let peer, let failure):
            membership.addressTested(address, of: peer, failure)
        case .signed(let record): membership.signed(record)
        case .persisted(let ticket): membership.persisted(ticket)
        case .persistFailed(let ticket): membership.persistFailed(ticket)
        case .keys(let request): membership.decide(request)
        case .remove(let id): membership.remove(id)
        case .seedsFound(let seeds): membership.found(seeds)
        case .crashesNoted(let marks): membership.announce(marks)
        case .shutDown(let farewell): membership.shutDown(farewell)
        case .timer: membership.timer()
        case .job, .permit, .name: break
        }
        stepNames(input, at: now)
        permitLayer.step(input, &membership, at: now)
        // A task whose requests wait for permits makes no progress, but it does not hang.
        if let waited = permitLayer.waitedTime(at: now) { jobLayer.jobs?.worker.extendTimeouts(by: waited) }
        if case .job(let event) = input {
            stepJobs(event, isTimer: false)
        } else if jobLayer.jobs != nil || !membership.notes.isEmpty {
            stepJobs(nil, isTimer: isTimer)
        }
        if let tally = jobLayer.jobs?.thief.tally { workTally = tally }
        membership.drain(into: &effects)
        let due = min(
            membership.nextDeadline, jobLayer.nextDeadline, permitLayer.nextDeadline, nameLayer.nextReview)
        let next = membership.hasEnded ? .never : due
        nextDeadline = next == .never ? nil : next
        // A deadline that an input sets in the past counts from now.
        let isStillDue = dueSince < now && !isTimer
        if next > now { dueSince = next } else if !isStillDue { dueSince = now }
    }

    /// Detects a step that is over 250 ms late. Either this process was paused, or so much input is queued
    /// that its timers cannot run (Members.md, Stalls).
    private mutating func noticeStall(_ now: Instant) {
        defer { lastStep = now }
        guard let lastStep else {
            latenessHandledUntil = now
            return
        }
        let threshold = membership.configuration.stallThreshold
        let due = max(dueSince, latenessHandledUntil)
        guard due < now, now - due > threshold else { return }
        latenessHandledUntil = now
        membership.now = now
        if now - lastStep > threshold {
            let pause = now - max(due, lastStep)
            membership.resumed(after: pause)
            permitLayer.permits.resumed(after: pause, now: now)
            jobLayer.stopClock(for: pause)
        } else {
            // A node that lags for long must still detect failures, so only part of the lag is excused.
            let lag = (now - due) * membership.configuration.lagExtension
            membership.lagged(lag)
            jobLayer.stopClock(for: lag)
        }
    }
}
