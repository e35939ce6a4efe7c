// What a node does for mosaics in sheets: it hands sheets out, takes some, and stops those that their whole
// wants no more (Jobs.md, Sheets).

extension NodeJobs {
    /// The shell has the request of a sheet that this node was told to take.
    public mutating func sheetPrepared(
        _ id: JobID, _ sheet: SheetOrigin, title: String, request: Digest, now: Instant
    ) -> [JobAction] {
        guard book[id] == nil, coordinators[id] == nil, !book.isFull, view.own.takesRoles,
            let whole = book[sheet.whole], whole.isLive, whole.state.run == sheet.run
        else { return [] }
        var header = JobHeader(
            id: id, title: title, request: request, term: Term(counter: 1, node: me, start: start))
        (header.sheet, header.owner) = (sheet, whole.owner)
        // One engine for all sheets, or there would be seams.
        header.reign.fingerprint = whole.reign.fingerprint
        return accept(header, now)
    }

    /// The coordinator of a whole wants a sheet made here.
    func take(_ sheet: SheetOrigin, as id: JobID, plan: Digest, from peer: NodeID) -> [JobAction] {
        guard book[id] == nil, coordinators[id] == nil, view.own.takesRoles else { return [] }
        return [.prepareSheet(id, sheet, plan: plan, from: peer)]
    }

    /// A sheet's header can outlive every disk with its request, which follows from the plan of its whole.
    func remakeRequest(ofSheet id: JobID) -> [JobAction] {
        guard let header = coordinators[id]?.header, header.term.counter > 1, let sheet = header.sheet,
            let whole = book[sheet.whole], whole.state.run == sheet.run, let plan = whole.reign.plan
        else { return [] }
        return [.prepareSheet(id, sheet, plan: plan, from: whole.term.node)]
    }

    /// Looks after the wholes and the sheets that this node coordinates.
    ///
    /// - Parameter changed: jobs whose headers changed since the last time.
    mutating func reviewChildren(changed: Set<JobID>, _ now: Instant) -> [JobAction] {
        guard book.hasSheets || coordinators.values.contains(where: { $0.nextReview != nil }) else {
            return []
        }
        let wholes = Set(changed.compactMap { book[$0].flatMap { $0.isRendering ? nil : $0.sheet?.whole } })
        var actions: [JobAction] = []
        for id in coordinators.keys.sorted() {
            if let look = coordinators[id]?.nextReview, look <= now || wholes.contains(id) {
                var replaced: [JobID] = []
                actions += coordinate(id, now) { [book] coordinator, view in
                    coordinator.work { $0.review(book, &$1, view, replaced: &replaced, now: now) }
                }
                for sheet in replaced { actions += map(book.delete(sheet, now: now), now) }
            } else if let header = coordinators[id].flatMap({ $0.isStored ? $0.header : nil }),
                isAbandoned(header)
            {
                actions += coordinate(id, now) { coordinator, _ in coordinator.cancel(header.state.run).1 }
            }
        }
        return actions
    }

    /// The run that wanted this sheet is over. A sheet that was resumed by itself goes on.
    private func isAbandoned(_ header: JobHeader) -> Bool {
        guard header.isLive, header.state.run == .first, let sheet = header.sheet, sheet.key != nil,
            let whole = book[sheet.whole]
        else { return false }
        return whole.state.run > sheet.run || whole.state.run == sheet.run && !whole.isLive
    }

    /// Whether a sheet or a partition of a job has no outputs that a node could serve.
    func lacksSheets(_ whole: JobHeader) -> Bool {
        if book.lacksPartitions(of: whole, view) { return true }
        let all = book.sheets(of: whole.id, includingDeleted: true).filter { $0.sheet?.isPartition == false }
        let served = Set(all.filter { $0.isServed(in: view) }.compactMap(\.sheet?.number))
        return served.count < whole.reign.sheets?.count ?? Set(all.compactMap(\.sheet?.number)).count
    }

    /// What a user is told who cancels or deletes a single sheet; nil for other jobs.
    func refusal(toTouch header: JobHeader, verb: String) -> UserAnswer? {
        guard let whole = header.sheet?.whole, book[whole] != nil else { return nil }
        return .refused(reason: "job \(header.id) makes one sheet of job \(whole); \(verb) that job instead")
    }
}
