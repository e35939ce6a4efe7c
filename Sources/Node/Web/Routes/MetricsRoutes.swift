import API
import Basics
import Blobs
import Cluster
import Foundation
import HTTPTypes
import Hummingbird
import NodeRuntime
import NodeState
import Platform
import Threads

// The monitoring routes: the readiness probe `/readyz` and the Prometheus endpoint `/metrics`.

extension WebServer {
    func addMetricsRoutes(to router: Router<BasicRequestContext>) {
        router.get("readyz") { [node] _, _ in
            let figures = await node.meter.figures()
            guard figures.isReady else {
                throw Problem(.serviceUnavailable, figures.notReadyReason)
            }
            // Warnings leave the node ready, because the first node serves users before the others join.
            let lines = ["ready"] + figures.warnings.map(\.text)
            return Response(
                status: .ok, headers: [.contentType: "text/plain; charset=utf-8"],
                body: ResponseBody(byteBuffer: ByteBuffer(string: lines.joined(separator: "\n") + "\n")))
        }
        router.get("metrics") { [node, access] request, _ in
            // Other users of the machine may read the metrics, but not the paths and URLs in errors.
            let seesErrors = (try? access.checkUser(request.head)) != nil
            let text =
                await Metrics.text(node.meter.figures(), ProcessFigures())
                + Metrics.text(node.names.reports(), withErrors: seesErrors)
            return Response(
                status: .ok, headers: [.contentType: "text/plain; version=0.0.4; charset=utf-8"],
                body: ResponseBody(byteBuffer: ByteBuffer(string: text)))
        }
    }
}

extension NodeFigures {
    /// Why the node is not ready.
    fileprivate var notReadyReason: String {
        if isLeaving { return "draining: the node is moving its work to other nodes" }
        if let isolationReason, isolationReason.isShutOut { return isolationReason.reason }
        return "starting: the node has not tried all seeds yet"
    }
}

/// Formats a node's metrics for Prometheus.
enum Metrics {
    static func text(_ names: [NameReport], withErrors: Bool) -> String {
        var page = PrometheusText()
        page.add(
            "arbutus_result_age_seconds", .gauge, "Time since the current version of a name was finished.",
            names.compactMap { name in name.ageSeconds.map { ([("name", name.name)], Double($0)) } })
        page.add(
            "arbutus_update_failed", .gauge, "Whether the last update of a name has failed, and why.",
            names.map {
                (
                    [("name", $0.name), ("error", String(($0.error ?? "").prefix(withErrors ? 200 : 0)))],
                    $0.error == nil ? 0 : 1
                )
            })
        page.add(
            "arbutus_schedule_paused", .gauge, "Whether a schedule is paused.",
            names.compactMap { name in name.paused.map { ([("name", name.name)], $0 ? 1 : 0) } })
        page.add(
            "arbutus_schedule_success_timestamp_seconds", .gauge,
            "Due time of a schedule's last successful check.",
            names.compactMap { name in
                name.succeeded.flatMap(Timestamp.seconds).map { ([("name", name.name)], $0) }
            })
        page.add(
            "arbutus_schedule_interval_seconds", .gauge, "Time between the checks of a schedule.",
            names.compactMap { name in name.intervalSeconds.map { ([("name", name.name)], Double($0)) } })
        return page.text
    }

    static func text(_ node: NodeFigures, _ process: ProcessFigures) -> String {
        var page = PrometheusText()
        page.add(
            "arbutus_build_info", .gauge, "Version and engine fingerprint.",
            [([("version", node.version), ("engine", node.engine)], 1)])
        page.add(
            "arbutus_ready", .gauge, "1 when the node is in the cluster and accepts work.",
            node.isReady ? 1 : 0)
        page.add(
            "arbutus_members", .gauge, "Members of the cluster as seen by this node, including itself.",
            by: "state",
            ["alive": 0, "suspect": 0, "dead": 0, "left": 0].merging(node.members) { $1 })
        let kinds = Dictionary(grouping: node.warnings, by: \.kind.rawValue).mapValues(\.count)
        page.add(
            "arbutus_warnings", .gauge,
            "Problems of the cluster as seen by this node; /readyz has the details.",
            by: "about",
            Dictionary(uniqueKeysWithValues: ClusterWarning.Kind.allCases.map { ($0.rawValue, 0) })
                .merging(kinds) { $1 })
        if let expiry = node.certificateExpiry {
            page.add(
                "arbutus_certificate_expiry_timestamp_seconds", .gauge, "When the TLS certificate expires.",
                Double(expiry))
        }
        addDisks(node, to: &page)
        addMosaics(node, to: &page)
        addWork(node, to: &page)
        addQueues(to: &page)
        addTraffic(node, to: &page)
        if let store = node.store {
            page.add("arbutus_store_bytes", .gauge, "Size of the cache in bytes.", Double(store.bytes))
            page.add("arbutus_store_blobs", .gauge, "Results in the cache.", Double(store.blobs))
            page.add(
                "arbutus_store_limit_bytes", .gauge,
                "Size limit of the cache in bytes, not counting results in use.", Double(store.limit))
        }
        page.add(
            "arbutus_hung_reads", .gauge, "Reads that have not returned for 10 s, by path or host.",
            NodeFacts.hungSources.map { ([("source", $0.source)], Double($0.threads)) })
        page.add(
            "arbutus_memory_reserved_bytes", .gauge, "Memory that running work has reserved.",
            Double(MemoryBudget.shared.reserved))
        addProcess(process, to: &page)
        return page.text
    }

