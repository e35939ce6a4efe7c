import Foundation
import Synchronization

extension Array where Element: Sendable {
    /// Maps the elements in parallel on up to `threads` threads, including the calling one. The other threads
    /// inherit its priority.
    public func parallelMap<Output: Sendable>(
        threads: Int, _ body: @escaping @Sendable (Element) -> Output
    ) -> [Output] {
        let results = Mutex([Output?](repeating: nil, count: count))
        let next = Atomic(0)
        let work = { @Sendable in
            while case let number = next.add(1, ordering: .relaxed).oldValue, number < count {
                let result = body(self[number])
                results.withLock { $0[number] = result }
            }
        }
        let group = DispatchGroup()
        for _ in 1..<Swift.max(1, Swift.min(count, threads)) {
            group.enter()
            let thread = Thread { [context = WorkContext()] in
                context.run(work)
                group.leave()
            }
            thread.stackSize = 4 << 20
            thread.start()
        }
        work()
        group.wait()
        return results.withLock { $0.map { $0! } }
    }
}
