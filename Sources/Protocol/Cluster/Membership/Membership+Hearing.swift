// How a rumour changes the table. The order of (version, standing) decides everything: a rumour that is not
// above what we hold changes nothing, so rumours may come twice, late, or in any order.

extension Membership {
    /// The changes to one row that a rumour brings.
    mutating func hear(_ rumour: Rumour, from sender: NodeID) {
        guard rumour.version.isPlausible else {
            outbox.append(.dropped(sender, .implausible))
            return
        }
        if rumour.subject == me, !configuration.fault.is.selfInTable {
            if case .alive(let record) = rumour {
                heardOwnKey(record, from: sender)
            } else {
                heardOfOurselves(rumour, from: sender)
            }
            return
        }
        switch rumour {
        case .alive(let record): hearAlive(record, from: sender)
        case .suspect(let id, let version, let by, let age, let refused):
            hearSuspicion(id, version, by: by, age: age, refused: refused)
        case .dead(let id, let version, let hasShutDown):
            // An older version says its farewell without the flag.
            hearEnd(id, version, .dead, hasShutDown: hasShutDown || sender == id)
        case .left(let id, let version): hearEnd(id, version, .left)
        }
    }

    /// A signed record: it counts if it beats what we hold, whatever we believed of the member until now.
    mutating func hearAlive(_ record: AliveRecord, from sender: NodeID) {
        guard admits(record, from: sender) else { return }
        guard let slot = table.slot(of: record.id) else {
            if let grave = tombstone(of: record.id), grave.version >= record.version { return }
            tombstones.removeAll { $0.subject == record.id }
            insert(record, .alive, record.version)
            return
        }
        let row = table.rows[slot]
        let lower = configuration.fault.is.lowerVersionAccepted && record.version < row.version
        if record.version > row.version || lower {
            let moved = row.record.address != record.address
            change(slot, to: .alive, record.version, record)
            if moved || row.record.isGuest != record.isGuest { remember(record) }
        } else if record.beats(row.record.version, row.start) {
            change(slot, to: row.standing, row.version, record)
        } else if record.version == row.version {
            heardAgain(slot)
        }
    }

    mutating func hearSuspicion(_ id: NodeID, _ version: Version, by: Suspecters, age: Span, refused: Bool) {
        guard let slot = table.slot(of: id) else { return }
        let row = table.rows[slot]
        guard (version, Standing.suspect) >= (row.version, row.standing) else { return }
        let isFirst = row.standing != .suspect || version > row.version
        guard suspicions.suspect(id, version, by: by, age: age, refused: refused, at: now) else { return }
        if isFirst {
            change(slot, to: .suspect, version, row.record)
            let others = Double(max(1, table.present))
            if generator.chance(configuration.curiousHearers / others) { probe(slot) }
        } else {
            tell(slot)
        }
        recount()
    }

    /// Death and leave spread without further doubt: the one that said it gave the subject its time.
    mutating func hearEnd(
        _ id: NodeID, _ version: Version, _ standing: Standing, hasShutDown: Bool = false
    ) {
        guard let slot = table.slot(of: id) else { return }
        let row = table.rows[slot]
        guard (version, standing) > (row.version, row.standing) else {
            if (version, standing) == (row.version, row.standing), hasShutDown { noteShutdown(slot) }
            return
        }
        change(slot, to: standing, version, row.record, hasShutDown: hasShutDown)
    }

    /// The farewell of a member that we hold dead came late, or by a detour: it is news about how it ended.
    private mutating func noteShutdown(_ slot: Int) {
        guard table.rows[slot].standing == .dead, !table.rows[slot].hasShutDown else { return }
        table.note(slot) { $0.hasShutDown = true }
        tell(slot)
    }

