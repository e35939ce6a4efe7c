// A node that leaves for good takes nothing new, hands its roles on as if its disk were full, and goes when
// others have promised to keep all that it holds. Only a node that is not leaving promises, and only what is
// promised after the drain began counts. So of several nodes that leave at once, the one that began last has
// no promise from the others, and the last holder waits (Members.md, Leaving).

/// What an operator wants of a node.
public enum DrainOrder: Hashable, Sendable {
    /// Hand everything on and leave. Forced: also when nobody takes it.
    case begin(forced: Bool)
    /// Stay, and take work again.
    case cancel
}

/// What keeps a node from leaving.
public struct Duties: Equatable, Sendable {
    /// Running jobs that it coordinates.
    public var coordinated = 0
    /// Running jobs whose record it keeps.
    public var kept = 0
    /// Tasks that run here.
    public var tasks = 0
    /// Ended jobs whose files too few others have promised to keep, ascending.
    public var held: [JobID] = []
    /// Those of them that no other node has, or only nodes that cannot promise.
    public var heldAlone: [JobID] = []
    /// Another node takes roles.
    public var hasSuccessor = false
    /// Another node takes files.
    public var hasHeir = false

    /// Nothing is left to hand on.
    public var isEmpty: Bool { coordinated + kept + tasks + held.count == 0 }

    /// Nothing runs here, and no files wait for their copy on a node that stays: a guest may go.
    public var isIdle: Bool { coordinated + tasks == 0 && (heldAlone.isEmpty || !hasHeir) }

    /// There is something that no other node could take.
    public var isBlocked: Bool { coordinated > 0 && !hasSuccessor || !heldAlone.isEmpty && !hasHeir }
}

/// One attempt of this node to leave.
public struct Drain: Sendable {
    static let lookEvery = Span.milliseconds(250)
    /// So long nothing may be left to do: all have heard by then that nothing more is to come here.
    static let calm = Span.seconds(2)
    /// After so long one promise is enough, and a forced drain ends anyway.
    static let timeout = Span.seconds(600)
    /// Questions in one look.
    static let maxAsked = 200
    static let askAgain = Span.seconds(1)
    /// A look takes time for each record. For so many, the pause and the questions double.
    static let manyRecords = 4000

    /// A node's word that it stays and has the files.
    struct Promise: Hashable, Sendable {
        let node: NodeID
        let start: UInt64
        let files: RunFiles
    }

    /// Tells the answers to this drain from those to an earlier one.
    let number: UInt64
    var since: Instant
    var isForced: Bool
    var promises: [JobID: Set<Promise>] = [:]
    var asked: [JobID: Instant] = [:]
    var calmSince: Instant?
    /// Nil: all is handed on, and the node goes.
    var nextLook: Instant?

    /// It cannot be called off any more.
    public var isOver: Bool { nextLook == nil }
}

extension Peer {
    /// It can promise to keep files.
    var stays: Bool { standing == .alive && !isDraining && !isLegacy && !isGuest }
}

extension NodeJobs {
    /// An operator's order. A drain that nobody could complete does not begin, unless it is forced.
    public mutating func order(_ order: DrainOrder, now: Instant) -> [JobAction] {
        guard drain?.isOver != true else { return [] }
        switch order {
        case .cancel:
            drain = nil
            return []
        case .begin(let forced) where drain != nil:
            if forced { drain?.isForced = true }
            return []
        case .begin(let forced):
            guard forced || !duties(now: now).isBlocked else { return [] }
            let number = scrambled(start ^ UInt64(bitPattern: now.nanoseconds))
            drain = Drain(number: number, since: now, isForced: forced, nextLook: now)
            // Nobody else may have heard of a deletion yet.
            return view.others.filter(\.stays).prefix(OutputCopies.wanted).flatMap {
                compareBooks(with: $0.id, now: now)
            }
        }
    }

