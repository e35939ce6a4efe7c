import Foundation
import Mosaic
import Synchronization
import Threads

/// Has the blocks of tasks fetched from servers before a worker reads them: scouts find out where they lie,
/// other threads ask for them, many at once.
///
/// One scout goes through the tasks in their order. Each sweep of a deep task has its own, which goes through
/// the scenes.
public final class ReadAhead: Sendable {
    private let scout: WorkThreads<Range<Int>>
    private let errand: Errand
    private let depth = Depth()

    /// Scenes that a block reads.
    private final class Depth: Sendable { let scenes = Atomic(1) }

    /// The numbered steps of one scout: tasks, or runs of scenes.
    final class Errand: Sendable {
        private struct State {
            /// Steps that are of no use any more.
            var finished: Set<Int> = []
            var opened: Set<String> = []
            var isOver = false
        }

        private let number = ServerReads.shared.begin()
        private let state = Mutex(State())
        fileprivate let requests: WorkThreads<@Sendable () -> Void>

        fileprivate init(_ requests: WorkThreads<@Sendable () -> Void>) { self.requests = requests }

        /// What a step has not read is of no use any more.
        func finished(_ step: Int) {
            state.withLock { _ = $0.finished.insert(step) }
            ServerReads.shared.finished(step, of: number)
        }

        /// Nothing more is fetched for it.
        func end() {
            state.withLock { $0.isOver = true }
            ServerReads.shared.end(number)
        }

        fileprivate func reopen(_ steps: Range<Int>) { state.withLock { $0.finished.subtract(steps) } }

        fileprivate var isOver: Bool { state.withLock { $0.isOver } }

        fileprivate func wants(_ step: Int) -> Bool {
            state.withLock { !$0.isOver && !$0.finished.contains(step) }
        }

        /// Opens files whose layout is not known, many at once: a scout would wait for each in turn.
        fileprivate func open(_ files: [SourceFile], by sources: any SourceOpener) {
            for file in files where TiffLayout.known(file) == nil {
                guard state.withLock({ $0.opened.insert(file.address).inserted }) else { continue }
                requests.add { [self] in
                    // Who reads the file meets the same trouble, and says so.
                    guard !isOver else { return }
                    _ = Result {
                        if try TiffLayout.of(file, from: sources) == nil {
                            _ = try sources.open(planned: file)
                        }
                    }
                }
            }
        }

        /// Has parts fetched as soon as there is room for them.
        fileprivate func fetch(_ parts: [(part: ServerRange, task: Int)]) {
            guard !parts.isEmpty, ServerReads.shared.expect(parts, on: number) else { return }
            // While it waited, workers may have read some themselves.
            let steps = Set(parts.map(\.task))
            let late = steps.filter { !wants($0) }
            for step in late { ServerReads.shared.finished(step, of: number) }
            for part in ServerRange.joined(parts.filter { !late.contains($0.task) }.map(\.part)) {
                requests.add { [self] in
                    if steps.contains(where: wants) { ServerReads.shared.fetchAhead(part) }
                }
            }
        }
    }

    /// This many requests hide the round trips to other nodes.
    private static let peerRequests = 4

    /// nil when no file of the plans is remote.
    ///
    /// - Parameters:
    ///   - contexts: of plans over the same tasks.
    ///   - readsPeers: whether files come from other nodes.
    ///   - isStored: whether a task is done already.
    public init?(
        _ contexts: [RenderContext], readsPeers: Bool = false,
        isStored: @escaping @Sendable (Int) -> Bool = { _ in false }
    ) {
        let connections = ServerReads.shared.connections(for: contexts.flatMap(\.plan.outline.files))
        guard let threads = connections ?? (readsPeers ? Self.peerRequests : nil) else { return nil }
        let errand = Errand(
            WorkThreads("fetch", count: threads) { next in while let request = next() { request() } })
        self.errand = errand
        scout = WorkThreads("scout", count: 1) { [depth] next in
            var known: [Int?: [PrefetchPlanner]] = [:]
            while let tasks = next() {
                Self.walk(tasks, errand, contexts[0].sources) { task in
                    let scenes = contexts.map { $0.scenesAhead(of: $0.plan.tasks[task]) }
                    guard !scenes.joined().isEmpty, !isStored(task) else { return [] }
                    let zone = contexts[0].plan.tasks[task].zone
                    // Each has files open.
                    if known[zone] == nil, known.count >= 8 { known = [:] }
                    // The workers meet the same trouble, and say so.
                    let finders =
                        known[zone] ?? (try? contexts.map { try PrefetchPlanner($0.zone(zone)) }) ?? []
                    known[zone] = finders
                    return zip(finders, scenes).map {
                        ($0, $0.step(of: task, scenes: $1, depth: depth.scenes.load(ordering: .relaxed)))
                    }
                }
            }
        }
    }

