public import Cluster
import SwiftProtobuf

#if canImport(FoundationEssentials)
    internal import FoundationEssentials
#else
    internal import Foundation
#endif

/// Encodes and decodes a job's header, its replicated metadata and state, for the journal on disk. Messages
/// between nodes embed the same encoding.
///
/// The wire format keeps older names: a reign is a `TermState`, keepers are the replicas of the job's record,
/// holders are the replicas of its outputs, a book is a job table, and the sheet of a header is its
/// `ChildOrigin`, of whichever kind.
public enum WireHeader {
    /// Encodes a header.
    public static func encode(_ header: JobHeader) -> [UInt8] { Field.write(ProtoJobHeader(header)) }

    /// Decodes a header and validates it as a peer would.
    public static func decode(_ bytes: [UInt8]) throws(WireError) -> JobHeader {
        try JobHeader(Field.read(ProtoJobHeader.self, bytes, "job header"))
    }
}

extension ProtoTerm {
    init(_ term: Term) {
        self.init()
        counter = term.counter
        node = term.node.short
        start = term.start
    }
}

extension Term {
    init(_ isGiven: Bool, _ proto: ProtoTerm, _ name: String) throws(WireError) {
        guard isGiven else { throw .missing(name) }
        self.init(
            counter: proto.counter, node: try Field.node(proto.hasNode, proto.node, name + ".node"),
            start: try Field.required(proto.hasStart, proto.start, name + ".start"))
        if !isPlausible { throw .refused(name, "\(self) is not valid") }
    }
}

extension ProtoJobHeader {
    init(_ header: JobHeader) {
        self.init()
        id = Data(header.id)
        title = header.title
        request = Data(header.request)
        reign = ProtoReign(header.termState)
        state = ProtoRunState(header.state)
        note = header.note.text
        if let known = ProtoCause(header.note) { cause = known }
        outputHolders = header.outputReplicas.map(\.short)
        holderChanges = header.replicaRemovals
        owner = header.owner
        inputs = Data(header.inputs)
        if let known = header.dates {
            dates = .with {
                ($0.created, $0.run) = (known.created ?? 0, known.run.number)
                ($0.started, $0.finished) = (known.started ?? 0, known.finished ?? 0)
            }
        }
        if let origin = header.origin {
            sheet = .with {
                $0.whole = Data(origin.parent)
                $0.number = UInt32(clamping: origin.number)
                $0.run = origin.run.number
                if let key = origin.key.encoded { $0.key = Data(key) }
            }
        } else {
            isNoSheet = ChildOrigin(legacy: header.id, title: header.title) != nil
        }
    }
}

extension JobHeader {
    init(_ proto: ProtoJobHeader) throws(WireError) {
        guard proto.hasReign else { throw .missing("header.reign") }
        guard proto.hasState else { throw .missing("header.state") }
        try Field.checkCount(
            proto.outputHolders.count, most: JobHeader.maxOutputReplicas, "header.outputHolders")
        let id = try Field.job(proto.id, "header.id")
        // Releases up to 0.6.0 write a long title into a field of its own.
        let title = proto.fullTitle.isEmpty ? proto.title : proto.fullTitle
        // Release 0.3.0 stored no origin, and marked a sheet by its id and its title.
        var origin = proto.isNoSheet || proto.hasSheet ? nil : ChildOrigin(legacy: id, title: title)
        if proto.hasSheet {
            origin = ChildOrigin(
                parent: try Field.job(proto.sheet.whole, "sheet.whole"), number: Int(proto.sheet.number),
                key: ChildKey(encoded: try Field.digest(proto.sheet.hasKey, proto.sheet.key, "sheet.key")),
                run: RunID(proto.sheet.run))
        }
        self.init(
            id: id, title: title,
            request: try Field.digest(proto.request, "header.request"), termState: try TermState(proto.reign),
            state: try RunState(proto.state), note: try JobReason(proto.note, proto.cause, "header.cause"),
            outputReplicas: proto.outputHolders.map(NodeID.init(short:)),
            replicaRemovals: proto.holderChanges,
            origin: origin)
        owner = proto.owner
        guard proto.inputs.count % 16 == 0 else { throw .refused("inputs", "a part of a job id") }
        inputs = Field.jobs(proto.inputs)
        if proto.hasDates {
            func known(_ seconds: UInt32) -> UInt32? { seconds == 0 ? nil : seconds }
            dates = JobDates(
                created: known(proto.dates.created), run: RunID(proto.dates.run),
                started: known(proto.dates.started), finished: known(proto.dates.finished))
        }
        if let flaw { throw .refused("header", flaw) }
    }
}

