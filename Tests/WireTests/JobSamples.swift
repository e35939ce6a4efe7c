import Cluster
import Wire

/// Generates random job headers, job messages and bulk requests for the tests of the wire format.
extension Samples {
    mutating func run() -> RunID { RunID(UInt32(1 + number(areExtreme ? Int(UInt32.max) - 2 : 5))) }

    mutating func term() -> Term {
        Term(counter: UInt64(number(areExtreme ? (1 << 48) + 1 : 100)), node: node(), start: word())
    }

    mutating func partitionKey() -> PartitionKey { Self.partitionKey(from: digest()) }

    private static func partitionKey(from random: Digest) -> PartitionKey {
        PartitionKey(
            planHash: random.words.0, gapsHash: random.words.1, number: 1 + Int(random.words.2 % 65_535),
            count: 65_535)
    }

    mutating func childKey() -> ChildKey {
        guard let random = maybe({ $0.digest() }) else { return .unknownSheet }
        return random.words.3.isMultiple(of: 2) ? .partition(Self.partitionKey(from: random)) : .sheet(random)
    }

    mutating func header() -> JobHeader {
        let phases: [JobPhase] = [
            .accepted, .planning, .running, .waitingForRoom, .waitingForInput, .waitingForEngine, .assembling,
            .ended, .waitingForPlan,
        ]
        var reign = TermState(term: term())
        reign.revision = UInt32(truncatingIfNeeded: counter(500))
        reign.recordReplicas = some(2) { $0.node() }
        reign.phase = phases[number(phases.count)]
        reign.plan = maybe { $0.digest() }
        reign.fingerprint = maybe { $0.digest() }
        reign.reason = reason()
        reign.deaths = PhaseDeaths([reign.revision % 3, 0, reign.revision % 2])
        reign.sheets = maybe { SheetTally(ended: $0.number(300), count: 300 + $0.number(65_000)) }
        reign.requirements = maybe {
            JobRequirements(
                memory: $0.number(1 << 40), python: $0.maybe { $0.word() },
                readers: $0.some(JobRequirements.maxGroups) {
                    $0.some(JobRequirements.maxReaders) { $0.node() }
                })
        }
        let origin = maybe {
            ChildOrigin(
                parent: JobID(high: 77, low: 78), number: 1 + $0.number(65_534),
                key: $0.childKey(), run: $0.run())
        }
        let manifests: [RunOutcome] = [
            .running, .cancelled, .partial(done: task().index, outputs: maybe { $0.digest() }),
            .complete(outputs: digest()),
        ]
        var header = JobHeader(
            id: job(), title: text(areExtreme ? 800 : 40), request: digest(), termState: reign,
            state: RunState(run: run(), outcome: manifests[number(4)], author: term()),
            note: reason(), outputReplicas: some(JobHeader.maxOutputReplicas) { $0.node() },
            origin: origin)
        header.dates = maybe {
            JobDates(created: $0.maybe { _ in 1 << 31 }, run: $0.run(), started: 5, finished: 7)
        }
        return header
    }

    mutating func reason(isOfTask: Bool = false) -> JobReason {
        let (text, code) = (errorMessage(), JobReason.Code.allCases[number(JobReason.Code.allCases.count)])
        guard code != .other else { return JobReason(text) }
        return JobReason(
            text, code: code, tally: maybe { JobReason.Tally($0.number(9), of: 9 + $0.number(1 << 20)) },
            nodes: some(JobReason.maxNodes) { $0.node() }, file: isOfTask ? maybe { _ in "B04.tif" } : nil)
    }

    /// Returns one message of each kind about the job table.
    mutating func jobTableMessages() -> [JobTableMessage] {
        [
            .root(word(), word()),
            .buckets((0..<256).map { _ in word() }, answer: flag()),
            .slices(UInt8(number(256)), (0..<JobTable.sliceCount).map { _ in word() }, answer: flag()),
            .headers(
                some(areExtreme ? 30 : 5) {
                    AgedHeader(header: $0.header(), finishedFor: $0.span(86_400))
                }),
            .want(some(JobTable.chunk) { $0.job() }),
        ]
    }

