import Cluster

// How a task at work ends: with a blob, or as its trouble has it.

/// The end of one run of a task.
enum TaskEnd: Equatable {
    case blob
    /// It does not match its digest.
    case rottenBlob
    case failure(FailureKind)
    /// The process dies.
    case death
    case never

    var givesBlob: Bool { self == .blob || self == .rottenBlob }
}
