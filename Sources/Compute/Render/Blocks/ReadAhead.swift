import Files
import Formats
import Foundation
import Plans
import Requests
import Synchronization
import Threads

/// Prefetches remote blocks before the workers read them. Planner threads find the byte ranges, and a pool of
/// threads requests many at once.
///
/// One planner thread follows the tasks in order. A task with many scenes starts another for each pass over
/// its scenes.
public final class ReadAhead: Sendable {
    private let plannerThread: WorkThreads<Range<Int>>
    private let session: PrefetchSession
    private let depth = Depth()

    /// A byte range, and the number of the step that reads it.
    fileprivate typealias StepRange = (part: ServerRange, task: Int)

    /// The expected number of scenes that a block reads.
    private final class Depth: Sendable { let scenes = Atomic(1) }

    /// The prefetching of one planner thread. Its numbered steps are tasks, or groups of scenes.
    final class PrefetchSession: Sendable {
        private struct State {
            /// The steps that need no more prefetching.
            var finished: Set<Int> = []
            var openedFiles: Set<String> = []
            var hasEnded = false
        }

        private let number = ServerReads.shared.begin()
        private let state = Mutex(State())
        fileprivate let requests: WorkThreads<@Sendable () -> Void>

        fileprivate init(_ requests: WorkThreads<@Sendable () -> Void>) { self.requests = requests }

        /// Cancels the remaining prefetches of a step that has finished.
        func finished(_ step: Int) {
            state.withLock { _ = $0.finished.insert(step) }
            ServerReads.shared.finished(step, of: number)
        }

        /// Stops all prefetching of this session.
        func end() {
            state.withLock { $0.hasEnded = true }
            ServerReads.shared.end(number)
        }

        fileprivate func reopen(_ steps: Range<Int>) { state.withLock { $0.finished.subtract(steps) } }

        fileprivate var hasEnded: Bool { state.withLock { $0.hasEnded } }

        fileprivate func isWanted(_ step: Int) -> Bool {
            state.withLock { !$0.hasEnded && !$0.finished.contains(step) }
        }

        /// Opens files of unknown layout in parallel, so that the planner thread need not wait for each.
        fileprivate func open(_ files: [SourceFile], by sources: any SourceOpener) {
            for file in files where TiffLayout.known(file) == nil {
                guard state.withLock({ $0.openedFiles.insert(file.address).inserted }) else { continue }
                requests.add { [self] in
                    // Errors are ignored, because the file's reader will hit and report them.
                    guard !hasEnded else { return }
                    _ = Result {
                        if try TiffLayout.of(file, from: sources) == nil {
                            _ = try sources.open(planned: file)
                        }
                    }
                }
            }
        }

        /// Queues requests for byte ranges, after waiting until the prefetch limit allows them.
        fileprivate func fetch(_ parts: [StepRange]) {
            guard !parts.isEmpty, ServerReads.shared.expect(parts, on: number) else { return }
            // During the wait, workers may have finished some of these steps.
            let steps = Set(parts.map(\.task))
            let finishedSteps = steps.filter { !isWanted($0) }
            for step in finishedSteps { ServerReads.shared.finished(step, of: number) }
            for part in ServerRange.joined(parts.filter { !finishedSteps.contains($0.task) }.map(\.part)) {
                requests.add { [self] in
                    if steps.contains(where: isWanted) { ServerReads.shared.fetchAhead(part) }
                }
            }
        }
    }

    /// This many requests hide the round trips to other nodes.
    private static let peerRequests = 4

    /// Returns nil if no file of the plans is remote.
    ///
    /// - Parameters:
    ///   - contexts: the contexts of plans that have the same tasks.
    ///   - readsPeers: whether files come from other nodes.
    ///   - isStored: whether a task is done already.
    public init?(
        _ contexts: [RenderContext], readsPeers: Bool = false,
        isStored: @escaping @Sendable (Int) -> Bool = { _ in false }
    ) {
        let connections = ServerReads.shared.connections(for: contexts.flatMap(\.plan.outline.files))
        guard let threads = connections ?? (readsPeers ? Self.peerRequests : nil) else { return nil }
        let inquiry = Inquiry.current
        let session = PrefetchSession(
            WorkThreads("prefetches", count: threads) { next in
                while let request = next() { Inquiry.$current.withValue(inquiry, operation: request) }
            })
        self.session = session
        plannerThread = WorkThreads("prefetch plans", count: 1) { [depth] next in
            // Each planner keeps files open, so their number is limited.
            var plannersByZone = BoundedCache<Int?, [PrefetchPlanner]>(limit: 8)
            while let tasks = next() {
                Inquiry.$current.withValue(inquiry) {
                    Self.prefetch(tasks, session, contexts[0].sources) { task in
                        let scenes = contexts.map { $0.prefetchedScenes(of: $0.plan.tasks[task]) }
                        guard !scenes.joined().isEmpty, !isStored(task) else { return [] }
                        let zone = contexts[0].plan.tasks[task].zone
                        // Errors are ignored, because the workers will hit and report them.
                        let planners = plannersByZone.value(for: zone) {
                            (try? contexts.map { try PrefetchPlanner($0.zone(zone)) }) ?? []
                        }
                        return zip(planners, scenes).map {
                            ($0, $0.step(of: task, scenes: $1, depth: depth.scenes.load(ordering: .relaxed)))
                        }
                    }
                }
            }
        }
    }

