public import API
import Foundation
import HTTP
import Threads

/// Follows a job until it ends by reading a node's event stream, and fails over when that node dies. If a
/// node has no such stream, the job is polled every second.
public struct JobWatch: Sendable {
    /// An update for the caller.
    public enum Update: Equatable, Sendable {
        /// The current status of the job.
        case status(JobReport)
        /// No node responds, for the given reason. The watch keeps trying.
        case unreachable(String)
        /// A warning about the job; each is reported once.
        case warning(WarningReport)
    }

    private let client: ClusterClient
    private let job: String
    /// The polling interval in seconds. With a stream, the job is polled at most every fifth interval.
    var period = 1.0
    /// Seconds without any answer after which the watch gives up; a machine restarts within them.
    var timeout = 300.0

    /// - Parameter job: the job's full id.
    public init(_ client: ClusterClient, job: String) {
        self.client = client
        self.job = job
    }

    /// Waits until the job has ended, and returns its final status.
    ///
    /// - Parameter report: called for each update, one at a time.
    /// - Throws: `ClientError` if the job is unknown or no node responds for too long; `CancellationError`.
    public func run(_ report: @Sendable (Update) -> Void) async throws -> JobReport {
        // A wrong URL or job id fails at once; later outages may be transient.
        var last = try await client.job(job).job
        report(.status(last))
        var events = ServerSentEvents()
        var lastResponse = client.clock.now
        var reported = ReportedWarnings()
        await reportWarnings(of: last, &reported, report)
        while last.ending == nil {
            do {
                try await follow(&last, &events, &reported, report)
                await reportWarnings(of: last, &reported, report)
                lastResponse = client.clock.now
                if last.ending == nil { try await client.clock.sleep(for: .seconds(period)) }
            } catch let error as ClientError {
                guard Self.isTransient(error), client.clock.now - lastResponse < .seconds(timeout) else {
                    throw error
                }
                report(.unreachable("\(error)"))
                client.skip(client.node)
                try await client.clock.sleep(for: .seconds(period))
            }
        }
        return last
    }

    /// The warnings that were reported, and whether the job had ended when they were asked for.
    private struct ReportedWarnings {
        var texts: Set<String> = []
        var hadEnded: Bool?
    }

    /// Reports the warnings when the job has its plan, and further ones at its end.
    private func reportWarnings(
        of last: JobReport, _ reported: inout ReportedWarnings, _ report: (Update) -> Void
    ) async {
        let hasEnded = last.ending != nil
        guard reported.hadEnded != hasEnded, ["running", "assembling", "ended"].contains(last.phase) else {
            return
        }
        reported.hadEnded = hasEnded
        for warning in await client.warnings(of: job) where reported.texts.insert(warning.text).inserted {
            report(.warning(warning))
        }
    }

    /// A node that has just started knows no jobs for a moment.
    private static func isTransient(_ error: ClientError) -> Bool {
        switch error {
        case .noNode, .refused(404, _): true
        default: false
        }
    }

    /// Reads one stream until it ends, or polls once if there is none.
    private func follow(
        _ last: inout JobReport, _ events: inout ServerSentEvents, _ reported: inout ReportedWarnings,
        _ report: (Update) -> Void
    ) async throws {
        var call = ClusterClient.Call("/jobs/\(job)/events")
        if let id = events.lastID { call.fields["Last-Event-ID"] = id }
        let answer: ClusterClient.Answer
        do {
            answer = try await client.send(call)
        } catch ClientError.refused(404, _) {
            return try await poll(&last, report)
        }
        var lastPoll = client.clock.now
        var pieces = answer.body.makeAsyncIterator()
        while last.ending == nil {
            do {
                guard let piece = try await pieces.next() else { return client.skip(answer.node) }
                for event in events.parse(piece) where event.name == "state" {
                    let before = last
                    if last.applyStateEvent(event.data), last != before { report(.status(last)) }
                }
            } catch {
                let reason = ClusterClient.classification(of: error)
                guard reason is ClusterClient.NoResponse else { throw reason }
                // The next node resumes after the last event.
                client.skip(answer.node)
                return report(.unreachable("\(answer.node) does not answer"))
            }
            await reportWarnings(of: last, &reported, report)
            // The stream reports progress; only the job's report has the outcome and the replica nodes.
            if last.state != "running" || client.clock.now - lastPoll > .seconds(5 * period) {
                try await poll(&last, report)
                lastPoll = client.clock.now
            }
        }
    }

    private func poll(_ last: inout JobReport, _ report: (Update) -> Void) async throws {
        var latest = try await client.job(job).job
        latest.tasksDone = last.tasksDone
        latest.tasksTotal = last.tasksTotal
        latest.secondsLeft = last.secondsLeft
        if latest != last { report(.status(latest)) }
        last = latest
    }
}

extension JobReport {
    /// Updates the report from the JSON of a `state` event.
    ///
    /// - Returns: whether the event could be decoded.
    mutating func applyStateEvent(_ json: String) -> Bool {
        guard
            let latest = try? JSONDecoder().decode(JobStateEvent.self, from: Data(json.utf8))
        else { return false }
        state = latest.state
        phase = latest.phase
        run = latest.run
        coordinator = latest.coordinator
        message = latest.note.isEmpty ? nil : latest.note
        cause = latest.cause
        if let count = latest.count, count > 0 {
            tasksTotal = count
            tasksDone = latest.done
            secondsLeft = latest.secondsLeft
        }
        return true
    }
}
