public import API
public import Cluster
import Foundation
public import NodeState
import NodeWork
import Threads
import Transfers

/// Looks up the start and end times of jobs and the sizes of their outputs.
public struct JobFacts: Sendable {
    let loop: NodeLoop
    let outputSizes: OutputSizes
    let startTimes: JobStartTimes
    let monitor: JobMonitor
    let sheets: JobSheets
    let peerQueries: PeerQuestions

    /// Returns when each job was created, started and finished.
    public func times(of jobs: [JobView]) async -> [JobID: JobTimes] {
        let now = loop.clock.unixTime
        let protocolTime = loop.clock.protocolTime
        let ids = jobs.map(\.id)
        let ages = await loop.readState { node in
            ids.map { id in node.jobs?.jobTable.age(ofEnded: id, now: protocolTime).map(\.seconds) }
        }
        var known: [JobID: JobTimes] = [:]
        for (job, age) in zip(jobs, ages) {
            let dates = job.header.dates
            let currentRunDates = dates?.run == job.header.state.run ? dates : nil
            known[job.id] = JobTimes(
                created: dates?.created.map(Double.init), started: currentRunDates?.started.map(Double.init),
                finished: currentRunDates?.finished.map(Double.init) ?? age.map { now - $0 })
        }
        fetchStartTimes(of: jobs.filter { known[$0.id]?.created == nil })
        return known
    }

    /// Fetches the histories of jobs without dates in the background. Earlier releases stored dates only
    /// there.
    private func fetchStartTimes(of jobs: [JobView]) {
        let unknown = startTimes.dueForFetch(jobs)
        guard !unknown.isEmpty else { return }
        Task {
            for job in unknown {
                guard let history = try? await monitor.history(of: job, fromAll: false) else { continue }
                startTimes.learned(job, from: history)
            }
        }
    }

    /// Returns where the files of each finished job are stored, and which of them are offline.
    public func storage(of jobs: [JobView]) async -> [JobID: StorageReport] {
        let finished = jobs.filter { $0.outputs != nil }
        guard !finished.isEmpty,
            let (table, view) = await loop.readState({ $0.jobs.map { ($0.jobTable, $0.view) } })
        else { return [:] }
        return finished.reduce(into: [:]) {
            $0[$1.id] = table[$1.id].flatMap { StorageReport($0, table, view) }
        }
    }

    /// Returns the output sizes in bytes. A size that takes over a second is left for the next call.
    public func sizes(of jobs: [JobView]) async -> [JobID: Int] {
        let cache = outputSizes
        // A job's manifest already lists the files of its partitions.
        let sheets = await sheets.jobs(of: Set(jobs.map(\.id))).mapValues {
            $0.filter { $0.header.origin?.kind != .partition }
        }
        let questions = cache.assignQueries(about: jobs + sheets.values.joined())
        if !questions.isEmpty {
            let asking = Task {
                await withTaskGroup { group in
                    for (node, outputs) in questions {
                        group.addTask {
                            _ = await Result.of {
                                try await self.peerQueries.blocking { cache.learn(outputs, from: node) }
                            }
                        }
                    }
                }
            }
            await loop.clock.wait(for: asking, atMost: .seconds(1))
        }
        return jobs.reduce(into: [:]) { all, job in
            let files = ([job] + sheets[job.id, default: []]).compactMap { $0.outputs.flatMap { cache[$0] } }
            all[job.id] = job.outputs == nil || files.isEmpty ? nil : files.reduce(0, +)
        }
    }
}
