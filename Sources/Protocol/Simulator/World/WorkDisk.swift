import Cluster

/// What a machine's disk holds for jobs.
struct WorkDisk {
    var headers: [JobID: JobHeader] = [:]
    /// When jobs ended, by the calendar.
    var ends: [JobID: Int64] = [:]
    var requests: Set<Digest> = []
    var plans: Set<Digest> = []
    var done: [Digest: [TaskResult]] = [:]
    var blobs: [Digest: [TaskID: TaskResult]] = [:]
    /// Tasks that a process began and has not ended.
    var atWork: Set<Workbench.Key> = []
    /// How many processes died while they ran a task, by plan.
    var deaths: [Digest: [TaskID: Int]] = [:]
    /// Blobs that do not match their digest, and the nodes that know it: they read them, or were told.
    var rotten: Set<Digest> = []
    var knownRotten: [Digest: Set<NodeID>] = [:]
    var outputsByJob: [JobID: Set<Digest>] = [:]

    /// Jobs with equal outputs share them.
    func hasOutputs(_ outputs: Digest) -> Bool { outputsByJob.values.contains { $0.contains(outputs) } }

    /// A request or a plan.
    func has(_ content: Digest) -> Bool { requests.contains(content) || plans.contains(content) }

    func isDeleted(_ id: JobID) -> Bool { headers[id]?.isDeleted == true }

    /// What comes late of a deleted job is not kept.
    mutating func keep(_ outputs: Digest, of id: JobID) {
        if !isDeleted(id) { outputsByJob[id, default: []].insert(outputs) }
    }

    /// The header, and what it names.
    func isWhole(_ id: JobID) -> Bool { headers[id].map(holds) ?? false }

    /// Whether this disk has the job's record with all that `header` names: an older one may lack the plan.
    func holds(_ header: JobHeader) -> Bool {
        guard let own = headers[header.id] else { return false }
        // Of a deleted job nothing but the header is kept.
        if own.isDeleted || header.isDeleted { return true }
        return requests.contains(header.request) && header.reign.plan.map(plans.contains) ?? true
    }
}

extension WorkDisk {
    /// A process starts: what the earlier one had begun, it died with.
    mutating func countDeaths() {
        for key in atWork { deaths[key.plan, default: [:]][key.task, default: 0] += 1 }
        atWork = []
    }
}
