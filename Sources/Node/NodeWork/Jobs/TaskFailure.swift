import Basics
import Cluster

/// Classifies the read errors of a task. The task waits for an unreachable source. After a permanent error
/// another node tries, and the task fails once three nodes agree (Stealing.md, Failures).
extension FailureKind {
    /// Treats the failure as transient only if all its errors are.
    ///
    /// - Parameter errors: one for each source, at least one.
    init(_ errors: [RasterError]) {
        let permanent = errors.filter { $0.failure?.isTransient != true }
        let reported = permanent.isEmpty ? errors.prefix(1) : permanent[...]
        let reason = JobReason(
            reported.map(\.description).joined(separator: "; "), code: .unreadable,
            file: reported.first?.file)
        self = permanent.isEmpty ? .input(reason: reason) : .error(reason: reason)
    }
}
