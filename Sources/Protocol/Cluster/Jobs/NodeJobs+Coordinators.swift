/// Passes events to the coordinators that this node runs, and carries out their actions.
extension NodeJobs {
    /// The facts about a coordinator whose change this node must act on.
    private typealias CoordinatorState = (waits: Bool, madeOutputs: Publication.MadeOutputs?)

    /// Applies an event to the coordinator of `id`, and handles its actions.
    mutating func coordinate(
        _ id: JobID, _ now: Instant, _ event: (inout Coordinator, PeerView) -> [JobAction]
    ) -> [JobAction] {
        let before = coordinatorState(id)
        let actions = coordinators[id]?.handle(event, view) ?? []
        return handle(actions, ofCoordinator: id, before: before, now)
    }

    @inline(never)
    private func coordinatorState(_ id: JobID) -> CoordinatorState {
        (coordinators[id]?.waitsForTurn ?? false, coordinators[id]?.madeOutputs)
    }

    /// This is separate from `coordinate`, because the compiler copies that function for each of its callers.
    @inline(never)
    private mutating func handle(
        _ actions: [JobAction], ofCoordinator id: JobID, before: CoordinatorState, _ now: Instant
    ) -> [JobAction] {
        if coordinators[id]?.madeOutputs != before.madeOutputs { reconcile(id, now) }
        var result: [JobAction] = []
        for action in actions {
            switch action {
            case .changed(let header): result += applyTableActions(jobTable.update(header, now: now), now)
            case .pin(let id, let plan, let isPinned): result += pin(id, plan, isPinned)
            case .plan: result += remakeRequest(ofSheet: id) + [action]
            case .send, .exchange, .rumour, .persist, .persistResults, .fetchPlan, .start, .stop,
                .pull, .discard, .assemble, .assemblePartition, .replicateOutputs, .checkOutputs,
                .removeOutputs, .keepContents,
                .prepareSheet, .prepareStage, .drained, .acknowledged, .refused, .answered, .progress, .erase,
                .conflict,
                .drop:
                result += deliverLocally([action], now)
            }
        }
        if !before.waits, coordinators[id]?.waitsForTurn == true { result += admitWaitingJobs(now) }
        return result
    }
}
