import Cluster

// Decodes and validates job messages from Protocol Buffers. WireJobMessage.swift encodes them.

extension JobMessage {
    init(_ proto: ProtoJobMessage) throws(WireError) {
        self.init(
            job: try Field.job(proto.job, "job.job"), run: RunID(proto.run),
            term: try Term(proto.hasTerm, proto.term, "job.term"),
            body: try Body(Field.requiredCase(proto.body, "message about a job")))
    }
}

extension JobMessage.Body {
    init(_ body: ProtoJobMessage.OneOf_Body) throws(WireError) {
        switch body {
        // These messages replicate the job's header and results.
        case .keep(let header): self = .order(.keep(try JobHeader(header)))
        case .kept(let kept): self = try Self.kept(kept)
        case .notKept(let reason):
            self = .report(.notKept(reason: try Field.text(reason, most: WireLimit.textBytes, "notKept")))
        case .beat(let revision): self = .order(.beat(revision: revision))
        case .header(let header): self = .peer(.header(try JobHeader(header)))
        case .handOver(let header): self = .order(.handOver(try JobHeader(header)))
        case .probe(let origin): self = .peer(.probe(origin: NodeID(short: origin)))
        case .coordinating(let origin): self = .peer(.coordinating(origin: NodeID(short: origin)))
        case .results(let results):
            let (plan, list) = try results.decoded("results")
            self = .peer(.results(plan: plan, list))
        case .knows(let knows):
            self = .report(
                .knows(
                    plan: try Field.digest(knows.plan, "knows.plan"),
                    try Field.tasks(knows.tasks, "knows.tasks"), checksum: knows.checksum))
        case .wantResults(let want):
            self = .order(
                .wantResults(
                    plan: try Field.digest(want.plan, "wantResults.plan"),
                    try Field.tasks(want.tasks, "wantResults.tasks")))
        // These messages distribute tasks.
        case .heartbeat(let beat): self = try Self.heartbeat(beat)
        case .reply(let reply): self = .order(.reply(try HeartbeatReply(reply)))
        case .ask(let ask): self = .peer(.ask(try AskForWork(ask), asVictim: ask.asVictim))
        case .victim(let referral):
            self = .order(
                .victim(
                    try Field.node(referral.hasVictim, referral.victim, "victim.victim"),
                    request: referral.request))
        case .grant(let grant): self = .order(.grant(try Grant(grant)))
        case .nothing(let nothing):
            self = .peer(.nothing(request: nothing.request, byVictim: nothing.byVictim))
        case .finished(let finished): self = try Self.finished(finished)
        case .failed(let failed): self = try Self.failed(failed)
        // These messages concern blobs, outputs and user requests.
        case .holdings(let holdings): self = try Self.holdings(holdings)
        case .holdingsSeen(let sequence): self = .order(.holdingsSeen(sequence: sequence))
        case .fetch(let order): self = try Self.fetch(order)
        case .assemble(let order): self = .order(.assemble(try order.decoded()))
        case .partition(let report): self = .report(try report.decoded())
        case .damaged(let damaged):
            let plan = try Field.digest(damaged.plan, "damaged.plan")
            self = .order(.damaged(plan: plan, try Field.task(damaged.task, "damaged.task")))
        case .keepOutputs(let outputs): self = .order(.keepOutputs(try Field.digest(outputs, "keepOutputs")))
        case .outputsKept(let outputs): self = .report(.outputsKept(try Field.digest(outputs, "outputsKept")))
        case .request(let request): self = .peer(.request(try request.kind.decoded(), number: request.number))
        case .answer(let answer):
            self = .peer(
                .answer(
                    try UserAnswer(Field.requiredCase(answer.says, "answer to a user")), number: answer.number
                ))
        case .takeSheet(let order): self = try Self.takeSheet(order)
        case .leaving(let promise): self = try Self.leaving(promise)
        case .staying(let promise):
            self = .peer(.staying(try Field.digest(promise.files, "staying.files"), drain: promise.drain))
        case .outputsNotKept(let files):
            self = .peer(.outputsNotKept(try Field.digest(files, "outputsNotKept")))
        case .confirmReplica(let ask):
            self = .peer(.confirmReplica(try Field.digest(ask.files, "confirm.files"), round: ask.round))
        case .replicaConfirmed(let answer):
            self = .peer(
                .replicaConfirmed(try Field.digest(answer.files, "confirmed.files"), round: answer.round))
        }
    }