extension ProtoReign {
    init(_ state: TermState) {
        self.init()
        term = ProtoTerm(state.term)
        revision = state.revision
        keepers = state.recordReplicas.map(\.short)
        phase = ProtoJobPhase(state.phase)
        if let digest = state.plan { plan = Data(digest) }
        if let digest = state.fingerprint { fingerprint = Data(digest) }
        reason = state.reason.text
        if let known = ProtoCause(state.reason) { cause = known }
        sheetCount = UInt32(clamping: state.sheets?.count ?? 0)
        sheetsEnded = UInt32(clamping: state.sheets?.ended ?? 0)
        if !state.deaths.isEmpty { deaths = state.deaths.counts }
        if let known = state.requirements { requirements = ProtoRequirements(known) }
    }
}

extension TermState {
    init(_ proto: ProtoReign) throws(WireError) {
        self.init(term: try Term(proto.hasTerm, proto.term, "reign.term"))
        revision = proto.revision
        try Field.checkCount(proto.keepers.count, most: 2, "reign.keepers")
        recordReplicas = proto.keepers.map(NodeID.init(short:))
        phase = try proto.phase.decoded()
        reason = try JobReason(proto.reason, proto.cause, "reign.cause")
        try Field.checkCount(Int(proto.sheetCount), most: ChildOrigin.maxCount, "reign.sheetCount")
        deaths = PhaseDeaths(proto.deaths)
        if proto.hasRequirements { requirements = try JobRequirements(proto.requirements) }
        if proto.sheetCount > 0 {
            sheets = SheetTally(ended: Int(proto.sheetsEnded), count: Int(proto.sheetCount))
        }
        plan = try Field.digest(proto.hasPlan, proto.plan, "reign.plan")
        fingerprint = try Field.digest(proto.hasFingerprint, proto.fingerprint, "reign.fingerprint")
    }
}

extension ProtoRequirements {
    init(_ requirements: JobRequirements) {
        self.init()
        memory = UInt64(clamping: requirements.memory)
        if let fingerprint = requirements.python { python = fingerprint }
        readers = requirements.readers.map { nodes in .with { $0.nodes = nodes.map(\.short) } }
    }
}

extension JobRequirements {
    init(_ proto: ProtoRequirements) throws(WireError) {
        try Field.checkCount(proto.readers.count, most: Self.maxGroups, "requirements.readers")
        for group in proto.readers {
            try Field.checkCount(group.nodes.count, most: Self.maxReaders, "requirements.readers.nodes")
        }
        self.init(
            memory: Int(clamping: proto.memory), python: proto.hasPython ? proto.python : nil,
            readers: proto.readers.map { $0.nodes.map(NodeID.init(short:)) })
    }
}

extension ProtoJobPhase {
    init(_ phase: JobPhase) {
        self =
            switch phase {
            case .accepted: .accepted
            case .planning: .planning
            case .running: .running
            case .waitingForRoom: .waitingForRoom
            case .waitingForInput: .waitingForInput
            case .waitingForEngine: .waitingForEngine
            case .assembling: .assembling
            case .ended: .ended
            case .waitingForPlan: .waitingForPlan
            }
    }

    func decoded() throws(WireError) -> JobPhase {
        switch self {
        case .unspecified: throw .missing("reign.phase")
        case .accepted: .accepted
        case .planning: .planning
        case .running: .running
        case .waitingForRoom: .waitingForRoom
        case .waitingForInput: .waitingForInput
        case .waitingForEngine: .waitingForEngine
        case .assembling: .assembling
        case .ended: .ended
        case .waitingForPlan: .waitingForPlan
        // A newer version's phase is only for display. Rejecting it would hide the job from older nodes.
        case .UNRECOGNIZED: .running
        }
    }
}

