import Foundation
import Synchronization

/// Lets tests pause a job at a known point. `ARBUTUS_HOLD` names a file that contains a number. While the
/// file exists, the process renders at most that many tasks. Release builds pause too, so that the same
/// tests can run against the packages.
package enum TaskHold {
    private static let path = ProcessInfo.processInfo.environment["ARBUTUS_HOLD"]
    private static let begun = Atomic(0)

    /// Waits while the file `$ARBUTUS_HOLD.PHASE` exists, and shows that by creating
    /// `$ARBUTUS_HOLD.PHASE.PID`.
    package static func wait(in phase: String) {
        guard let file = path.map({ "\($0).\(phase)" }), access(file, F_OK) == 0 else { return }
        _ = FileManager.default.createFile(atPath: "\(file).\(getpid())", contents: nil)
        while access(file, F_OK) == 0 { Thread.sleep(forTimeInterval: 0.02) }
    }

    /// Blocks until the next task may be rendered or is cancelled.
    static func wait(isStopped: () -> Bool) {
        guard let path else { return }
        let number = begun.add(1, ordering: .relaxed).newValue
        while let text = try? String(contentsOfFile: path, encoding: .utf8), number > Int(text) ?? 0,
            !isStopped()
        {
            Thread.sleep(forTimeInterval: 0.02)
        }
    }
}