    /// What this node has to hand on before it can leave.
    public func duties(now: Instant) -> Duties {
        var duties = Duties()
        let others = view.others
        duties.hasSuccessor = others.contains(where: \.takesRoles)
        let takers = others.filter { $0.stays && $0.hasRoom }.map(\.id)
        duties.hasHeir = !takers.isEmpty
        duties.tasks = worker.load.running
        duties.coordinated = coordinators.values.count { !$0.isOver }
        for header in watches.keys.compactMap({ book[$0] }) {
            if header.term.node == me { duties.coordinated += 1 }
            if header.reign.keepers.contains(me) { duties.kept += 1 }
        }
        for (id, record) in records {
            guard let header = book[id], let files = header.files else { continue }
            let holders = heirs(of: header)
            let isHolder = holds(files, of: id) || header.outputHolders.contains(me)
            // A former keeper may have the plan that holders of an earlier release never got.
            var wanted = record.stored == nil ? 0 : min(1, holders.count)
            if isHolder {
                let isLate = drain.map { now - $0.since >= Drain.timeout } ?? false
                wanted = isLate || Set(holders + takers.prefix(2)).count < 2 ? 1 : OutputCopies.wanted
            }
            guard promised(header).count < wanted else { continue }
            duties.held.append(id)
            if holders.isEmpty { duties.heldAlone.append(id) }
        }
        duties.held.sort()
        duties.heldAlone.sort()
        return duties
    }

    /// Asks for promises, and leaves when nothing is left.
    mutating func advanceDrain(_ now: Instant) -> [JobAction] {
        guard let due = drain?.nextLook, due <= now else { return [] }
        let duties = duties(now: now)
        var actions: [JobAction] = []
        var count = 0
        let scale = 1 + records.count / Drain.manyRecords
        for id in duties.held where count < Drain.maxAsked * scale {
            let asked = askForPromises(id, now)
            count += asked.isEmpty ? 0 : 1
            actions += asked
        }
        guard var own = drain else { return actions }
        defer { drain = own }
        own.calmSince = duties.isEmpty ? own.calmSince ?? now : nil
        let isDone = own.calmSince.map { now - $0 >= Drain.calm } ?? false
        let isHopeless =
            !duties.hasSuccessor || duties.isBlocked && duties.coordinated + duties.tasks == 0
            || now - own.since >= Drain.timeout
        guard isDone || own.isForced && isHopeless else {
            own.nextLook = now + Drain.lookEvery * scale
            return actions
        }
        own.nextLook = nil
        return actions + [.drained(isWhole: duties.isEmpty)]
    }

    /// A node that leaves asks whether this one stays with the files.
    ///
    /// - Parameter missing: the contents that it lacks itself.
    mutating func promise(
        _ name: Digest, missing: [Digest], drain number: UInt64, _ header: JobHeader, to peer: NodeID
    ) -> [JobAction] {
        guard drain == nil, !view.own.isGuest, let files = header.files, files.name == name,
            holds(files, of: header.id)
        else { return [] }
        guard missingContents(files, of: header.id)?.allSatisfy(missing.contains) == true else {
            contentCopies.want(header.id)
            return []
        }
        return [.send(message(header, .talk(.staying(name, drain: number))), to: peer)]
    }

    /// Another node stays with the files.
    mutating func promised(_ name: Digest, drain number: UInt64, _ header: JobHeader, by peer: NodeID) {
        guard drain?.number == number, let files = header.files, files.name == name,
            let start = view[peer]?.start
        else { return }
        drain?.promises[header.id, default: []].insert(Drain.Promise(node: peer, start: start, files: files))
    }

    /// The other holders that can promise.
    private func heirs(of header: JobHeader) -> [NodeID] {
        header.outputHolders.filter { $0 != me && view[$0]?.stays == true }
    }

    /// Those whose promise still holds.
    private func promised(_ header: JobHeader) -> [NodeID] {
        if fault.is.leaversCountOnLeavers, drain != nil {
            let isElsewhere = header.outputHolders.contains { $0 != me && view.isAlive($0) }
            return isElsewhere ? header.outputHolders : []
        }
        let promises = drain?.promises[header.id] ?? []
        return heirs(of: header).filter { node in
            promises.contains { $0.node == node && $0.start == view[node]?.start && $0.files == header.files }
        }
    }

    private mutating func askForPromises(_ id: JobID, _ now: Instant) -> [JobAction] {
        guard let number = drain?.number, let header = book[id], let files = header.files,
            drain?.asked[id].map({ now - $0 >= Drain.askAgain }) ?? true
        else { return [] }
        guard let missing = missingContents(files, of: id) else {
            contentCopies.want(id)
            return []
        }
        // Holders that this node was not among have died: it is the one to copy from.
        guard header.outputHolders.contains(where: view.mayAnswer) else { return nameOurselves(header, now) }
        let given = promised(header)
        let question = message(header, .talk(.leaving(files.name, missing: missing, drain: number)))
        let questions = heirs(of: header).filter { !given.contains($0) }.map {
            JobAction.send(question, to: $0)
        }
        if !questions.isEmpty { drain?.asked[id] = now }
        return questions
    }
}
