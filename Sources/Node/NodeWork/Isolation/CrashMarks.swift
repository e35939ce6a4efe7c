package import Cluster
import Foundation
import Synchronization
package import Threads

/// Keeps on disk which inputs this node is reading outside tasks, and which it was reading when it or a child
/// process died. An empty file marks a read, and each death adds a byte to another.
///
/// The files are not synced: the page cache survives a crash, and a power cut is not an input's fault.
package final class CrashMarks: Sendable {
    /// Marks without a further death expire after this many seconds.
    private static let lifetime = 30.0 * 86_400

    private let readingFolder: String
    private let deathFolder: String
    private let clock: NodeClock
    private let publish: @Sendable ([CrashMark]) -> Void
    private let readCount = Atomic(0)

    /// - Parameter publish: receives the marks whenever they may have changed.
    package init(folder: String, clock: NodeClock, publish: @escaping @Sendable ([CrashMark]) -> Void) {
        (readingFolder, deathFolder) = ("\(folder)/reading", "\(folder)/died-reading")
        self.clock = clock
        self.publish = publish
        // A node with a full disk has to start without these folders.
        for path in [readingFolder, deathFolder] { mkdir(path, 0o700) }
        // The read that began last is the most likely cause, and so has to give the latest mark.
        var counted: Set<UInt32> = []
        for file in files(in: readingFolder).reversed() {
            if counted.insert(file.inputs).inserted { add(deaths: 1, to: file.inputs) }
            unlink(file.path)
        }
    }

    /// Runs `body`, which reads some inputs. It runs even if the disk takes no mark.
    func marking<Value>(_ inputs: UInt32?, _ body: () throws -> Value) rethrows -> Value {
        guard let inputs else { return try body() }
        let path = "\(readingFolder)/\(inputs)-\(readCount.add(1, ordering: .relaxed).newValue)"
        Waits.reading(readingFolder) { _ = close(open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)) }
        defer { Waits.reading(readingFolder) { _ = unlink(path) } }
        return try body()
    }

    /// Records that these inputs have crashed a child process, which leaves no doubt.
    func confirm(_ inputs: [UInt32]) {
        for hash in inputs { add(deaths: CrashEvidence.deathsBeforeIsolation, to: hash) }
        publish(current())
    }

    /// Publishes the marks now, and again each day while any may expire.
    package func announce() {
        publish(current())
        clock.after(.seconds(86_400)) { [weak self] in self?.announce() }
    }

    private func current() -> [CrashMark] {
        let all = files(in: deathFolder)
        let kept = all.prefix(CrashMark.maxCount).prefix { clock.unixTime - $0.time < Self.lifetime }
        for file in all.dropFirst(kept.count) { unlink(file.path) }
        return kept.map { CrashMark(inputs: $0.inputs, deaths: UInt8(min($0.size, 2))) }
    }

    private func add(deaths: UInt8, to inputs: UInt32) {
        let file = open("\(deathFolder)/\(inputs)", O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        write(file, [UInt8](repeating: 1, count: Int(deaths)), Int(deaths))
        close(file)
    }

    /// Lists a folder, the latest file first.
    private func files(in folder: String) -> [(path: String, inputs: UInt32, size: Int, time: Double)] {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
        return names.compactMap { name in
            var info = stat()
            let path = "\(folder)/\(name)"
            guard let inputs = UInt32(name.prefix { $0 != "-" }), stat(path, &info) == 0 else { return nil }
            return (
                path, inputs, info.st_size, Double(info.st_mtim.tv_sec) + Double(info.st_mtim.tv_nsec) / 1e9
            )
        }.sorted { $0.3 > $1.3 }
    }
}
