import Cluster
import NodeDisk

/// Exposes the node's operations to the web server and the commands, grouped into one type per topic.
extension ClusterNode {
    /// Sends queries to this node and its peers.
    public var peerQueries: PeerQuestions {
        PeerQuestions(
            id: id, peers: shell.dependencies.peers, queryHandler: queryHandler, threads: queryThreads)
    }

    /// Lists and changes the cluster's keys and tokens.
    public var keys: ClusterKeys {
        ClusterKeys(
            loop: loop, waiters: waiters, requests: keyRequests, confirmations: confirmations, logger: logger)
    }

    /// Confirms that changes are on the disks of the nodes.
    public var confirmations: ChangeConfirmations { ChangeConfirmations(loop: loop, shell: shell) }

    /// The copies of outputs in object storage.
    public var copies: StorageCopies {
        StorageCopies(id: id, uploader: queryHandler.copies, peerQueries: peerQueries)
    }

    /// Renders tasks again, and compares them.
    public var verifier: TaskVerifier { TaskVerifier(node: self) }

    /// Checks and repairs the replicas of outputs.
    public var checker: ReplicaChecker { ReplicaChecker(node: self) }

    /// Lists scenes and estimates a job before it is submitted.
    public var previews: JobPreviews { JobPreviews(node: self) }

    /// Reads map tiles, pixel values and time series from mosaics.
    public var pixels: PixelQueries { PixelQueries(node: self) }

    /// Lists the members of the cluster.
    public var cluster: ClusterMembers {
        ClusterMembers(
            loop: loop, links: links, queryHandler: queryHandler, peerQueries: peerQueries, log: nodeLog)
    }

    /// Drains nodes and removes them from the cluster.
    public var drains: NodeDrains {
        NodeDrains(id: id, loop: loop, orders: orders, confirmations: confirmations)
    }

    /// Collects the node's metrics.
    public var meter: NodeMeter { NodeMeter(node: self) }

    /// Progress and history of jobs.
    public var monitor: JobMonitor {
        JobMonitor(id: id, loop: loop, queryHandler: queryHandler, peerQueries: peerQueries)
    }

    /// Reads the task grids and field polygons of jobs from their plans.
    public var plans: JobPlans { JobPlans(id: id, shell: shell, cache: grids, peerQueries: peerQueries) }

    /// The sheets of mosaics.
    public var sheets: JobSheets { JobSheets(id: id, loop: loop, plans: plans) }

    /// The files of finished jobs.
    public var files: JobOutputs {
        JobOutputs(
            id: id, loop: loop, shell: shell, outputs: outputs, scrubber: scrubber, peerQueries: peerQueries)
    }

    /// Times and sizes of jobs.
    public var facts: JobFacts {
        JobFacts(
            loop: loop, shell: shell, startTimes: startTimes, monitor: monitor, sheets: sheets,
            peerQueries: peerQueries)
    }

    var orders: PeerOrders { PeerOrders(bulk: bulk, operations: operations) }
}

extension ClusterNode {
    /// Whether one of the node's disks does not answer.
    public var hasHungDisk: Bool {
        DiskFolder.allCases.contains { shell.dependencies.disks.disks[$0] == .hung }
    }
}
