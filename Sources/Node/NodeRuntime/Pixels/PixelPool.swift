import Basics
import Formats
import MapTiles
import NodeState
import Plans
import Render
import Threads

/// A thread pool for map tiles and pixel queries, which keeps that work off the event loops. Each thread has
/// its own open files and scratch memory, and the queue of requests is bounded.
final class PixelPool: Sendable {
    /// The open files and scratch memory of one thread.
    final class ThreadContext {
        let painter = MapTilePainter()
        private var open = BoundedCache<String, CogPixels>(limit: 8)
        private var probe: (name: String, isQuick: Bool, probe: PixelProbe)?

        /// Returns an open COG, and closes the least recently used one if too many are open.
        func cog(_ path: String, _ grid: Grid) throws -> CogPixels {
            try open.value(for: path) { try CogPixels(path: path, grid: grid) }
        }

        /// Returns a probe for single pixels of a plan. The latest probe is cached.
        func probe(
            _ name: String, _ plan: MosaicPlan, from sources: any SourceOpener, isQuick: Bool = false
        ) throws -> PixelProbe {
            if let probe, probe.name == name, probe.isQuick == isQuick { return probe.probe }
            let made = try PixelProbe(plan: plan, sources: CachingSourceOpener(sources), isQuick: isQuick)
            probe = (name, isQuick, made)
            return made
        }
    }

    private typealias Work = @Sendable (ThreadContext?) -> Void

    private let threads: WorkThreads<Work>

    /// The approximate limit of queued requests.
    static let maxWaiting = 2048

    init(threads: Int) {
        self.threads = WorkThreads("map tiles", count: threads, replacesBlocked: true) { next in
            var context = ThreadContext()
            while let work = next() {
                MemoryBudget.shared.shrinkCaches()
                work(context)
                if MemoryBudget.shared.spare < 0 { context = ThreadContext() }
            }
        }
    }

    /// Runs `work` on one of the threads and waits for its result.
    ///
    /// - Throws: what `work` throws; `RuntimeError` when too much waits.
    func run<T: Sendable>(_ work: @escaping @Sendable (ThreadContext) throws -> T) throws -> T {
        let result = BlockingFuture<T>()
        let isTaken =
            threads.count < Self.maxWaiting
            && threads.add { context in
                guard let context else { return result.resolve(.failure(Self.isBusy)) }
                result.resolve(Result { try work(context) })
            }
        guard isTaken else { throw Self.isBusy }
        return try result.wait()
    }

    /// Fails the queued requests, and returns when the threads have ended.
    func shutDown() {
        for work in threads.close() { work(nil) }
        threads.wait()
    }

    private static let isBusy = RuntimeError(
        "this node is drawing too many map tiles; try again in a second, or use another node")
}
