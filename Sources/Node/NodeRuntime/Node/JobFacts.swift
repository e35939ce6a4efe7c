public import Cluster
import Foundation

/// When jobs began and ended, and how large they are: what no header says.
public struct JobFacts: Sendable {
    let loop: NodeLoop
    let shell: JobShell
    let beginnings: JobBeginnings
    let monitor: JobMonitor
    let sheets: JobSheets
    let questions: PeerQuestions

    /// When jobs began and ended.
    public func times(of jobs: [JobView]) async -> [JobID: JobTimes] {
        let (now, clock) = (Date().timeIntervalSince1970, MonotonicClock().now)
        let ids = jobs.map(\.id)
        let ages = await loop.look { node in
            ids.map { id in node.jobs?.book.age(ofEnded: id, now: clock).map(\.seconds) }
        }
        var known: [JobID: JobTimes] = [:]
        for (job, age) in zip(jobs, ages) {
            let dates = job.header.dates
            let ofRun = dates?.run == job.header.state.run ? dates : nil
            known[job.id] = JobTimes(
                created: dates?.created.map(Double.init), started: ofRun?.started.map(Double.init),
                finished: ofRun?.finished.map(Double.init) ?? age.map { now - $0 })
        }
        learnBeginnings(of: jobs.filter { known[$0.id]?.created == nil })
        return known
    }

    /// Jobs that nodes of an earlier release coordinated have their dates in their histories.
    private func learnBeginnings(of jobs: [JobView]) {
        let unknown = beginnings.toLearn(jobs)
        guard !unknown.isEmpty else { return }
        Task {
            for job in unknown {
                guard let history = try? await monitor.history(of: job, fromAll: false) else { continue }
                beginnings.learned(job, from: history)
            }
        }
    }

    /// Bytes of the jobs' outputs. What no holder says within a second is left out, and known the next time.
    public func sizes(of jobs: [JobView]) async -> [JobID: Int] {
        let known = shell.sizes
        // A job's manifest already lists the files of its partitions.
        let sheets = await sheets.jobs(of: Set(jobs.map(\.id))).mapValues {
            $0.filter { $0.header.sheet?.isPartition != true }
        }
        let questions = known.questions(about: jobs + sheets.values.joined())
        if !questions.isEmpty {
            let timeout = Task { try await Task.sleep(for: .seconds(1)) }
            Task {
                await withTaskGroup { group in
                    for (node, outputs) in questions {
                        group.addTask {
                            _ = await Result.of {
                                try await self.questions.blocking { known.learn(outputs, from: node) }
                            }
                        }
                    }
                }
                timeout.cancel()
            }
            _ = await timeout.result
        }
        return jobs.reduce(into: [:]) { all, job in
            let files = ([job] + sheets[job.id, default: []]).compactMap { $0.outputs.flatMap { known[$0] } }
            all[job.id] = job.outputs == nil || files.isEmpty ? nil : files.reduce(0, +)
        }
    }
}
