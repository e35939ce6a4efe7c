import Cluster

/// The history of jobs that the simulator's invariant checks need. Most of it concerns a job's leader, the
/// coordinator with the highest persisted term, because nodes ignore coordinators of lower terms.
struct JobObserver {
    /// The interval between checks in nanoseconds, and thus the longest delay in seeing a change.
    static let samplingInterval: Int64 = 1_000_000_000

    /// The process that leads a job.
    struct Leader {
        let machine: Int
        let generation: Int
        let term: Term
        let run: RunID
        /// The times when the leader was first seen waiting for workers' reports, and granting tasks.
        var gathering: Int64?
        var running: Int64?

        func isSame(as other: Leader) -> Bool {
            (machine, generation, term, run) == (other.machine, other.generation, other.term, other.run)
        }
    }

    /// A claim on tasks that a coordinator received or granted.
    struct ObservedClaim {
        let time: Int64
        let job: JobID
        let tasks: TaskSet
    }

    /// Identifies one execution of a task on a machine.
    struct RunKey: Hashable {
        let job: JobID
        let task: TaskID
    }

    struct Run {
        let since: Int64
        /// The term whose coordinator granted the task as a speculative copy, or nil for an ordinary run.
        let speculative: Term?
        /// The first speculative copy of a term is exempt from the budget.
        let isFirst: Bool
        /// The time for which the task's machine was stalled, and used no CPU time.
        var stalled: Int64 = 0

        /// The processor time up to a moment.
        func spent(at time: Int64) -> Int64 { max(0, time - since - stalled) }
    }

    /// CPU nanoseconds that the ended runs of a job took.
    struct CPUUsage {
        var all: Int64 = 0
        /// The time that each term spent on speculative copies other than its first.
        var speculative: [Term: Int64] = [:]
        var copies = 0
        var firsts: Set<Term> = []
    }

    /// A heartbeat, with the term and run of the coordinator that received it.
    struct Beat {
        let term: Term
        let run: RunID
        let start: UInt64
        let sequence: UInt64
        /// The time of its arrival, in virtual nanoseconds.
        let receivedAt: Int64

        /// Returns whether `other` repeats or precedes this heartbeat, for the same process, term and run.
        func covers(_ other: Beat) -> Bool {
            (term, run, start) == (other.term, other.run, other.start) && sequence >= other.sequence
        }
    }

    struct JobAndNode: Hashable {
        let job: JobID
        let node: NodeID
    }

    var leaders: [JobID: Leader] = [:]
    /// This dictionary and the next four are keyed by machine index.
    var observedClaims: [Int: [ObservedClaim]] = [:]
    var runs: [Int: [RunKey: Run]] = [:]
    /// The time at which each request for work was sent, by the request's number.
    var workRequestTimes: [Int: [UInt64: Int64]] = [:]
    var beats: [Int: [JobAndNode: Beat]] = [:]
    var logs: [Int: [JobID: DoneLog]] = [:]
    /// When something last began or ended on a machine's slots.
    var slotsChanged: [Int: Int64] = [:]
    /// Since when a machine has been seen idle beside profitable work.
    var idleSince: [Int: Int64] = [:]
    /// Since when a job has had two coordinators, though views agree.
    var rivalsSince: [JobID: Int64] = [:]
    var cpuUsage: [JobID: CPUUsage] = [:]
    /// The time since which each finished task's blob has been on no live node.
    var blobMissingSince: [JobID: [TaskID: Int64]] = [:]
    /// What each set of outputs was made of, by its digest.
    var outputs: [Digest: Outputs] = [:]
    /// The time since which each job's record has lacked a replica, although a second node was available.
    var recordUnreplicatedSince: [JobID: Int64] = [:]
    /// The time since which each job's outputs have lacked a replica, although a second node was available.
    var outputsUnreplicatedSince: [JobID: Int64] = [:]
    /// The jobs whose complete record is currently on no live disk.
    var lostJobs: Set<JobID> = []
    /// The nodes that have ever persisted the header of each job.
    var headerNodes: [JobID: Set<NodeID>] = [:]
    /// Runs that a user asked to cancel.
    var cancels: Set<Cancel> = []
    /// Jobs that a user deleted.
    var deletions: Set<JobID> = []
    /// The child jobs, in the order in which they appeared.
    var children: [JobID] = []
    /// The keys of the sheets that were complete at some time.
    var completeSheets: Set<Digest> = []
    /// For how many sweeps each stage has run after the end of its parent.
    var orphanedStages: [JobID: Int] = [:]
    /// When the latest drain of each machine began.
    var drainBegan: [Int: Int64] = [:]
    /// Nodes that have finished draining.
    var drained: Set<NodeID> = []
    /// The time when an undrained disk was last lost, or a replica was damaged.
    var lastDiskLoss: Int64?
    /// When a process last started or ended, or a fault struck.
    var lastDisturbance: Int64 = 0

    /// When the topology last had a fault, or a node reported one.
    var lastTopologyFault: Int64?
    /// The states that jobs have reached, and when any job last made progress.
    var milestones: Set<Milestone> = []
    var lastProgress: Int64 = 0
    /// The time since which each job's outputs have been on dial-only nodes alone, beside an open node.
    var outputsBehindFirewallsSince: [JobID: Int64] = [:]

    /// A state of a job at its coordinator. Reaching the same one again is no progress.
    struct Milestone: Hashable {
        let job: JobID
        let run: RunID
        let phase: JobPhase
        /// The numbers of finished tasks, of blobs on the coordinator's disk, and of complete jobs.
        let counts: [Int]
    }

    struct Cancel: Hashable {
        let job: JobID
        let run: RunID
    }

    /// The inputs from which a set of outputs was assembled.
    struct Outputs {
        let plan: Digest
        let missing: TaskSet
        /// What a cluster of one node would have made.
        let expected: Digest
        let bytes: Int
        /// The results that the files of a partition hold.
        var blobs: [TaskID: Digest] = [:]
        /// The outputs of the partitions or sheets that the manifest describes.
        var children: [Digest] = []
    }

    /// Forgets what was recorded about a machine's previous process.
    mutating func restarted(_ machine: Int) {
        observedClaims[machine] = nil
        workRequestTimes[machine] = nil
        beats[machine] = nil
        logs[machine] = nil
        runs[machine] = nil
        slotsChanged[machine] = nil
        idleSince[machine] = nil
    }
}
