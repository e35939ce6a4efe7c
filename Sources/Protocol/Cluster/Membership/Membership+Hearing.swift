// This extension applies rumours (gossiped membership changes) to the member table. Only a higher pair of
// version and status changes a row, so rumours may be duplicated, late or reordered.

extension Membership {
    /// Applies one rumour.
    mutating func hear(_ rumour: Rumour, from sender: NodeID) {
        guard rumour.version.isPlausible else {
            outbox.append(.dropped(sender, .implausible))
            return
        }
        if rumour.subject == me, !configuration.fault.isInjected.selfInTable {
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
            hearEnd(id, version, .dead, hasShutDown: hasShutDown)
        case .left(let id, let version): hearEnd(id, version, .left)
        }
    }

    /// Applies a signed alive record if it is newer than ours, whatever the member's status.
    mutating func hearAlive(_ record: AliveRecord, from sender: NodeID) {
        guard admits(record, from: sender) else { return }
        guard !isOutdated(record) else { return refuse(record) }
        guard let slot = table.slot(of: record.id) else {
            if let lastRumour = tombstone(of: record.id), lastRumour.version >= record.version { return }
            tombstones.removeAll { $0.subject == record.id }
            insert(record, .alive, record.version)
            return
        }
        let row = table.rows[slot]
        let lower = configuration.fault.isInjected.lowerVersionAccepted && record.version < row.version
        if record.version > row.version || lower {
            let moved = row.record.address != record.address
            if row.status == .suspect, row.start == record.start {
                falseSuspicions.refuted(by: record.id, at: now)
                if falseSuspicions.level > 0 { suspicions.extend(by: FalseSuspicions.grace) }
            }
            change(slot, to: .alive, record.version, record)
            if moved || row.record.isGuest != record.isGuest { remember(record) }
        } else if record.beats(row.record.version, row.start) {
            change(slot, to: row.status, row.version, record)
        } else if record.version == row.version {
            heardAgain(slot)
        }
    }

    mutating func hearSuspicion(_ id: NodeID, _ version: Version, by: Suspecters, age: Span, refused: Bool) {
        // A suspicion would make a member that was downgraded present again.
        guard let slot = table.slot(of: id), outdated[id] == nil else { return }
        let row = table.rows[slot]
        guard (version, MemberStatus.suspect) >= (row.version, row.status) else { return }
        let isFirst = row.status != .suspect || version > row.version
        guard suspicions.suspect(id, version, by: by, age: age, refused: refused, at: now) else { return }
        if isFirst {
            change(slot, to: .suspect, version, row.record)
            let others = Double(max(1, table.present) * (falseSuspicions.level + 1))
            if generator.chance(configuration.probersPerSuspicion / others) { probe(slot) }
        } else {
            queueRumour(slot)
        }
        recount()
    }

    /// Accepts a death or departure at once, since the sender has already waited for a refutation.
    mutating func hearEnd(
        _ id: NodeID, _ version: Version, _ status: MemberStatus, hasShutDown: Bool = false
    ) {
        guard let slot = table.slot(of: id) else { return }
        let row = table.rows[slot]
        guard (version, status) > (row.version, row.status) else {
            if (version, status) == (row.version, row.status), hasShutDown { noteShutdown(slot) }
            return
        }
        change(slot, to: status, version, row.record, hasShutDown: hasShutDown)
    }

    /// Records that a dead member had announced its shutdown, when that news arrives late or indirectly.
    private mutating func noteShutdown(_ slot: Int) {
        guard table.rows[slot].status == .dead, !table.rows[slot].hasShutDown else { return }
        table.updateLocalFields(slot) { $0.hasShutDown = true }
        queueRumour(slot)
    }

    /// Merges a row of another table. A reported death of a member that we see alive is verified by a probe,
    /// because after a partition each side considers the other dead (S3, L6). Returns whether it probed.
    mutating func merge(_ entry: TableEntry, from sender: NodeID, mayDoubt: Bool) -> Bool {
        guard entry.version.isPlausible, entry.version >= entry.record.version else {
            outbox.append(.dropped(sender, .implausible))
            return false
        }
        if entry.record.id == me {
            heardOwnKey(entry.record, from: sender)
            if entry.status != .alive, entry.record.start == start {
                heardOfOurselves(.dead(me, entry.version), from: sender)
            }
            return false
        }
        if isOutdated(entry.record) {
            if entry.status.isPresent { hearAlive(entry.record, from: sender) }
            return false
        }
        guard let slot = table.slot(of: entry.record.id) else {
            insertFromTable(entry, from: sender)
            return false
        }
        let row = table.rows[slot]
        if entry.status.isPresent {
            hearAlive(entry.record, from: sender)
            if configuration.fault.isInjected.deadRevivedBySync, row.status == .dead,
                entry.version >= row.version
            {
                change(slot, to: .alive, entry.version, entry.record)
            }
            return false
        }
        if !row.status.isPresent {
            guard admits(entry.record, from: sender) else { return false }
            if (entry.version, entry.status) > (row.version, row.status) {
                let newer = entry.record.beats(row.record.version, row.start)
                change(
                    slot, to: entry.status, entry.version, newer ? entry.record : row.record,
                    hasShutDown: entry.hasShutDown)
            } else if (entry.version, entry.status) == (row.version, row.status), entry.hasShutDown {
                noteShutdown(slot)
            }
            return false
        }
        hearAlive(entry.record, from: sender)
        guard entry.version >= table.rows[slot].version else { return false }
        if entry.status == .left {
            hearEnd(entry.record.id, entry.version, .left)
        } else if mayDoubt {
            verifyReportedDeath(slot, entry.version)
            return true
        }
        return false
    }