    private static func addDisks(_ node: NodeFigures, to page: inout PrometheusText) {
        page.add(
            "arbutus_disk_state", .gauge, "1 for the state that each of this node's folders is in.",
            DiskFolder.allCases.flatMap { folder in
                DiskState.allCases.map {
                    (
                        [("folder", folder.rawValue), ("state", $0.rawValue)],
                        node.diskStates[folder] == $0 ? 1 : 0
                    )
                }
            })
        page.add(
            "arbutus_disk_free_bytes", .gauge,
            "Free space on the disk of the data folder and of the mosaics.",
            node.disks.map { ([("folder", $0.folder)], Double($0.free)) })
        page.add(
            "arbutus_disk_bytes", .gauge, "Size of the disk of the data folder and of the mosaics.",
            node.disks.map { ([("folder", $0.folder)], Double($0.bytes)) })
    }

    private static func addMosaics(_ node: NodeFigures, to page: inout PrometheusText) {
        page.add(
            "arbutus_mosaics", .gauge,
            "Mosaics and sheets by their replicas on sound disks of live nodes; 2 means two or more.",
            by: "copies", ["0": node.mosaics[0], "1": node.mosaics[1], "2": node.mosaics[2]])
        page.add(
            "arbutus_checked_bytes_total", .counter,
            "Bytes of mosaics that this node has read to check them.",
            Double(node.checkedBytes))
        page.add(
            "arbutus_damaged_copies_total", .counter, "Damaged replicas of mosaics found on this node.",
            by: "outcome", node.damagedCopies)
    }

    private static func addWork(_ node: NodeFigures, to page: inout PrometheusText) {
        page.add(
            "arbutus_jobs", .gauge, "Jobs known to this node.", by: "state",
            ["running": 0, "complete": 0, "partial": 0, "failed": 0, "cancelled": 0].merging(node.jobs) { $1 }
        )
        page.add(
            "arbutus_jobs_waiting", .gauge, "Running jobs that are waiting, by reason.", by: "reason",
            ["turn": 0, "room": 0, "memory": 0, "input": 0, "engine": 0, "plan": 0].merging(node.waiting) {
                $1
            })
        page.add(
            "arbutus_jobs_by_role", .gauge, "Running jobs in which this node takes part.", by: "role",
            ["coordinator": node.coordinates, "keeper": node.recordReplicas])
        page.add("arbutus_slots", .gauge, "Maximum number of tasks at a time.", Double(node.slots))
        page.add(
            "arbutus_tasks_at_work", .gauge, "Tasks running or queued on this node.",
            Double(node.tasksAtWork))
        page.add(
            "arbutus_tasks_started_total", .counter,
            "Tasks started on this node, including retries and speculative copies.", Double(node.startedTasks)
        )
        page.add(
            "arbutus_tasks_total", .counter, "Tasks finished on this node, and results copied to it.",
            by: "outcome", ["finished": 0, "failed": 0, "copied": 0].merging(node.tasks) { $1 })
        page.add(
            "arbutus_assemblies_total", .counter, "Outputs assembled on this node.", Double(node.assemblies))
        page.add(
            "arbutus_grants_total", .counter, "Ranges of tasks granted to this node.",
            Double(node.work.grants))
        page.add(
            histogram: "arbutus_grant_wait_seconds",
            "Time this node waits for new tasks while a job is running.",
            bounds: WorkTally.waitBounds.map(\.seconds), counts: node.work.waits,
            sum: node.work.waited.seconds)
        page.add(
            "arbutus_steals_total", .counter,
            "Task ranges stolen by this node (in) or from it (out, excluding jobs it coordinates).",
            by: "direction", ["in": node.work.steals, "out": node.stealsOut])
    }

