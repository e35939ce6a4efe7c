import Cluster

/// The outcome of one execution of a simulated task: a result blob, or the effect of an injected fault.
enum TaskEnd: Equatable {
    case blob
    /// The blob does not match its digest.
    case corruptBlob
    case failure(FailureKind)
    /// The process dies.
    case death
    case never

    var givesBlob: Bool { self == .blob || self == .corruptBlob }
}
