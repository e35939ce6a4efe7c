// A deleted job stays in every job table as a tombstone: a header that outranks all of its runs. A node that
// was offline learns it like any other change, and cannot bring the job back (Jobs.md, Deleting).

extension RunID {
    /// The run number that marks a job as deleted. No resume reaches it, so it wins every merge.
    static let deleted = RunID(1 << 31)
}

extension JobHeader {
    /// The note of a tombstone, which must be equal on every node.
    static let deletionNote = JobReason("the job was deleted")

    /// Whether a user deleted the job or its retention period expired.
    public var isDeleted: Bool { state.run >= .deleted }

    /// The tombstone of this job, which is equal on every node.
    public var deleted: JobHeader {
        isDeleted ? normalized : with(RunState(run: .deleted, outcome: .cancelled, author: term))
    }

    /// The header, reduced to a plain tombstone if the job is deleted. A journal may hold a run in which an
    /// older release resumed the deleted job. That run is cancelled, or outranked if it has ended.
    var normalized: JobHeader {
        guard isDeleted else { return self }
        let hasEnded = state.outcome != .running && state.outcome != .cancelled
        return with(
            RunState(run: hasEnded ? state.run.next : state.run, outcome: .cancelled, author: state.author))
    }

    /// Makes a tombstone. Since it is kept for ever, all text from users is removed.
    private func with(_ state: RunState) -> JobHeader {
        var new = self
        new.state = state
        new.note = Self.deletionNote
        new.outputReplicas = []
        new.replicaRemovals = 0
        new.title = ""
        new.dates = nil
        new.termState.reason = .none
        new.owner = ""
        new.inputs = []
        return new
    }
}

extension NodeJobs {
    /// Handles a user's request to delete a job. The reply is `.answered` with the same `number`.
    ///
    /// - Parameter forced: also deletes a running job, which cancels it.
    public mutating func delete(_ id: JobID, forced: Bool, number: UInt64, now: Instant) -> [JobAction] {
        guard let header = jobTable[id] else {
            return [.answered(id, number: number, .refused(reason: "job \(id) is not known here"))]
        }
        if let refusal = refusal(toTouch: header, verb: "delete"), !header.isDeleted {
            return [.answered(id, number: number, refusal)]
        }
        if let reader = runningJobs.first(where: { $0.inputs.contains(id) }), !header.isDeleted {
            let reason = "job \(id) is an input of job \(reader.id); wait for that job to end, or cancel it"
            return [.answered(id, number: number, .refused(reason: reason))]
        }
        guard forced || !header.isLive else {
            let reason = "job \(id) is running; cancel it first"
            return [.answered(id, number: number, .refused(reason: reason))]
        }
        return applyTableActions(jobTable.delete(id, now: now), now) + [
            .answered(id, number: number, .accepted)
        ]
    }

    /// Discards all local state of a deleted job except its header.
    mutating func discardDeletedJob(_ header: JobHeader, _ now: Instant) -> [JobAction] {
        let id = header.id
        let awaited = coordinators[id].flatMap { $0.diskCount == 0 ? $0.header.request : nil }
        records[id] = nil
        takeoverMonitors[id] = nil
        coordinators[id] = nil
        jobsToRepublish.remove(id)
        reconcile(id, now)
        reconcileRelatives(of: header, now)
        contentReplicator.forget(id)
        return applyWorkerActions(worker.end(id), now) + [.erase(header)]
            + (awaited.map { [.refused(id, request: $0, .deleted(id))] } ?? [])
    }

    /// Handles a message about a deleted job. Its sender does not know of the deletion.
    mutating func refuse(
        _ message: JobMessage, _ header: JobHeader, from peer: NodeID, now: Instant
    ) -> [JobAction] {
        switch message.body {
        case .peer(.request(_, let number)):
            let refusal = UserAnswer.refused(reason: "job \(header.id) was deleted")
            return deliverLocally(
                [.send(self.message(header, .peer(.answer(refusal, number: number))), to: peer)], now)
        case .peer(.answer(let answer, let number)):
            guard requests.removeValue(forKey: number) != nil else { return [] }
            return [.answered(header.id, number: number, answer)]
        case .report, .order, .peer(.header), .peer(.probe), .peer(.coordinating), .peer(.results),
            .peer(.ask), .peer(.nothing), .peer(.leaving), .peer(.staying), .peer(.outputsNotKept),
            .peer(.confirmReplica), .peer(.replicaConfirmed):
            let isBehind = message.run < header.state.run || message.body.header?.isLive == true
            return isBehind && peer != me
                ? [.send(self.message(header, .peer(.header(header))), to: peer)] : []
        }
    }
}
