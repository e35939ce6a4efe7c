package import Cluster
import NodeDisk
import Synchronization
package import Threads

/// Keeps on disk which inputs this node is reading outside tasks, and which it was reading when it or a child
/// process died.
package final class CrashMarks: Sendable {
    /// Marks without a further death expire after this many seconds.
    private static let lifetime = 30.0 * 86_400

    private let reading: MarkerFolder
    private let deaths: MarkerFolder
    private let clock: NodeClock
    private let publish: @Sendable ([CrashMark]) -> Void
    private let readCount = Atomic(0)

    /// - Parameter publish: receives the marks whenever they may have changed.
    package init(folder: String, clock: NodeClock, publish: @escaping @Sendable ([CrashMark]) -> Void) {
        reading = MarkerFolder("\(folder)/reading")
        deaths = MarkerFolder("\(folder)/died-reading")
        self.clock = clock
        self.publish = publish
        // The read that began last is the most likely cause, and so has to give the latest mark.
        var counted: Set<Substring> = []
        for file in reading.files.reversed() {
            let inputs = file.name.prefix { $0 != "-" }
            if UInt32(inputs) != nil, counted.insert(inputs).inserted {
                deaths.mark(String(inputs), adding: 1)
            }
            reading.remove(file.name)
        }
    }

    /// Runs `body`, which reads some inputs. It runs even if the disk takes no mark.
    func marking<Value>(_ inputs: UInt32?, _ body: () throws -> Value) rethrows -> Value {
        guard let inputs else { return try body() }
        let name = "\(inputs)-\(readCount.add(1, ordering: .relaxed).newValue)"
        Waits.reading(reading.path) { reading.mark(name) }
        defer { Waits.reading(reading.path) { reading.remove(name) } }
        return try body()
    }

    /// Records that these inputs have crashed a child process, which leaves no doubt.
    func confirm(_ inputs: [UInt32]) {
        for hash in inputs { deaths.mark("\(hash)", adding: Int(CrashEvidence.deathsBeforeIsolation)) }
        publish(current())
    }

    /// Publishes the marks now, and again each day while any may expire.
    package func announce() {
        publish(current())
        clock.after(.seconds(86_400)) { [weak self] in self?.announce() }
    }

    private func current() -> [CrashMark] {
        let all = deaths.files
        let kept = all.prefix(CrashMark.maxCount).prefix { clock.unixTime - $0.time < Self.lifetime }
        for file in all.dropFirst(kept.count) { deaths.remove(file.name) }
        return kept.compactMap { file in
            UInt32(file.name).map { CrashMark(inputs: $0, deaths: UInt8(min(file.count, 2))) }
        }
    }
}