    private mutating func insertFromTable(_ entry: TableEntry, from sender: NodeID) {
        guard admits(entry.record, from: sender) else { return }
        // Otherwise short-lived guests would pass dead guests on to each other for ever.
        guard entry.status.isPresent || !entry.record.isGuest else { return }
        if let lastRumour = tombstone(of: entry.record.id), lastRumour.version >= entry.version { return }
        insert(
            entry.record, entry.status.isPresent ? .alive : entry.status, entry.version,
            hasShutDown: entry.hasShutDown)
    }

    /// Tells a member that others think it dead, and probes it.
    private mutating func verifyReportedDeath(_ slot: Int, _ version: Version) {
        send(.gossip, [.dead(table.rows[slot].id, version)], to: slot)
        probe(slot)
    }

    /// Why a record cannot be taken into the table; nil if it can.
    private func refusal(of record: AliveRecord) -> DropReason? {
        if !record.isPlausible { return .implausible }
        if record.address.isLoopback, !address.isLoopback { return .loopbackAddress }
        if keys.table.isDenied(record.id), !configuration.fault.isInjected.deniedLetIn { return .deniedNode }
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
        _ record: AliveRecord, _ status: MemberStatus, _ version: Version, hasShutDown: Bool = false
    ) {
        var member = Member(record: record, status: status, version: version, now: now)
        member.hasShutDown = hasShutDown && status == .dead
        let slot = table.insert(member)
        if status.isPresent {
            probeOrder.append(Int32(slot))
            if probeOrderIndex < probeOrder.count - 1 {
                probeOrder.swapAt(
                    probeOrder.count - 1,
                    probeOrderIndex + generator.below(probeOrder.count - probeOrderIndex))
            }
        }
        propagateChange(slot, was: nil)
        reachabilityChanged(slot, from: nil)
        remember(record)
    }

    /// A member is dialled after a restart, unless it is a guest.
    private mutating func remember(_ record: AliveRecord) {
        guard record.isGuest else { return persist(.peer(record)) }
        remembered.removeAll { $0.id == record.id }
        persist(.gone(record.id))
    }

    /// Changes a member's status. All such changes go through here.
    ///
    /// - Parameter hasShutDown: nil keeps the known value if the status and version are unchanged.
    mutating func change(
        _ slot: Int, to status: MemberStatus, _ version: Version, _ record: AliveRecord,
        hasShutDown: Bool? = nil
    ) {
        let was = table.rows[slot].status
        let old = table.rows[slot].record
        let now = now
        let suspectedSince = suspicions[record.id]?.since
        table.update(slot) {
            let isSameEnd = $0.status == status && $0.version == version
            $0.hasShutDown = status == .dead && (hasShutDown ?? (isSameEnd && $0.hasShutDown))
            if $0.status == .alive { $0.silentSince = suspectedSince ?? now }
            if status == .alive { $0.dialFailure = nil }
            if $0.status != status { $0.since = now }
            $0.status = status
            $0.version = version
            $0.record = record
            $0.start = record.start
        }
        propagateChange(slot, was: was)
        reachabilityChanged(slot, from: old)
    }

    /// Propagates a status change to gossip, the suspicion timer, redialling and the published view.
    private mutating func propagateChange(_ slot: Int, was: MemberStatus?) {
        let row = table.rows[slot]
        if row.status != .suspect { suspicions.clear(row.id) }
        if row.status == .alive {
            outdated[row.id] = nil
            checkDuplicateAddress(slot)
        }
        if row.status == .dead, was != .dead {
            reconnector.want(.member(row.id, row.record.address), urgently: false, at: now, &generator)
        } else if row.status != .dead, was == .dead {
            reconnector.release(row.id)
        }
        if was == .dead || was == .left, row.status.isPresent { probeOrder.append(Int32(slot)) }
        if row.status == .left {
            if row.link.isUp { close(slot) }
            remembered.removeAll { $0.id == row.id }
            persist(.gone(row.id))
        }
        recount()
        if !isMergingLargeTable || row.status != .alive { queueRumour(slot) }
        changes += 1
        outbox.append(
            .publish(MemberChange(id: row.id, version: row.version, start: row.start, status: row.status))
        )
    }

    mutating func recount() { suspicions.liveMembers(table.count(.alive) + 1) }

    mutating func expireSuspicions() {
        for (id, version) in suspicions.expired(now) {
            guard let slot = table.slot(of: id) else { continue }
            let row = table.rows[slot]
            if row.status == .suspect, row.version == version {
                change(slot, to: .dead, version, row.record)
            }
        }
    }

    func tombstone(of id: NodeID) -> Rumour? { tombstones.first { $0.subject == id } }

    mutating func persist(_ fact: DurableFact) { outbox.append(.persist(fact, ticket: 0)) }

    /// Forgets members that have been gone long enough. It runs every minute (Members.md, Leaving).
    mutating func sweep() {
        nextSweep = now + .seconds(60)
        forgetSilentOutdatedNodes()
        guard table.count(.dead) + table.count(.left) > 0 else { return }
        let now = now
        let afterDead = configuration.forgetDead
        let afterLeft = configuration.forgetLeft
        let replaced = replaced
        let afterReplaced = configuration.forgetReplaced
        let afterGuest = configuration.forgetGuest
        let isOver = { (member: Member) -> Bool in
            switch member.status {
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
            dials.forget(member.id)
            persist(.gone(member.id))
            tombstones.append(
                member.status == .left
                    ? .left(member.id, member.version)
                    : .dead(member.id, member.version, hasShutDown: member.hasShutDown))
        }
        tombstones.removeFirst(max(0, tombstones.count - configuration.maxTombstones))
        table.removeAll(where: isOver)
        probeOrder = []
        probeOrderIndex = 0
    }
}
