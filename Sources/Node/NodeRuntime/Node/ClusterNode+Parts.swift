// The parts of a node that others ask, each a type in `Parts`.

extension ClusterNode {
    /// Asks this node and others.
    public var questions: PeerQuestions {
        PeerQuestions(id: id, peers: shell.parts.peers, answers: answers, threads: asking)
    }

    /// The cluster's keys.
    public var keys: ClusterKeys {
        ClusterKeys(
            loop: loop, waiters: waiters, requests: keyRequests, confirmations: confirmations, logger: logger)
    }

    /// Confirms that changes are on the disks of the nodes.
    public var confirmations: ChangeConfirmations { ChangeConfirmations(loop: loop, shell: shell) }

    /// The copies of outputs in object storage.
    public var copies: StorageCopies { StorageCopies(id: id, own: answers.copies, questions: questions) }

    /// Renders tasks again, and compares them.
    public var verifier: TaskVerifier { TaskVerifier(node: self) }

    /// Checks and repairs the copies of outputs.
    public var checker: CopyChecker { CopyChecker(node: self) }

    /// Scenes and estimates before a job.
    public var previews: JobPreviews { JobPreviews(node: self) }

    /// Tiles, values and series of mosaics.
    public var pixels: PixelQueries { PixelQueries(node: self) }

    /// The members.
    public var cluster: ClusterMembers {
        ClusterMembers(loop: loop, wires: wires, answers: answers, questions: questions)
    }

    /// Has nodes leave.
    public var drains: NodeDrains {
        NodeDrains(id: id, loop: loop, orders: orders, confirmations: confirmations)
    }

    /// The figures for metrics.
    public var meter: NodeMeter { NodeMeter(node: self) }

    /// Progress and history of jobs.
    public var monitor: JobMonitor { JobMonitor(id: id, loop: loop, answers: answers, questions: questions) }

    /// Grids and fields of jobs.
    public var plans: JobPlans { JobPlans(id: id, shell: shell, cache: grids, questions: questions) }

    /// The sheets of mosaics.
    public var sheets: JobSheets { JobSheets(id: id, loop: loop, plans: plans) }

    /// The files of finished jobs.
    public var files: JobOutputs {
        JobOutputs(
            id: id, loop: loop, shell: shell, outputs: outputs, scrubber: scrubber, questions: questions)
    }

    /// Times and sizes of jobs.
    public var facts: JobFacts {
        JobFacts(
            loop: loop, shell: shell, beginnings: beginnings, monitor: monitor, sheets: sheets,
            questions: questions)
    }

    var orders: PeerOrders { PeerOrders(bulk: bulk, operations: operations) }
}