    private static func takeSheet(_ proto: ProtoTakeSheet) throws(WireError) -> Self {
        guard (1...ChildOrigin.maxCount).contains(Int(proto.number)) else {
            throw .refused("takeSheet.number", "there is no sheet \(proto.number)")
        }
        let sheet = PlannedSheet(number: Int(proto.number), key: try Field.digest(proto.key, "takeSheet.key"))
        guard ChildKey(encoded: sheet.key).kind == .sheet else {
            throw .refused("takeSheet.key", "it is not the key of a sheet")
        }
        return .order(
            .takeSheet(
                try Field.job(proto.job, "takeSheet.job"), sheet,
                plan: try Field.digest(proto.plan, "takeSheet.plan")))
    }

    private static func leaving(_ proto: ProtoPromise) throws(WireError) -> Self {
        try Field.checkCount(proto.missing.count, most: 2, "leaving.missing")
        var missing: [Digest] = []
        for content in proto.missing { missing.append(try Field.digest(content, "leaving.missing")) }
        return .peer(
            .leaving(try Field.digest(proto.files, "leaving.files"), missing: missing, drain: proto.drain))
    }

    private static func kept(_ proto: ProtoKept) throws(WireError) -> Self {
        .report(
            .kept(
                try Term(proto.hasTerm, proto.term, "kept.term"), revision: proto.revision,
                plan: try Field.digest(proto.hasPlan, proto.plan, "kept.plan"),
                done: try Field.tasks(proto.done, "kept.done"), checksum: proto.checksum))
    }

    private static func heartbeat(_ proto: ProtoHeartbeat) throws(WireError) -> Self {
        .report(.heartbeat(plan: try Field.digest(proto.plan, "heartbeat.plan"), try Heartbeat(proto)))
    }

    private static func finished(_ proto: ProtoFinished) throws(WireError) -> Self {
        let result = TaskResult(
            task: try Field.task(proto.task, "finished.task"),
            digest: try Field.digest(proto.digest, "finished.digest"))
        return .report(
            .finished(
                plan: try Field.digest(proto.plan, "finished.plan"), result,
                took: proto.hasTookMicroseconds
                    ? try Field.span(proto.tookMicroseconds, "finished.took") : nil,
                start: try Field.required(proto.hasStart, proto.start, "finished.start"),
                holdSequence: proto.holdSequence))
    }

    private static func fetch(_ proto: ProtoFetchOrder) throws(WireError) -> Self {
        let result = TaskResult(
            task: try Field.task(proto.task, "fetch.task"),
            digest: try Field.digest(proto.digest, "fetch.digest"))
        return .order(
            .fetch(
                plan: try Field.digest(proto.plan, "fetch.plan"), result,
                from: try Field.node(proto.hasSource, proto.source, "fetch.source")))
    }

    private static func failed(_ proto: ProtoFailed) throws(WireError) -> Self {
        let text = try Field.text(proto.reason, most: WireLimit.textBytes, "failed.reason")
        let reason = try JobReason(text, proto.cause, "failed.cause")
        let kind: FailureKind =
            switch proto.kind {
            case .unspecified: throw .missing("failed.kind")
            case .input: .input(reason: reason)
            case .error: .error(reason: reason)
            case .UNRECOGNIZED(let number): throw .unknown("kind \(number) of a failure")
            }
        return .report(
            .failed(
                plan: try Field.digest(proto.plan, "failed.plan"), try Field.task(proto.task, "failed.task"),
                kind
            ))
    }

    private static func holdings(_ proto: ProtoHoldings) throws(WireError) -> Self {
        .report(
            .holdings(
                plan: try Field.digest(proto.plan, "holdings.plan"),
                try Field.tasks(proto.tasks, "holdings.tasks"),
                start: try Field.required(proto.hasStart, proto.start, "holdings.start"),
                sequence: proto.sequence))
    }
}

extension ProtoPlanResults {
    func decoded(_ name: String) throws(WireError) -> (Digest, [TaskResult]) {
        let digest = try Field.digest(plan, name + ".plan")
        return (digest, try Field.results(results, most: JobMessage.resultLimit, name + ".results"))
    }
}

extension ProtoUserRequestKind {
    func decoded() throws(WireError) -> UserRequest {
        switch self {
        case .unspecified: throw .missing("request.kind")
        case .cancel: .cancel
        case .resume: .resume
        case .UNRECOGNIZED(let number): throw .unknown("kind \(number) of a user's request")
        }
    }
}

extension UserAnswer {
    init(_ says: ProtoUserAnswer.OneOf_Says) throws(WireError) {
        switch says {
        case .accepted: self = .accepted
        case .supersededBy(let run): self = .superseded(by: RunID(run))
        case .refused(let reason):
            self = .refused(reason: try Field.text(reason, most: WireLimit.textBytes, "answer.refused"))
        }
    }
}