    /// A row of another table. Second-hand deaths of members that we see alive are not believed but looked
    /// into: after a partition both sides hold the other dead, and believing it would spread the damage (S3,
    /// L6). Returns false if nothing more may be looked into in this merge.
    mutating func merge(_ entry: TableEntry, from sender: NodeID, mayDoubt: Bool) -> Bool {
        guard entry.version.isPlausible, entry.version >= entry.record.version else {
            outbox.append(.dropped(sender, .implausible))
            return false
        }
        if entry.record.id == me {
            heardOwnKey(entry.record, from: sender)
            if entry.standing != .alive, entry.record.start == start {
                heardOfOurselves(.dead(me, entry.version), from: sender)
            }
            return false
        }
        guard let slot = table.slot(of: entry.record.id) else {
            insertFromTable(entry, from: sender)
            return false
        }
        let row = table.rows[slot]
        if entry.standing.isPresent {
            hearAlive(entry.record, from: sender)
            if configuration.fault.is.deadRevivedBySync, row.standing == .dead, entry.version >= row.version {
                change(slot, to: .alive, entry.version, entry.record)
            }
            return false
        }
        if !row.standing.isPresent {
            guard admits(entry.record, from: sender) else { return false }
            if (entry.version, entry.standing) > (row.version, row.standing) {
                let newer = entry.record.beats(row.record.version, row.start)
                change(
                    slot, to: entry.standing, entry.version, newer ? entry.record : row.record,
                    hasShutDown: entry.hasShutDown)
            } else if (entry.version, entry.standing) == (row.version, row.standing), entry.hasShutDown {
                noteShutdown(slot)
            }
            return false
        }
        hearAlive(entry.record, from: sender)
        guard entry.version >= table.rows[slot].version else { return false }
        if entry.standing == .left {
            hearEnd(entry.record.id, entry.version, .left)
        } else if mayDoubt {
            lookInto(slot, entry.version)
            return true
        }
        return false
    }

    private mutating func insertFromTable(_ entry: TableEntry, from sender: NodeID) {
        guard admits(entry.record, from: sender) else { return }
        // Or guests that come and go would hand their dead on for ever.
        guard entry.standing.isPresent || !entry.record.isGuest else { return }
        if let grave = tombstone(of: entry.record.id), grave.version >= entry.version { return }
        insert(
            entry.record, entry.standing.isPresent ? .alive : entry.standing, entry.version,
            hasShutDown: entry.hasShutDown)
    }

    /// Tells a member that others think it dead, and probes it.
    private mutating func lookInto(_ slot: Int, _ version: Version) {
        send(.gossip, [.dead(table.rows[slot].id, version)], to: slot)
        probe(slot)
    }

    /// Why a record cannot be taken into the table; nil if it can.
    private func refusal(of record: AliveRecord) -> DropReason? {
        if !record.isPlausible { return .implausible }
        if record.address.isLoopback, !address.isLoopback { return .loopbackAddress }
        if keys.table.isDenied(record.id), !configuration.fault.is.deniedLetIn { return .deniedNode }
        if table.count >= configuration.maxMembers, table.slot(of: record.id) == nil { return .tableFull }
        return nil
    }

    private mutating func admits(_ record: AliveRecord, from sender: NodeID) -> Bool {
        guard let reason = refusal(of: record) else { return true }
        outbox.append(.dropped(sender, reason))
        return false
    }

    // MARK: Rows

    mutating func insert(
        _ record: AliveRecord, _ standing: Standing, _ version: Version, hasShutDown: Bool = false
    ) {
        var member = Member(record: record, standing: standing, version: version, now: now)
        member.hasShutDown = hasShutDown && standing == .dead
        let slot = table.insert(member)
        if standing.isPresent {
            tour.append(Int32(slot))
            if tourAt < tour.count - 1 {
                tour.swapAt(tour.count - 1, tourAt + generator.below(tour.count - tourAt))
            }
        }
        settle(slot, was: nil)
        remember(record)
    }

    /// A member is dialled after a restart, unless it is a guest.
    private mutating func remember(_ record: AliveRecord) {
        guard record.isGuest else { return persist(.peer(record)) }
        remembered.removeAll { $0.id == record.id }
        persist(.gone(record.id))
    }

