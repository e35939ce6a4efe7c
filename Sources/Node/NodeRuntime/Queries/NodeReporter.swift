import API
import Basics
import Cluster
import Foundation
import NodeDisk
import NodeState
import NodeWork
import Platform
import Synchronization
import Threads
import Transfers

/// Describes this node to its peers and to the web server: its load, disks, endpoints and recent activity.
struct NodeReporter: Sendable {
    private let resources: NodeResources
    private let name: String
    private let loop: NodeLoop
    private let endpoints: NodeEndpoints
    private let live: LiveJobs
    private let begin: NodeClock.Instant
    private let log: ActivityLog
    private let survey: DiskSurvey

    init(
        _ setup: NodeSetup, _ resources: NodeResources, loop: NodeLoop, endpoints: NodeEndpoints,
        live: LiveJobs, tally: NodeCounters
    ) {
        self.resources = resources
        self.loop = loop
        self.endpoints = endpoints
        self.live = live
        name = setup.name
        begin = resources.clock.now
        survey = DiskSurvey(
            data: setup.data, outputs: resources.outputs, store: resources.store, clock: resources.clock)
        log = ActivityLog(from: ActivityLog.Totals(time: begin))
        log.follow(tally, clock: resources.clock)
    }

    /// Returns the present facts, or nil if the protocol's thread does not answer. It may block.
    func facts() -> NodeFacts? {
        let localID = resources.localID
        let clock = resources.clock
        let diskUsage = survey.diskUsage
        let snapshot = loop.readStateBlocking { WorkSnapshot($0, diskUsage) }
        guard let work = snapshot else { return nil }
        let web = endpoints.web.withLock { $0 }
        return NodeFacts(
            node: "\(localID)", name: name.isEmpty ? nil : name, version: ArbutusVersion.string,
            load: NodeFacts.machineLoad,
            cores: MachineSize.cores, memory: ResidentMemory.bytes(),
            memoryLimit: resources.limits.memory, slots: resources.limits.threads, running: work.running,
            queued: work.queued, coordinates: work.coordinates,
            uptime: (clock.now - begin).inSeconds.rounded(),
            web: web.isEncrypted ? nil : web.address, pages: web.isEncrypted ? web.url : web.advertised,
            share: endpoints.share.withLock { $0 },
            shareState: endpoints.shareState.withLock { $0 }, room: work.diskUsage,
            drain: work.duties?.sentence(on: localID), activity: log.activity,
            hungReads: NodeFacts.hungSources,
            certificateExpiry: endpoints.certificateExpiry.withLock { $0 },
            time: clock.unixTime,
            steals: live.steals.sorted { $0.key < $1.key }.flatMap { victim, thieves in
                thieves.sorted { $0.key < $1.key }.map {
                    NodeFacts.Steals(victim: "\(victim)", thief: "\($0.key)", count: $0.value)
                }
            })
    }
}

/// A snapshot of a node's current work.
private struct WorkSnapshot: Sendable {
    var running = 0
    var queued = 0
    var coordinates = 0
    /// The disk usage with job titles, without the jobs that were deleted since the last scan.
    var diskUsage: NodeDiskUsage?
    /// The work and data still to hand over, or nil unless the node is being drained.
    var duties: Duties?

    init(_ node: Node, _ diskUsage: NodeDiskUsage?) {
        self.diskUsage = diskUsage
        guard let jobs = node.jobs else { return }
        if node.isDraining { duties = jobs.duties }
        var sizes: [JobID: Int] = [:]
        for job in diskUsage?.largest ?? [] {
            guard let id = JobID(job.job), jobs.jobTable[id]?.isDeleted != true else { continue }
            // The size of a sheet is added to that of its parent job.
            sizes[jobs.jobTable[id].flatMap(jobs.jobTable.parent)?.id ?? id, default: 0] += job.bytes
        }
        let largest = sizes.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.prefix(5)
        self.diskUsage?.largest = largest.map { id, bytes in
            NodeDiskUsage.Job(job: "\(id)", title: jobs.jobTable[id]?.title ?? "", bytes: bytes)
        }
        coordinates = jobs.coordinators.values.count { $0.header.isLive }
        (running, queued) = jobs.worker.load
    }
}
