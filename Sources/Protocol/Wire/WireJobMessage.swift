import Cluster

#if canImport(FoundationEssentials)
    internal import FoundationEssentials
#else
    internal import Foundation
#endif

// Encodes job messages as Protocol Buffers. WireJobMessage+Reading.swift decodes them.

extension ProtoJobMessage {
    init(_ message: JobMessage) {
        self.init()
        job = Data(message.job)
        run = message.run.number
        term = ProtoTerm(message.term)
        body = OneOf_Body(message.body)
    }
}

extension ProtoJobMessage.OneOf_Body {
    init(_ body: JobMessage.Body) {
        switch body {
        // These messages replicate the job's header and results.
        case .order(.keep(let header)): self = .keep(ProtoJobHeader(header))
        case .report(.kept(let term, let revision, let plan, let done, let checksum)):
            self = .kept(ProtoKept(term, revision, plan, done, checksum))
        case .report(.notKept(let reason)): self = .notKept(reason.truncatedForWire)
        case .order(.beat(let revision)): self = .beat(revision)
        case .peer(.header(let header)): self = .header(ProtoJobHeader(header))
        case .order(.handOver(let header)): self = .handOver(ProtoJobHeader(header))
        case .peer(.probe(let origin)): self = .probe(origin.short)
        case .peer(.coordinating(let origin)): self = .coordinating(origin.short)
        case .peer(.results(let plan, let results)): self = .results(ProtoPlanResults(plan, results))
        case .report(.knows(let plan, let tasks, let checksum)):
            self = .knows(ProtoKnows(plan, tasks, checksum))
        case .order(.wantResults(let plan, let tasks)): self = .wantResults(ProtoPlanTasks(plan, tasks))
        // These messages distribute tasks.
        case .report(.heartbeat(let plan, let beat)): self = .heartbeat(ProtoHeartbeat(plan, beat))
        case .order(.reply(let reply)): self = .reply(ProtoHeartbeatReply(reply))
        case .peer(.ask(let ask, let asVictim)): self = .ask(ProtoAskForWork(ask, asVictim: asVictim))
        case .order(.victim(let victim, let request)): self = .victim(ProtoReferral(victim, request))
        case .order(.grant(let grant)): self = .grant(ProtoGrant(grant))
        case .peer(.nothing(let request, let byVictim)): self = .nothing(ProtoNothing(request, byVictim))
        case .report(.finished(let plan, let result, let took, let start, let sequence)):
            self = .finished(ProtoFinished(plan, result, took, start, sequence))
        case .report(.failed(let plan, let task, let kind)): self = .failed(ProtoFailed(plan, task, kind))
        // These messages concern blobs, outputs and user requests.
        case .report(.holdings(let plan, let tasks, let start, let sequence)):
            self = .holdings(ProtoHoldings(plan, tasks, start, sequence))
        case .order(.holdingsSeen(let sequence)): self = .holdingsSeen(sequence)
        case .order(.fetch(let plan, let result, let source)):
            self = .fetch(ProtoFetchOrder(plan, result, source))
        case .order(.assemble(let order)): self = .assemble(ProtoPartitionOrder(order))
        case .report(.partition(let key, let failure)): self = .partition(ProtoPartitionReport(key, failure))
        case .order(.damaged(let plan, let task)): self = .damaged(ProtoPlanTask(plan, task))
        case .order(.keepOutputs(let outputs)): self = .keepOutputs(Data(outputs))
        case .report(.outputsKept(let outputs)): self = .outputsKept(Data(outputs))
        case .peer(.request(let kind, let number)): self = .request(ProtoUserRequest(kind, number))
        case .peer(.answer(let answer, let number)): self = .answer(ProtoUserAnswer(answer, number))
        // These messages concern sheets and draining nodes.
        case .order(.takeSheet(let job, let sheet, let plan)):
            self = .takeSheet(ProtoTakeSheet(job, sheet, plan))
        case .peer(.leaving(let files, let missing, let drain)):
            self = .leaving(ProtoPromise(files, drain, missing))
        case .peer(.staying(let files, let drain)): self = .staying(ProtoPromise(files, drain, []))
        case .peer(.outputsNotKept(let files)): self = .outputsNotKept(Data(files))
        case .peer(.confirmReplica(let files, let round)):
            self = .confirmReplica(ProtoReplicaRound(files, round))
        case .peer(.replicaConfirmed(let files, let round)):
            self = .replicaConfirmed(ProtoReplicaRound(files, round))
        }
    }
}