    private static func addQueues(to page: inout PrometheusText) {
        let queues = QueueLoad.all
        page.add(
            "arbutus_queue_waiting", .gauge, "Items of background work that wait.", by: "queue",
            queues.mapValues(\.waiting))
        page.add(
            "arbutus_queue_running", .gauge, "Items of background work that run.", by: "queue",
            queues.mapValues(\.running))
        page.add(
            "arbutus_queue_done_total", .counter, "Items of background work that have ended.", by: "queue",
            queues.mapValues(\.done))
    }

    private static func addTraffic(_ node: NodeFigures, to page: inout PrometheusText) {
        let directions = [
            ("sent", node.sent + [node.datagramsSent]),
            ("received", node.received + [node.datagramsReceived]),
        ]
        for (direction, traffic) in directions {
            page.add(
                "arbutus_\(direction)_bytes_total", .counter,
                "Bytes \(direction) by kind: gossip uses UDP, all other kinds use TCP.",
                traffic.map { ([("kind", $0.kind)], Double($0.bytes)) })
            page.add(
                "arbutus_\(direction)_messages_total", .counter, "Messages and items \(direction) by kind.",
                traffic.map { ([("kind", $0.kind)], Double($0.messages)) })
        }
        page.add(
            "arbutus_datagrams_dropped_total", .counter, "Datagrams ignored.", by: "reason",
            node.datagramsDropped)
        page.add(
            "arbutus_handshakes_failed_total", .counter, "Handshakes that failed.",
            Double(node.handshakesFailed))
        page.add(
            "arbutus_connections_turned_away_total", .counter,
            "Connections refused because of too many unfinished handshakes.",
            Double(node.connectionsTurnedAway))
        page.add(
            "arbutus_inputs_dropped_total", .counter,
            "Protocol inputs dropped because the queue was full.", Double(node.inputsDropped))
        page.add(
            "arbutus_uplink_full", .gauge,
            "1 while the uplink is saturated; queued tasks then stay on this node.",
            node.isUplinkFull ? 1 : 0)
    }

    private static func addProcess(_ process: ProcessFigures, to page: inout PrometheusText) {
        page.add(
            "process_resident_memory_bytes", .gauge, "Resident memory.", Double(process.residentBytes))
        page.add("process_cpu_seconds_total", .counter, "User and system CPU time.", process.cpuSeconds)
        page.add("process_threads", .gauge, "Threads.", Double(process.threads))
        page.add("process_open_fds", .gauge, "Open file descriptors.", Double(process.openFiles))
        page.add(
            "process_start_time_seconds", .gauge, "Start time of the process in seconds since 1970.",
            process.startTime)
    }
}

/// The resource usage of this process from proc(5); unavailable values are zero.
struct ProcessFigures {
    private(set) var residentBytes = 0
    private(set) var cpuSeconds = 0.0
    private(set) var threads = 0
    private(set) var openFiles = 0
    private(set) var startTime = 0.0

    init() {
        // The process name, in parentheses, may contain spaces, so fields are counted from its end.
        if let name = ProcFile.text("/proc/self/stat").split(separator: ")").last {
            let fields = name.split(separator: " ").map { Double($0) ?? 0 }
            let ticks = Double(sysconf(Int32(_SC_CLK_TCK)))
            // 11 and 12 are utime and stime, 17 is num_threads, 19 is starttime, and 21 is rss.
            if fields.count > 21 {
                cpuSeconds = (fields[11] + fields[12]) / ticks
                threads = Int(fields[17])
                startTime = Self.bootTime + fields[19] / ticks
                residentBytes = Int(fields[21]) * sysconf(Int32(_SC_PAGESIZE))
            }
        }
        if let files = try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd") {
            openFiles = files.count
        }
    }

    /// Seconds since 1970 at which the machine started.
    private static let bootTime: Double = {
        let line = ProcFile.text("/proc/stat").split(separator: "\n").first { $0.hasPrefix("btime ") }
        return line.flatMap { Double($0.dropFirst(6)) } ?? 0
    }()
}
