/// Limits the concurrent requests of all nodes to a host (Permits.md). Each request needs a permit from one
/// node, the arbiter. This type runs a node's `PermitClient`, and its `PermitArbiter` while it has that role.
struct Permits: Sendable {
    /// An arbiter that was paused for this long may have been replaced, or may have missed reports.
    static let maxStall = Span.seconds(2)

    private let me: NodeID
    /// Whether the node started with seeds or former members, among which another arbiter may be at work.
    private let expectsPeers: Bool
    /// The view is nil until the node takes part in the cluster. Requests wait meanwhile.
    private var view: PermitView?
    private var client: PermitClient
    private var arbiter: PermitArbiter?

    init(me: NodeID, start: StartID, expectsPeers: Bool) {
        self.me = me
        self.expectsPeers = expectsPeers
        client = PermitClient(start: start)
    }

    /// When `advance` has to be called. A node without requests to limited hosts has no deadline.
    var nextDeadline: Instant {
        view == nil ? .never : min(client.nextDeadline, arbiter?.nextDeadline ?? .never)
    }

    /// Whether a request of this node waits for a permit.
    var isWaiting: Bool { client.isWaiting }

    mutating func viewChanged(_ new: PermitView, now: Instant) -> [PermitAction] {
        let old = view
        guard new != old else { return [] }
        view = new
        if new.arbiter != me {
            arbiter = nil
        } else if old == nil, !expectsPeers, !new.hasPeers {
            arbiter = PermitArbiter(opensAt: now)
        } else if arbiter == nil || new.hasPeers && old?.hasPeers == false {
            // A node that was alone may have met a cluster whose arbiter it replaces.
            takeOver(now)
        }
        let actions: [PermitAction] = new.limits == old?.limits ?? [:] ? [] : [.limitsChanged(new.limits)]
        return actions + step(reports: new.arbiter != old?.arbiter && !client.requests.isEmpty, now)
    }

    mutating func handle(_ event: PermitEvent, now: Instant) -> [PermitAction] {
        client.handle(event, now: now)
        return step(reports: true, now)
    }

    mutating func received(_ message: PermitMessage, from peer: NodeID, now: Instant) -> [PermitAction] {
        deliver(message, from: peer, now) + step(reports: false, now)
    }

    /// Repeats the report, because one that was due before the link existed was not sent.
    mutating func linkUp(to peer: NodeID, now: Instant) -> [PermitAction] {
        peer == view?.arbiter && !client.requests.isEmpty ? step(reports: true, now) : []
    }

    mutating func advance(now: Instant) -> [PermitAction] { step(reports: now >= client.nextDeadline, now) }

    /// Handles a pause of this process.
    mutating func resumed(after length: Span, now: Instant) {
        client.resumed(after: length)
        if length >= Self.maxStall, arbiter != nil, view?.hasPeers == true { takeOver(now) }
    }

    private mutating func takeOver(_ now: Instant) {
        arbiter = PermitArbiter(opensAt: now + PermitArbiter.takeoverDelay)
    }

    private mutating func step(reports: Bool, _ now: Instant) -> [PermitAction] {
        guard let view else { return [] }
        var actions: [PermitAction] = []
        if reports {
            actions += client.continueIfCutOff(from: view.arbiter, now: now)
            let report = client.report(now: now)
            actions += send(report, to: view.arbiter, now)
        }
        for (grant, peer) in arbiter?.advance(view.limits, now: now) ?? [] {
            actions += send(grant, to: peer, now)
        }
        return actions
    }

    private mutating func send(_ message: PermitMessage, to peer: NodeID, _ now: Instant) -> [PermitAction] {
        peer == me ? deliver(message, from: me, now) : [.send(message, to: peer)]
    }

    private mutating func deliver(_ message: PermitMessage, from peer: NodeID, _ now: Instant)
        -> [PermitAction]
    {
        switch message {
        case .report(let stamp, let requests):
            arbiter?.received(requests, stamp, from: peer, now: now)
            return []
        case .grant(let stamp, let tickets):
            return peer == view?.arbiter ? client.granted(tickets, for: stamp, now: now) : []
        }
    }
}
