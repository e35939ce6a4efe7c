// This extension maintains this node's signed alive record. It refutes suspicions by raising the incarnation
// number, as in SWIM, and reacts when another process signs with the same key.

extension Membership {
    /// Asks for our record at the current version to be signed.
    mutating func sign() {
        var engine = engine
        engine?.reachability = localNetworkNode.reachability?.shortened
        outbox.append(
            .sign(
                AliveClaim(
                    id: me, start: start, version: version, address: address, keys: keysOnDisk,
                    engine: engine, name: name)))
    }

    /// Signs a record with a higher incarnation. If that counter is exhausted, a new epoch begins.
    mutating func raiseIncarnation(above incarnation: UInt32) {
        guard record != nil, pendingEpoch == nil else { return }
        let next = max(version.incarnation, incarnation) + 1
        if next >= Version.highest {
            raiseEpoch(to: version.epoch + 1)
        } else {
            version = Version(epoch: version.epoch, incarnation: next)
            sign()
        }
    }

    /// Writes a new epoch (restart counter) to disk. It is used once the write has finished.
    mutating func raiseEpoch(to epoch: UInt32) {
        // Only rumours from a faulty member can use up the epochs, and they must not stop this node.
        let epoch = min(epoch, Version.highest)
        retryEpochAt = .never
        lastTicket += 1
        pendingEpoch = (epoch, lastTicket)
        if !configuration.fault.isInjected.epochReused {
            outbox.append(.persist(.epoch(epoch), ticket: lastTicket))
        }
        if configuration.fault.isInjected.epochReused { persisted(lastTicket) }
    }

    /// Handles a rumour that this node is suspect or dead, or has left.
    mutating func heardOfOurselves(_ claim: Rumour, from sender: NodeID) {
        guard let record, phase == .running else { return }
        let claimed = claim.version
        if claimed.epoch > version.epoch {
            noticeOtherStart(claimed, at: nil)
        } else if claimed < record.version {
            tellOwnRecord(to: sender)
        } else if !configuration.fault.isInjected.neverRefutes, claimed == version || claimed > record.version
        {
            health.refuted()
            if configuration.fault.isInjected.refutesWithoutRaise {
                ownRounds = gossipRounds
                scheduleGossip()
            } else {
                raiseIncarnation(above: claimed.incarnation)
            }
        }
    }

    /// Handles a record with our key from another process. An older one means that the sender lags; a newer
    /// one means a clone or a rollback.
    mutating func heardOwnKey(_ other: AliveRecord, from sender: NodeID) {
        guard let record, phase == .running, other.start != start else { return }
        if other.beats(record.version, start) {
            noticeOtherStart(other.version, at: other.address)
        } else {
            tellOwnRecord(to: sender)
        }
    }

    mutating func noticeOtherStart(_ version: Version?, at address: Address?) {
        run(cloneDetector.seen(version, at: address, nonce: generator.next(), now: now))
    }

    mutating func run(_ actions: [CloneDetector.Action]) {
        for action in actions {
            switch action {
            case .echo(let address, let nonce):
                outbox.append(.sendDatagram(datagram(.echo(nonce), to: me), to: address))
            case .adopt(let epoch):
                if epoch >= version.epoch, epoch < Version.highest { raiseEpoch(to: epoch + 1) }
            case .giveWay:
                end(.anotherMachineHasOurKey)
            }
        }
    }

    /// Sends our record at once to a peer that has an outdated one, but at most once per gossip interval. Two
    /// nodes that reject each other's records would otherwise exchange them for ever.
    mutating func tellOwnRecord(to sender: NodeID) {
        guard let record, let slot = table.slot(of: sender) else { return }
        let now = now
        guard now - table.rows[slot].answeredAt >= configuration.gossipInterval else { return }
        table.updateLocalFields(slot) { $0.answeredAt = now }
        send(.gossip, [.alive(record)], to: slot)
    }
}