    deinit {
        errand.end()
        scout.close()
        errand.requests.close()
    }

    /// Fetches what some tasks read, in their order.
    public func add(_ tasks: Range<Int>) {
        errand.reopen(tasks)
        scout.add(tasks)
    }

    /// What a task has not read is of no use any more.
    public func finished(_ task: Int) { errand.finished(task) }

    /// Where clouds are masked, blocks read more scenes than the uppermost.
    public func learn(scenesPerBlock: Double) {
        depth.scenes.store(Int(scenesPerBlock.rounded()), ordering: .relaxed)
    }

    /// Fetches what the steps of a sweep read. The caller ends the errand.
    func begin(_ steps: [ReadStep], of context: RenderContext) -> Errand {
        let errand = Errand(self.errand.requests)
        let thread = Thread {
            guard let finder = try? PrefetchPlanner(context) else { return }
            Self.walk(steps.indices, errand, context.sources) { [(finder, steps[$0])] }
        }
        (thread.name, thread.stackSize) = ("arbutus scout", 4 << 20)
        thread.start()
        return errand
    }

    /// Bytes among which neighbours are looked for: few at first, for workers wait for them.
    private static let bytesAtOnce = (first: 1 << 19, most: 1 << 22)

    /// Steps whose files are opened before the first of them is looked at, and whose classifications are
    /// fetched before its bands: these are left out where they turn out to be hidden.
    private static let stepsAhead = 32

    private static func walk(
        _ steps: Range<Int>, _ errand: Errand, _ sources: any SourceOpener,
        reads: (Int) -> [(finder: PrefetchPlanner, step: ReadStep)]
    ) {
        var (waiting, most) = ([(part: ServerRange, task: Int)](), bytesAtOnce.first)
        /// - Returns: the bytes of the step.
        func add(_ number: Int, _ found: (PrefetchPlanner, ReadStep) -> [ServerRange]) -> Int {
            guard errand.wants(number) else { return 0 }
            let parts = reads(number).flatMap { found($0.finder, $0.step) }
            waiting += parts.map { ($0, number) }
            return parts.reduce(0) { $0 + $1.count }
        }
        var (opened, classified) = (steps.lowerBound, steps.lowerBound + 1)
        var (bytes, largest) = (0, 1)
        for number in steps where !errand.isOver {
            while opened < min(number + 2 * stepsAhead, steps.upperBound) {
                if errand.wants(opened) {
                    errand.open(reads(opened).flatMap { $0.finder.files(of: $0.step) }, by: sources)
                }
                opened += 1
            }
            let own = add(number) { $0.parts(of: $1) }
            (bytes, largest) = (bytes + own, max(largest, own))
            // A classification that came too early would be forgotten among the bands before it.
            let ahead = max(2, min(stepsAhead, ServerReads.maxAhead / largest))
            while classified < min(number + ahead, steps.upperBound) {
                bytes += add(classified) { $0.classParts(of: $1) }
                classified += 1
            }
            guard bytes >= most || number == steps.upperBound - 1 else { continue }
            for part in batches(of: waiting) { errand.fetch(part) }
            (waiting, bytes, most) = ([], 0, min(2 * most, bytesAtOnce.most))
        }
    }

    /// The parts in their order, in pieces that leave room for others.
    private static func batches(of parts: [(part: ServerRange, task: Int)]) -> [[(
        part: ServerRange, task: Int
    )]] {
        var (batches, bytes) = ([[(part: ServerRange, task: Int)]](), Int.max / 2)
        for part in parts {
            if bytes + part.part.count > ServerReads.maxAhead / 2 {
                batches.append([])
                bytes = 0
            }
            batches[batches.count - 1].append(part)
            bytes += part.part.count
        }
        return batches
    }
}