    mutating func heartbeat() -> Heartbeat {
        let claimed = tasks().union(TaskSet(some(4) { $0.task() }))
        let starts = claimed.ranges.prefix(areExtreme ? Heartbeat.runningLimit : 16).map(\.lower)
        var beat = Heartbeat(
            start: word(), sequence: counter(100_000), claimedTasks: claimed,
            running: starts.map {
                RunningTask(
                    task: TaskID($0), progress: UInt32(truncatingIfNeeded: counter(2048)), isCopy: flag())
            },
            recentTransfers: some(areExtreme ? Heartbeat.transferLimit : 2) {
                Transfer(request: $0.counter(10_000), thief: $0.node(), tasks: $0.tasks())
            },
            unconfirmed: results(Heartbeat.resultLimit), holdSequence: counter(10_000),
            secondsPerCost: speed(), isSaturated: flag())
        if beat.isSaturated { beat.wait = JobReason("waiting for /mnt/a.tif", code: .waitingForRead) }
        return beat
    }

    mutating func answer() -> UserAnswer {
        [.accepted, .superseded(by: run()), .refused(reason: errorMessage())][number(3)]
    }

    /// Every kind of message about a job, once.
    mutating func bodies() -> [JobMessage.Body] { recordBodies() + workBodies() + otherBodies() }

    private mutating func recordBodies() -> [JobMessage.Body] {
        [
            .order(.keep(header())),
            .report(
                .kept(
                    term(), revision: UInt32(truncatingIfNeeded: counter(500)), plan: maybe { $0.digest() },
                    done: tasks(), checksum: word())),
            .report(.notKept(reason: errorMessage())),
            .order(.beat(revision: UInt32(truncatingIfNeeded: counter(500)))),
            .peer(.header(header())),
            .order(.handOver(header())),
            .peer(.probe(origin: node())),
            .peer(.coordinating(origin: node())),
            .peer(.results(plan: digest(), results(JobMessage.resultLimit))),
            .report(.knows(plan: digest(), tasks(), checksum: word())),
            .order(.wantResults(plan: digest(), tasks())),
        ]
    }

    private mutating func workBodies() -> [JobMessage.Body] {
        [
            .report(.heartbeat(plan: digest(), heartbeat())),
            .order(
                .reply(
                    HeartbeatReply(
                        sequence: counter(100_000), over: tasks(), elsewhere: tasks(), wantsHoldings: flag()))
            ),
            .peer(
                .ask(
                    AskForWork(
                        request: counter(10_000), start: word(), idleSlots: number(64),
                        memory: flag() ? .max : number(1 << 40),
                        secondsPerCost: speed(), holdsInputs: flag()),
                    asVictim: flag())),
            .order(.victim(node(), request: counter(10_000))),
            .order(
                .grant(
                    Grant(
                        plan: digest(), request: maybe { $0.counter(10_000) }, tasks: tasks(),
                        areCopies: flag(),
                        isolated: tasks(), secondsPerCost: speed()))),
            .peer(.nothing(request: counter(10_000), byVictim: flag())),
            .report(
                .finished(
                    plan: digest(), TaskResult(task: task(), digest: digest()), took: maybe { $0.span(600) },
                    start: word(), holdSequence: counter(10_000))),
            .report(.failed(plan: digest(), task(), .input(reason: reason(isOfTask: true)))),
            .report(.failed(plan: digest(), task(), .error(reason: reason(isOfTask: true)))),
        ]
    }

