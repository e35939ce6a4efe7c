public import Cluster

// Faults that meet jobs: who bears one dies, tasks that do not work, engines that differ, users who change
// their minds, and machines that sleep.

/// What is wrong with a task.
public enum TaskTrouble: Equatable, Sendable {
    /// The first so many runs of it never end.
    case hangs(Int)
    /// It fails wherever it runs.
    case isPoison
    /// It fails on this machine.
    case failsOn(Int)
    /// The first so many processes that run it die of it; in a child process it is a failure.
    case crashes(Int)
    /// The first so many blobs of it do not match their digest.
    case rots(Int)
    /// Its input cannot be had before this moment of the run.
    case lacksInput(until: Span)
    /// Its read does not return before this moment of the run.
    case blocks(until: Span)
    /// So many processes die when they plan its job. Only the trouble of task 0 counts.
    case killsPlanning(Int)
    /// So many processes die when they assemble its job. Only the trouble of task 0 counts.
    case killsAssembly(Int)
}

/// A part in a job.
public enum Bearer: String, CaseIterable, Sendable { case coordinator, firstKeeper, secondKeeper }

/// A task by the numbers of its job and of itself.
struct TaskName: Hashable {
    let job: Int
    let task: Int
}

/// A user who waits for the end of a job to ask for something.
struct Ambush {
    let machine: Int
    let kind: UserRequest
    let after: Span
}

/// Users' requests, until they are answered.
struct UserRequests {
    /// Where it was asked, of which process, and when.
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