    /// The one place where a row's belief changes.
    ///
    /// - Parameter hasShutDown: nil keeps what is known of the same end.
    mutating func change(
        _ slot: Int, to standing: Standing, _ version: Version, _ record: AliveRecord,
        hasShutDown: Bool? = nil
    ) {
        let was = table.rows[slot].standing
        let now = now
        let doubted = suspicions[record.id]?.since
        table.update(slot) {
            let isSameEnd = $0.standing == standing && $0.version == version
            $0.hasShutDown = standing == .dead && (hasShutDown ?? (isSameEnd && $0.hasShutDown))
            if $0.standing == .alive { $0.silentSince = doubted ?? now }
            if standing == .alive { $0.dialFailure = nil }
            if $0.standing != standing { $0.since = now }
            $0.standing = standing
            $0.version = version
            $0.record = record
            $0.start = record.start
        }
        settle(slot, was: was)
    }

    /// What follows from a change: the rumour, the suspicion's clock, who is dialled, and the published view.
    private mutating func settle(_ slot: Int, was: Standing?) {
        let row = table.rows[slot]
        if row.standing != .suspect { suspicions.clear(row.id) }
        if row.standing == .alive { lookAtTwin(slot) }
        if row.standing == .dead, was != .dead {
            reconnector.want(.member(row.id, row.record.address), urgently: false, at: now, &generator)
        } else if row.standing != .dead, was == .dead {
            reconnector.release(row.id)
        }
        if was == .dead || was == .left, row.standing.isPresent { tour.append(Int32(slot)) }
        if row.standing == .left {
            if row.link.isUp { close(slot) }
            remembered.removeAll { $0.id == row.id }
            persist(.gone(row.id))
        }
        recount()
        if !isTakingOver || row.standing != .alive { tell(slot) }
        changes += 1
        outbox.append(
            .publish(MemberChange(id: row.id, version: row.version, start: row.start, standing: row.standing))
        )
    }

    mutating func recount() { suspicions.liveMembers(table.count(.alive) + 1) }

    mutating func expireSuspicions() {
        for (id, version) in suspicions.expired(now) {
            guard let slot = table.slot(of: id) else { continue }
            let row = table.rows[slot]
            if row.standing == .suspect, row.version == version {
                change(slot, to: .dead, version, row.record)
            }
        }
    }

    func tombstone(of id: NodeID) -> Rumour? { tombstones.first { $0.subject == id } }

    mutating func persist(_ fact: DurableFact) { outbox.append(.persist(fact, ticket: 0)) }

    /// Forgets who has been gone long enough, each minute (Members.md, Leaving).
    mutating func sweep() {
        nextSweep = now + .seconds(60)
        guard table.count(.dead) + table.count(.left) > 0 else { return }
        let now = now
        let (afterDead, afterLeft) = (configuration.forgetDead, configuration.forgetLeft)
        let (replaced, afterReplaced) = (replaced, configuration.forgetReplaced)
        let afterGuest = configuration.forgetGuest
        let isOver = { (member: Member) -> Bool in
            switch member.standing {
            case .dead where member.record.isGuest, .left where member.record.isGuest:
                now - member.since >= afterGuest
            case .dead: now - member.since >= (replaced.contains(member.id) ? afterReplaced : afterDead)
            case .left: now - member.since >= afterLeft
            case .alive, .suspect: false
            }
        }
        let gone = table.ring.map { table.rows[Int($0)] }.filter(isOver)
        guard !gone.isEmpty else { return }
        for member in gone {
            reconnector.release(member.id)
            persist(.gone(member.id))
            tombstones.append(
                member.standing == .left
                    ? .left(member.id, member.version)
                    : .dead(member.id, member.version, hasShutDown: member.hasShutDown))
        }
        tombstones.removeFirst(max(0, tombstones.count - configuration.maxTombstones))
        table.removeAll(where: isOver)
        tour = []
        tourAt = 0
    }
}