    private mutating func otherBodies() -> [JobMessage.Body] {
        [
            .report(.holdings(plan: digest(), tasks(), start: word(), sequence: counter(10_000))),
            .order(.holdingsSeen(sequence: counter(10_000))),
            .order(
                .assemble(
                    PartitionOrder(
                        plan: digest(), number: 2, count: 12, missing: tasks(),
                        sources: [NodeID(short: word()): tasks()], replica: NodeID(short: word())))),
            .report(.partition(key: partitionKey(), nil)),
            .report(
                .partition(
                    key: partitionKey(),
                    PartitionFailure(reason: "the disk is full", lost: tasks(), unreachable: tasks()))),
            .order(.damaged(plan: digest(), task())),
            .order(.fetch(plan: digest(), TaskResult(task: task(), digest: digest()), from: node())),
            .order(.keepOutputs(digest())),
            .report(.outputsKept(digest())),
            .order(
                .takeSheet(job(), PlannedSheet(number: 1 + number(65_534), key: digest()), plan: digest())),
            .peer(.leaving(digest(), missing: some(2) { $0.digest() }, drain: word())),
            .peer(.staying(digest(), drain: word())),
            .peer(.outputsNotKept(digest())),
            .peer(.confirmReplica(digest(), round: word())),
            .peer(.replicaConfirmed(digest(), round: word())),
            .peer(.request(.cancel, number: counter(1000))),
            .peer(.request(.resume, number: counter(1000))),
            .peer(.answer(answer(), number: counter(1000))),
        ]
    }

    /// Every kind of bulk request, once.
    mutating func bulkRequests() -> [BulkRequest] {
        let path = "a" + text(areExtreme ? 4000 : 80)
        return [
            .content(digest()), .result(key: digest()), .manifest(digest()),
            .output(digest()),
            .sceneStatus(path: path),
            .sceneRange(
                path: path, version: word(),
                offset: number(areExtreme ? Int.max - BulkRequest.rangeLimit : 1 << 40),
                count: 1 + number(BulkRequest.rangeLimit)),
            .sceneFolder(path: path), .portTest(Address(":7480")),
            .sample(count: 0), .sample(count: BulkRequest.sampleLimit),
            .instruction(.drain(.begin(forced: flag()))), .instruction(.drain(.cancel)),
            .instruction(.made(job())), .instruction(.check(job())),
            .instruction(.render(job(), plan: digest(), TaskID(number(WireLimit.tasks - 1)))),
            .question(.events(job(), term: word(), number: word())), .question(.tasks(job())),
            .question(.tile(job(), index: number(7), MapTileName(zoom: 5, column: 31, row: 0)!)),
            .question(
                .tile(
                    job(), index: 0, MapTileName(zoom: 0, column: 0, row: 0)!,
                    MapColours(low: -0.25, high: 0.5, colormap: "viridis"))),
            .question(
                .values(job(), index: number(7), MapBox(west: 179.5, south: -10, east: 180.5, north: -9)!)),
            .question(.point(job(), longitude: -12.5, latitude: 61.25)), .question(.node),
            .question(.service([123, 125])), .question(.scenes(after: nil)),
            .question(.scenes(after: 2 + UInt64(number(.max - 2)))), .question(.entries([103, 101, 116])),
            .question(.copy(job())), .question(.stored([1, 2])), .question(.hashStep([3])),
            .question(.history(job(), given: [])),
            .question(.history(job(), given: [123, 125])), .patient(.question(.service([123, 125]))), .cancel,
            .rest(of: .result(key: digest()), from: 1 + number(.max - 1)),
            .rest(of: .output(digest()), from: 1 + number(1 << 40)),
            .part(of: .output(digest()), from: number(1 << 40), count: 1 + number(1 << 30)),
        ]
    }

    /// Every kind of bulk reply, once.
    mutating func bulkReplies() -> [BulkReply] {
        [
            .follows(length: number(.max)), .absent, .refused(reason: errorMessage()),
            .restFollows(length: number(1 << 40), from: 1 + number(1 << 40)),
            .status(
                SceneStatus(
                    isFolder: flag(), size: number(.max), modified: Int64(bitPattern: word()),
                    version: word())),
            .folder(some(50) { SceneEntry(name: "b" + $0.text(200), isFolder: $0.flag()) }, isWhole: flag()),
        ]
    }
}
