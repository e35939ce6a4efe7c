// A large mosaic is tiled into sheets, each of which is a child of the job for the whole mosaic. This
// extension assigns and accepts sheets, and cancels the ones that the parent no longer needs (ChildJobs.md,
// Sheets).

extension NodeJobs {
    /// Starts coordinating an assigned sheet or a stage, once the runtime has prepared its request.
    public mutating func childPrepared(
        _ id: JobID, _ sheet: ChildOrigin, title: String, request: Digest, now: Instant
    ) -> [JobAction] {
        guard jobTable[id] == nil, coordinators[id] == nil, !jobTable.isFull,
            view.localPeer.canCoordinateAndStore,
            let parent = jobTable[sheet.parent], parent.isLive, parent.state.run == sheet.run
        else { return [] }
        var header = JobHeader(
            id: id, title: title, request: request, term: Term(counter: 1, node: me, start: start))
        header.origin = sheet
        header.owner = parent.owner
        // All sheets must use the same rendering engine, or there would be seams.
        header.termState.fingerprint = parent.termState.fingerprint
        return accept(header, now)
    }

    /// Handles the parent coordinator's command to make a sheet here.
    func take(_ sheet: ChildOrigin, as id: JobID, plan: Digest, from peer: NodeID) -> [JobAction] {
        guard jobTable[id] == nil, coordinators[id] == nil, view.localPeer.canCoordinateAndStore else {
            return []
        }
        let source = view.isLarge ? jobTable[sheet.parent].flatMap { planSources(of: $0).first } : nil
        return [.prepareSheet(id, sheet, plan: plan, from: source ?? peer)]
    }

    /// Derives a sheet's request again from the parent's plan, since all nodes that stored it may be gone.
    func remakeRequest(ofSheet id: JobID) -> [JobAction] {
        guard let header = coordinators[id]?.header, header.term.counter > 1, let sheet = header.origin,
            sheet.kind == .sheet,
            let parent = jobTable[sheet.parent], parent.state.run == sheet.run,
            let plan = parent.termState.plan
        else { return [] }
        return [.prepareSheet(id, sheet, plan: plan, from: parent.term.node)]
    }

    /// Advances the parent jobs that this node coordinates, and cancels its abandoned sheets.
    ///
    /// - Parameter changed: jobs whose headers changed since the last time.
    mutating func reviewChildren(changed: Set<JobID>, _ now: Instant) -> [JobAction] {
        guard jobTable.hasChildren || coordinators.values.contains(where: { $0.nextReview != nil }) else {
            return []
        }
        let changedParents = Set(
            changed.compactMap { jobTable[$0].flatMap { $0.isRendering ? nil : $0.origin?.parent } })
        var actions = changed.sorted().flatMap { deleteStages(of: $0, now) }
        for id in coordinators.keys.sorted() {
            if let reviewTime = coordinators[id]?.nextReview, reviewTime <= now || changedParents.contains(id)
            {
                var replaced: [JobID] = []
                actions += coordinate(id, now) { [table = jobTable] coordinator, view in
                    coordinator.work { $0.review(table, &$1, view, replaced: &replaced, now: now) }
                }
                for child in replaced { actions += applyTableActions(jobTable.delete(child, now: now), now) }
            } else if let header = coordinators[id].flatMap({ $0.isStored ? $0.header : nil }),
                isAbandoned(header)
            {
                actions += coordinate(id, now) { coordinator, _ in coordinator.cancel(header.state.run).1 }
            }
        }
        return actions
    }

    /// The samples of a measurement would cost more than a slow link costs a smaller sheet.
    private static let minRatedSheetBytes = 32 << 20

    /// The nodes whose links this coordinator measures. In a large cluster, every node may be the home of a
    /// sheet, so those measure only their workers and their neighbours.
    var nodesToRate: [NodeID] {
        guard view.isLarge, coordinators.values.allSatisfy({ $0.header.origin != nil }) else {
            return view.peers.map(\.id)
        }
        let bytes = coordinators.values.compactMap(\.plan).map { $0.resultBytes($0.all) }
        guard bytes.contains(where: { $0 >= Self.minRatedSheetBytes }) else { return [] }
        let workers = coordinators.values.flatMap { $0.claims.map { Array($0.nodes.keys) } ?? [] }.sorted()
        return Array((view.neighbours + workers).prefix(PeerView.maxSmallCluster))
    }

    /// Returns whether the parent run that requested a sheet is over. A sheet that was resumed separately
    /// continues.
    private func isAbandoned(_ header: JobHeader) -> Bool {
        guard header.isLive, header.state.run == .first, let sheet = header.origin,
            let parent = jobTable[sheet.parent]
        else { return false }
        if fault.isInjected.stagesOutliveParents { return false }
        return parent.state.run > sheet.run || parent.state.run == sheet.run && !parent.isLive
    }

    /// Whether a sheet or a partition of a job has no outputs that a node could serve.
    func lacksChildren(_ parent: JobHeader) -> Bool {
        if jobTable.lacksPartitions(of: parent, view) { return true }
        let all = jobTable.children(.sheet, of: parent.id, includingDeleted: true)
        let served = Set(
            all.filter { $0.isServed(in: view) && !jobTable.isOfAnotherPlan($0, parent) }.compactMap(
                \.origin?.number))
        return served.count < parent.termState.sheets?.count ?? Set(all.compactMap(\.origin?.number)).count
    }

    /// Returns the refusal for a user who cancels or deletes a single child job, or nil for other jobs.
    func refusal(toTouch header: JobHeader, verb: String) -> UserAnswer? {
        guard let origin = header.origin, jobTable[origin.parent] != nil else { return nil }
        return .refused(
            reason: "job \(header.id) computes one part (a \(origin.kind)) of job \(origin.parent); "
                + "\(verb) that job instead")
    }
}
