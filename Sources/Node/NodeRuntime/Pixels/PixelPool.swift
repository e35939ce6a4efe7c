import Mosaic
import Raster
import Threads

/// A few threads for map tiles and points, each with its own open files and scratch memory, so that pixel
/// work never holds up an event loop, and a flood of requests waits in a queue of bounded length.
final class PixelPool: Sendable {
    /// What one thread keeps.
    final class Desk {
        let painter = MapTilePainter()
        private var open: [String: CogPixels] = [:]
        private var order: [String] = []
        private var probe: (name: String, isQuick: Bool, probe: PixelProbe)?

        private static let maxOpen = 8

        /// An opened COG; the ones that were used longest ago are closed.
        func cog(_ path: String, _ grid: Grid) throws -> CogPixels {
            order.removeAll { $0 == path }
            order.append(path)
            if let cog = open[path] { return cog }
            if order.count > Self.maxOpen { open[order.removeFirst()] = nil }
            let cog = try CogPixels(path: path, grid: grid)
            open[path] = cog
            return cog
        }

        /// Looks at single pixels of a plan; the latest plan's is kept.
        func probe(
            _ name: String, _ plan: MosaicPlan, from sources: any SourceOpener, isQuick: Bool = false
        ) throws -> PixelProbe {
            if let probe, probe.name == name, probe.isQuick == isQuick { return probe.probe }
            let made = try PixelProbe(plan: plan, sources: RememberedAccesses(sources), isQuick: isQuick)
            probe = (name, isQuick, made)
            return made
        }
    }

    private typealias Work = @Sendable (Desk?) -> Void

    private let threads: WorkThreads<Work>

    /// Requests that wait at most, or a few more.
    static let maxWaiting = 2048

    init(threads: Int) {
        self.threads = WorkThreads("tiles", count: threads, replacesBlocked: true) { next in
            var desk = Desk()
            while let work = next() {
                MemoryBudget.shared.relieve()
                work(desk)
                if MemoryBudget.shared.spare < 0 { desk = Desk() }
            }
        }
    }

    /// Runs `work` on one of the threads and waits for its result.
    ///
    /// - Throws: what `work` throws; `RuntimeError` when too much waits.
    func run<T: Sendable>(_ work: @escaping @Sendable (Desk) throws -> T) throws -> T {
        let result = Awaited<T>()
        let isTaken =
            threads.count < Self.maxWaiting
            && threads.add { desk in
                guard let desk else { return result.give(.failure(Self.isBusy)) }
                result.give(Result { try work(desk) })
            }
        guard isTaken else { throw Self.isBusy }
        return try result.wait()
    }

    /// Refuses what waits and returns when the threads have ended.
    func shutDown() {
        for work in threads.close() { work(nil) }
        threads.wait()
    }

    private static let isBusy = RuntimeError(
        "this node is drawing too many map tiles; ask again in a second, or ask another node")
}
