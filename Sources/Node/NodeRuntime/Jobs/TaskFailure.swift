import Cluster
import Raster

// A source that cannot be reached is waited for, and one that is no good is not: another node tries, and
// three that agree give the task up (Stealing.md, Failures).

extension FailureKind {
    /// What to make of a task that could not read its sources.
    ///
    /// - Parameter errors: one for each source, at least one.
    init(_ errors: [RasterError]) {
        let lasting = errors.filter { $0.failure?.passes != true }
        let told = lasting.isEmpty ? errors.prefix(1) : lasting[...]
        let reason = JobReason(
            told.map(\.description).joined(separator: "; "), code: .unreadable,
            file: told.first?.file)
        self = lasting.isEmpty ? .input(reason: reason) : .error(reason: reason)
    }
}
