public import Cluster

/// A fault that the simulator injects into one task of a job.
public enum TaskFault: Equatable, Sendable {
    /// The task hangs on this many attempts.
    case hangs(Int)
    /// The task fails on every machine.
    case isPoison
    /// The task fails on this machine.
    case failsOn(Int)
    /// The task kills its process on this many attempts. In a child process, that is an ordinary failure.
    case crashes(Int)
    /// The task's blob is corrupt on this many attempts.
    case corruptsBlob(Int)
    /// The task's input is unavailable until this time.
    case lacksInput(until: Span)
    /// A read of the task blocks until this time.
    case blocks(until: Span)
    /// Planning the job kills this many processes. The fault must be set on task 0.
    case killsPlanning(Int)
    /// Assembling the job kills this many processes. The fault must be set on task 0.
    case killsAssembly(Int)
}

/// A node's role in a job: its coordinator, or one of the two nodes (keepers) that replicate its record.
public enum JobRole: String, CaseIterable, Sendable { case coordinator, firstKeeper, secondKeeper }

/// Identifies a task by its job's index and its index in that job.
struct TaskName: Hashable {
    let job: Int
    let task: Int
}

/// A user request that is held back until the job's assembly begins.
struct DeferredRequest {
    let machine: Int
    let kind: UserRequest
    let after: Span
}

/// Tracks the user requests that have not been answered.
struct UserRequests {
    /// The process that received a request, and the time.
    struct Asked {
        let machine: Int
        let generation: Int
        let at: Int64
    }

    private(set) var open: [UInt64: Asked] = [:]
    private var last: UInt64 = 0

    mutating func asked(at machine: Machine, _ time: Int64) -> UInt64 {
        last += 1
        open[last] = Asked(machine: machine.index, generation: machine.generation, at: time)
        return last
    }

    mutating func answered(_ number: UInt64) { open[number] = nil }
}