    deinit {
        session.end()
        plannerThread.close()
        session.requests.close()
    }

    /// Prefetches the data of some tasks, in task order.
    public func add(_ tasks: Range<Int>) {
        session.reopen(tasks)
        plannerThread.add(tasks)
    }

    /// Cancels the remaining prefetches of a task that has finished.
    public func finished(_ task: Int) { session.finished(task) }

    /// Sets how many scenes to prefetch per block. Cloud masks make blocks read more than the top one.
    public func learn(scenesPerBlock: Double) {
        depth.scenes.store(Int(scenesPerBlock.rounded()), ordering: .relaxed)
    }

    /// Starts prefetching the steps of a sweep. The caller ends the session.
    func begin(_ steps: [ReadStep], of context: RenderContext) -> PrefetchSession {
        let session = PrefetchSession(self.session.requests)
        let thread = Thread { [inquiry = Inquiry.current] in
            guard let planner = try? PrefetchPlanner(context) else { return }
            Inquiry.$current.withValue(inquiry) {
                Self.prefetch(steps.indices, session, context.sources) { [(planner, steps[$0])] }
            }
        }
        thread.name = "arbutus scout"
        thread.stackSize = 4 << 20
        thread.start()
        return session
    }

    /// The bytes that are collected before adjacent ranges are merged. The first batch is small, because
    /// workers wait for it.
    private static let bytesAtOnce = (first: 1 << 19, most: 1 << 22)

    /// How many steps ahead files are opened and classifications are fetched, so that masked blocks can be
    /// skipped.
    private static let stepsAhead = 32

    private static func prefetch(
        _ steps: Range<Int>, _ session: PrefetchSession, _ sources: any SourceOpener,
        reads: (Int) -> [(planner: PrefetchPlanner, step: ReadStep)]
    ) {
        var pendingRanges = [StepRange]()
        var batchBytes = bytesAtOnce.first
        /// - Returns: the bytes of the step.
        func add(_ number: Int, _ found: (PrefetchPlanner, ReadStep) -> [ServerRange]) -> Int {
            guard session.isWanted(number) else { return 0 }
            let parts = reads(number).flatMap { found($0.planner, $0.step) }
            pendingRanges += parts.map { ($0, number) }
            return parts.reduce(0) { $0 + $1.count }
        }
        var nextToOpen = steps.lowerBound
        var nextToClassify = steps.lowerBound + 1
        var bytes = 0
        var maxStepBytes = 1
        for number in steps where !session.hasEnded {
            while nextToOpen < min(number + 2 * stepsAhead, steps.upperBound) {
                if session.isWanted(nextToOpen) {
                    session.open(reads(nextToOpen).flatMap { $0.planner.files(of: $0.step) }, by: sources)
                }
                nextToOpen += 1
            }
            let stepBytes = add(number) { $0.parts(of: $1) }
            bytes += stepBytes
            maxStepBytes = max(maxStepBytes, stepBytes)
            // A classification that is fetched too early would be evicted by the bands before it.
            let ahead = max(2, min(stepsAhead, ServerReads.maxAhead / maxStepBytes))
            while nextToClassify < min(number + ahead, steps.upperBound) {
                bytes += add(nextToClassify) { $0.classParts(of: $1) }
                nextToClassify += 1
            }
            guard bytes >= batchBytes || number == steps.upperBound - 1 else { continue }
            for part in batches(of: pendingRanges) { session.fetch(part) }
            pendingRanges = []
            bytes = 0
            batchBytes = min(2 * batchBytes, bytesAtOnce.most)
        }
    }

    /// Splits the ranges, in order, into batches that leave half of the prefetch limit to others.
    private static func batches(of parts: [StepRange]) -> [[StepRange]] {
        var batches = [[StepRange]]()
        var bytes = Int.max / 2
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