extension ProtoRunState {
    init(_ state: RunState) {
        self.init()
        run = state.run.number
        author = ProtoTerm(state.author)
        switch state.outcome {
        case .running: manifest = .running
        case .cancelled: manifest = .cancelled
        case .partial(let count, _):
            manifest = .partial
            done = UInt32(clamping: count)
        case .complete: manifest = .complete
        }
        if let digest = state.outcome.outputs { outputs = Data(digest) }
    }
}

extension RunState {
    init(_ proto: ProtoRunState) throws(WireError) {
        let outputs = try Field.digest(proto.hasOutputs, proto.outputs, "state.outputs")
        let manifest: RunOutcome
        switch proto.manifest {
        case .unspecified: throw .missing("state.manifest")
        case .running: manifest = .running
        case .cancelled: manifest = .cancelled
        case .partial:
            try Field.checkCount(Int(proto.done), most: WireLimit.tasks, "state.done")
            manifest = .partial(done: Int(proto.done), outputs: outputs)
        case .complete:
            guard let outputs else { throw .missing("state.outputs") }
            manifest = .complete(outputs: outputs)
        case .UNRECOGNIZED(let number): throw .unknown("manifest \(number) of a job")
        }
        self.init(
            run: RunID(proto.run), outcome: manifest,
            author: try Term(proto.hasAuthor, proto.author, "state.author"))
    }
}

extension ProtoJobTableMessage {
    init(_ message: JobTableMessage) {
        self.init()
        says =
            switch message {
            case .root(let high, let low):
                .root(
                    .with {
                        $0.high = high
                        $0.low = low
                    })
            case .buckets(let digests, let answer):
                .buckets(
                    .with {
                        $0.digests = digests
                        $0.answer = answer
                    })
            case .slices(let bucket, let digests, let answer):
                .slices(
                    .with {
                        $0.bucket = UInt32(bucket)
                        $0.digests = digests
                        $0.answer = answer
                    })
            case .headers(let headers):
                .headers(
                    .with {
                        $0.headers = headers.map { aged in
                            .with {
                                $0.header = ProtoJobHeader(aged.header)
                                $0.finishedForMicroseconds = aged.finishedFor.microseconds
                            }
                        }
                    })
            case .want(let jobs): .want(.with { $0.jobs = Data(jobs) })
            }
    }
}

extension JobTableMessage {
    init(_ proto: ProtoJobTableMessage) throws(WireError) {
        switch try Field.requiredCase(proto.says, "book message") {
        case .root(let root): self = .root(root.high, root.low)
        case .buckets(let buckets):
            try Field.checkCount(buckets.digests.count, most: 256, "book.buckets")
            self = .buckets(buckets.digests, answer: buckets.answer)
        case .slices(let slices):
            try Field.checkCount(slices.digests.count, most: JobTable.sliceCount, "book.slices")
            try Field.checkCount(Int(slices.bucket), most: 255, "book.bucket")
            self = .slices(UInt8(slices.bucket), slices.digests, answer: slices.answer)
        case .headers(let headers):
            try Field.checkCount(headers.headers.count, most: JobTable.chunk, "book.headers")
            var aged: [AgedHeader] = []
            for item in headers.headers {
                guard item.hasHeader else { throw .missing("book.header") }
                aged.append(
                    AgedHeader(
                        header: try JobHeader(item.header),
                        finishedFor: try Field.span(item.finishedForMicroseconds, "book.finishedFor")))
            }
            self = .headers(aged)
        case .want(let want):
            guard want.jobs.count % 16 == 0 else {
                throw .refused(
                    "book.want", "\(want.jobs.count) bytes are not a multiple of the size of a job id")
            }
            try Field.checkCount(want.jobs.count / 16, most: JobTable.chunk, "book.want")
            self = .want(Field.jobs(want.jobs))
        }
    }
}