extension ProtoReplicaRound {
    init(_ files: Digest, _ round: UInt64) {
        self.init()
        self.files = Data(files)
        self.round = round
    }
}

extension ProtoTakeSheet {
    init(_ job: JobID, _ sheet: PlannedSheet, _ plan: Digest) {
        self.init()
        self.job = Data(job)
        self.plan = Data(plan)
        number = UInt32(clamping: sheet.number)
        key = Data(sheet.key)
    }
}

extension ProtoPromise {
    init(_ files: Digest, _ drain: UInt64, _ missing: [Digest]) {
        self.init()
        self.files = Data(files)
        self.drain = drain
        self.missing = missing.map { Data($0) }
    }
}

extension ProtoKept {
    init(_ term: Term, _ revision: UInt32, _ plan: Digest?, _ done: TaskSet, _ checksum: UInt64) {
        self.init()
        self.term = ProtoTerm(term)
        self.revision = revision
        if let plan { self.plan = Data(plan) }
        self.done = Data(done)
        self.checksum = checksum
    }
}

extension ProtoPlanResults {
    init(_ plan: Digest, _ results: [TaskResult]) {
        self.init()
        self.plan = Data(plan)
        self.results = ProtoResults(results)
    }
}

extension ProtoKnows {
    init(_ plan: Digest, _ tasks: TaskSet, _ checksum: UInt64) {
        self.init()
        self.plan = Data(plan)
        self.tasks = Data(tasks)
        self.checksum = checksum
    }
}

extension ProtoPlanTasks {
    init(_ plan: Digest, _ tasks: TaskSet) {
        self.init()
        self.plan = Data(plan)
        self.tasks = Data(tasks)
    }
}

extension ProtoPlanTask {
    init(_ plan: Digest, _ task: TaskID) {
        self.init()
        self.plan = Data(plan)
        self.task = task.wire
    }
}

extension ProtoReferral {
    init(_ victim: NodeID, _ request: UInt64) {
        self.init()
        self.victim = victim.short
        self.request = request
    }
}

extension ProtoNothing {
    init(_ request: UInt64, _ byVictim: Bool) {
        self.init()
        self.request = request
        self.byVictim = byVictim
    }
}

extension ProtoFinished {
    init(_ plan: Digest, _ result: TaskResult, _ took: Span?, _ start: UInt64, _ sequence: UInt64) {
        self.init()
        self.plan = Data(plan)
        task = result.task.wire
        digest = Data(result.digest)
        if let took { tookMicroseconds = took.microseconds }
        self.start = start
        holdSequence = sequence
    }
}

extension ProtoFetchOrder {
    init(_ plan: Digest, _ result: TaskResult, _ source: NodeID) {
        self.init()
        self.plan = Data(plan)
        task = result.task.wire
        digest = Data(result.digest)
        self.source = source.short
    }
}

extension ProtoFailed {
    init(_ plan: Digest, _ task: TaskID, _ failure: FailureKind) {
        self.init()
        self.plan = Data(plan)
        self.task = task.wire
        switch failure {
        case .input: kind = .input
        case .error: kind = .error
        }
        reason = failure.reason.text.truncatedForWire
        if let known = ProtoCause(failure.reason) { cause = known }
    }
}

extension ProtoHoldings {
    init(_ plan: Digest, _ tasks: TaskSet, _ start: UInt64, _ sequence: UInt64) {
        self.init()
        self.plan = Data(plan)
        self.tasks = Data(tasks)
        self.start = start
        self.sequence = sequence
    }
}

extension ProtoUserRequest {
    init(_ request: UserRequest, _ number: UInt64) {
        self.init()
        kind =
            switch request {
            case .cancel: .cancel
            case .resume: .resume
            }
        self.number = number
    }
}

extension ProtoUserAnswer {
    init(_ answer: UserAnswer, _ number: UInt64) {
        self.init()
        self.number = number
        says =
            switch answer {
            case .accepted: .accepted(true)
            case .superseded(let run): .supersededBy(run.number)
            case .refused(let reason): .refused(reason.truncatedForWire)
            }
    }
}
