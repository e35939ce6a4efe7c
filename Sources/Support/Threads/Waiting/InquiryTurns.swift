/// Decides when inquiries start, which of their waits are shown, and when they have failed (Inquiries.md).
/// It is a pure value, and all times are spans since any fixed moment.
public struct InquiryTurns: Sendable {
    /// Who waits for an inquiry. The kinds do not compete for slots.
    public enum Kind: Sendable {
        /// A client waits for the response.
        case request
        /// A client waits for its submission, which goes on without this check if anything has to be awaited.
        case submission
        /// A schedule checks its inputs.
        case check
        /// A job or a sheet is planned. It has timeouts of its own.
        case plan

        var hasClient: Bool { self == .request || self == .submission }
        /// The number of inquiries that compute at a time. Each further user may have one more.
        var slots: Int { hasClient ? 4 : self == .check ? 2 : 1 }
    }

    enum Event {
        /// A newer inquiry of the same kind, user and session cancels the older one.
        case added(Kind, user: String, session: String?)
        /// The numbered wait has this reason, or has ended.
        case waits(Int, Wait?)
        /// `Waits` has found the inquiry's thread idle for this reason, or working again.
        case observed(Wait?)
        case advanced
        case needsFunction
        case cancelled
        case finished
    }

    enum Action: Equatable {
        case start(Int)
        case show(Int, Wait?)
        case fail(Int, InquiryFailure)
    }

    /// Clients may have this many unfinished inquiries, and one user this many of them.
    static let maxRequests = 256
    static let maxRequestsOfUser = 64
    /// An inquiry loses its slot after waiting for this long. A plan loses it after this time in any case.
    static let slotTime = Duration.milliseconds(250)
    /// A wait is shown after this long, which is also the time that `Waits` needs to notice one.
    static let quietTime = Duration.seconds(2)

    struct Item: Sendable {
        let id: Int
        let kind: Kind
        let user: String
        let session: String?
        /// The time at which it got its turn, or nil while it waits for one.
        var started: Duration?
        var needsFunction = false
        var waits: [(number: Int, wait: Wait)] = []
        var observed: Wait?
        /// The time of its last progress, or the beginning of its wait.
        var since: Duration
        var shown: Wait?

        /// The most specific of its waits.
        var wait: Wait? {
            guard started != nil else { return kind == .plan ? nil : .turn }
            return waits.first { if case .retry = $0.wait { true } else { false } }?.wait ?? observed
                ?? waits.last?.wait
        }

        /// The time at which it stops counting as computing, or nil if it waits for a turn.
        var slotEnd: Duration? {
            guard let started else { return nil }
            return kind == .plan ? started + slotTime : wait == nil ? .seconds(Int.max) : since + slotTime
        }

        var runsFunction: Bool { needsFunction && started != nil }
    }

    /// The unfinished inquiries, the oldest first.
    private(set) var items: [Item] = []
    /// When `advance` has to be called, even if nothing happens.
    private(set) var nextDeadline: Duration?
    private let functionSlots: Int

    /// - Parameter functionSlots: how many inquiries may run Python at a time. One user gets half of them.
    init(functionSlots: Int) { self.functionSlots = max(1, functionSlots) }

    mutating func handle(_ event: Event, of id: Int, now: Duration) -> [Action] {
        if case .added(let kind, let user, let session) = event {
            return add(Item(id: id, kind: kind, user: user, session: session, since: now)) + advance(now: now)
        }
        guard let at = items.firstIndex(where: { $0.id == id }) else { return [] }
        var actions: [Action] = []
        switch event {
        case .added: break
        case .waits(let number, let wait):
            if wait == nil || items[at].wait == nil { items[at].since = now }
            items[at].waits.removeAll { $0.number == number }
            if let wait { items[at].waits.append((number, wait)) }
        case .observed(let wait):
            if items[at].waits.isEmpty { items[at].since = wait == nil ? now : now - Self.quietTime }
            items[at].observed = wait
        case .advanced: items[at].since = now
        case .needsFunction: (items[at].needsFunction, items[at].started, items[at].since) = (true, nil, now)
        case .cancelled: actions = fail(.cancelled) { $0.id == id }
        case .finished: items.remove(at: at)
        }
        return actions + advance(now: now)
    }

    mutating func advance(now: Duration) -> [Action] {
        var actions: [Action] = []
        for item in items where timeout(of: item).map({ $0 <= now }) == true {
            actions += fail(.stalled(item.wait)) { $0.id == item.id }
        }
        while let at = next(now: now) {
            (items[at].started, items[at].since) = (now, now)
            actions.append(.start(items[at].id))
        }
        let isAnyQueued = items.contains { $0.started == nil }
        var deadlines: [Duration?] = []
        for (at, item) in items.enumerated() {
            let showsAt = item.since + Self.quietTime
            let shown = showsAt <= now ? item.wait : nil
            if shown != item.shown { actions.append(.show(item.id, shown)) }
            items[at].shown = shown
            deadlines += [timeout(of: item), item.wait == nil ? nil : showsAt]
            if isAnyQueued, item.kind == .plan || item.wait != nil { deadlines.append(item.slotEnd) }
        }
        nextDeadline = deadlines.compactMap(\.self).filter { $0 > now }.min()
        return actions
    }

    private mutating func add(_ new: Item) -> [Action] {
        let replaced = fail(.cancelled) {
            new.session != nil && ($0.kind, $0.user, $0.session) == (new.kind, new.user, new.session)
        }
        let rivals = items.filter { $0.kind == new.kind && new.kind.hasClient }
        guard rivals.count < Self.maxRequests,
            rivals.count(where: { $0.user == new.user }) < Self.maxRequestsOfUser
        else { return replaced + [.fail(new.id, .busy)] }
        items.append(new)
        return replaced
    }

    private mutating func fail(_ failure: InquiryFailure, where matches: (Item) -> Bool) -> [Action] {
        defer { items.removeAll(where: matches) }
        return items.filter(matches).map { .fail($0.id, failure) }
    }

    /// Returns the index of the inquiry that may start now. It is the oldest of the user who has the least.
    private func next(now: Duration) -> Int? {
        let queued = items.indices.filter { items[$0].started == nil }
        guard !queued.isEmpty else { return nil }
        let computing = items.filter { $0.slotEnd.map { $0 > now } == true }
        let functions = items.filter(\.runsFunction)
        return queued.compactMap { at -> (share: Int, at: Int)? in
            let item = items[at]
            let rivals = item.needsFunction ? functions : computing.filter { $0.kind == item.kind }
            let share = rivals.count { $0.user == item.user }
            let fits =
                item.needsFunction
                ? rivals.count < functionSlots && share < max(1, functionSlots / 2)
                : rivals.count < item.kind.slots || share == 0
            return fits ? (share, at) : nil
        }.min { $0 < $1 }?.at
    }

    /// Returns the time at which an inquiry fails unless it makes progress.
    private func timeout(of item: Item) -> Duration? {
        switch (item.kind, item.wait) {
        case (.submission, _?): return item.since + Self.quietTime
        case (.check, _) where item.started != nil: return item.since + .seconds(600)
        case (.request, .function?):
            // A function has a time limit of its own, which applies as long as it keeps no other user out.
            let keepsOut = items.contains { other in
                other.needsFunction && !items.contains { $0.runsFunction && $0.user == other.user }
            }
            return keepsOut ? item.since + .seconds(60) : nil
        case (.request, .read(let source)?) where source.hasPrefix("/"): return item.since + .seconds(10)
        case (.request, .read?), (.request, .retry?), (.request, .memory?): return item.since + .seconds(60)
        default: return nil
        }
    }
}
