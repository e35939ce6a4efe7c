import Cluster

/// The job data on a simulated machine's disk: headers, requests, plans, task results and outputs.
struct WorkDisk {
    var headers: [JobID: JobHeader] = [:]
    /// The wall-clock time at which each job ended.
    var ends: [JobID: Int64] = [:]
    var requests: Set<Digest> = []
    var plans: Set<Digest> = []
    var done: [Digest: [TaskResult]] = [:]
    var blobs: [Digest: [TaskID: TaskResult]] = [:]
    /// Tasks that a process began and has not ended.
    var runningTasks: Set<VirtualExecutor.Key> = []
    /// How many processes died while they ran a task, by plan.
    var deaths: [Digest: [TaskID: Int]] = [:]
    /// The blobs that do not match their digest, and the nodes that have read them or were told so.
    var corrupt: Set<Digest> = []
    var knownCorrupt: [Digest: Set<NodeID>] = [:]
    var outputsByJob: [JobID: Set<Digest>] = [:]
    /// The time since which each of these outputs has been damaged without the node knowing.
    var damagedOutputs: [Digest: Int64] = [:]
    /// The header that is stored beside a job's outputs.
    var publishedRuns: [JobID: JobHeader] = [:]

    /// Returns whether any job has these outputs here. Jobs with equal outputs share them.
    func hasOutputs(_ outputs: Digest) -> Bool { outputsByJob.values.contains { $0.contains(outputs) } }

    /// Returns whether the request or plan with this digest is stored.
    func has(_ content: Digest) -> Bool { requests.contains(content) || plans.contains(content) }

    func isDeleted(_ id: JobID) -> Bool { headers[id]?.isDeleted == true }

    /// Stores a job's outputs, unless the job was deleted meanwhile.
    mutating func keep(_ outputs: Digest, of id: JobID) {
        if !hasOutputs(outputs) { damagedOutputs[outputs] = nil }
        if !isDeleted(id) { outputsByJob[id, default: []].insert(outputs) }
    }

    mutating func remove(_ outputs: Digest, of id: JobID) {
        outputsByJob[id]?.remove(outputs)
        if publishedRuns[id]?.files?.outputs == outputs { publishedRuns[id] = nil }
    }

    /// Stores the header beside its outputs, if they are here. A complete run gives way only to another.
    mutating func keepBesideOutputs(_ header: JobHeader) {
        guard let outputs = header.files?.outputs, outputsByJob[header.id]?.contains(outputs) == true,
            header.isComplete || publishedRuns[header.id]?.isComplete != true
        else { return }
        publishedRuns[header.id] = header
    }

    /// Returns whether the job's header, request and plan are all stored.
    func hasCompleteRecord(_ id: JobID) -> Bool { headers[id].map(holds) ?? false }

    /// Whether this disk has the job's record with all that `header` names: an older one may lack the plan.
    func holds(_ header: JobHeader) -> Bool {
        guard let stored = headers[header.id] else { return false }
        // Only the header of a deleted job is kept.
        if stored.isDeleted || header.isDeleted { return true }
        return requests.contains(header.request) && header.termState.plan.map(plans.contains) ?? true
    }
}

extension WorkDisk {
    /// Counts a crash, at process start, against each task that the previous process left unfinished.
    mutating func countDeaths() {
        for key in runningTasks { deaths[key.plan, default: [:]][key.task, default: 0] += 1 }
        runningTasks = []
    }
}
