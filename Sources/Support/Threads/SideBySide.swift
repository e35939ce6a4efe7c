import Foundation
import Synchronization

extension Array where Element: Sendable {
    /// As `map`, on up to `threads` threads at once, of which the calling one is the first. The others take
    /// its priority.
    public func mapSideBySide<Answer: Sendable>(
        threads: Int, _ body: @escaping @Sendable (Element) -> Answer
    ) -> [Answer] {
        let answers = Mutex([Answer?](repeating: nil, count: count))
        let next = Atomic(0)
        let work = { @Sendable in
            while case let number = next.add(1, ordering: .relaxed).oldValue, number < count {
                let answer = body(self[number])
                answers.withLock { $0[number] = answer }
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
        return answers.withLock { $0.map { $0! } }
    }
}
