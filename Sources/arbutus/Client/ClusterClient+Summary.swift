import API
import Client
import Engine

/// Fetches the summary of a finished job for the commands that print it.
extension ClusterClient {
    /// Returns what limited a finished job's speed, or nil if it has no summary or no replica node answers.
    func bottleneck(of job: JobReport) async -> Bottleneck? {
        guard job.ending == .done || job.ending == .partial, !job.lacksReplicas else { return nil }
        return try? await value(JobSummary.self, Call("/jobs/\(job.jobID)/summary")).bottleneck
    }

    /// Returns the table that `run` prints at its end, or nil if the job has no summary.
    func summaryText(of job: JobReport) async -> String? {
        guard job.ending == .done || job.ending == .partial else { return nil }
        do {
            var summary = try await value(JobSummary.self, Call("/jobs/\(job.jobID)/summary"))
            summary.files = []
            return SummaryPrinter.text(summary)
        } catch let error as ClientError where error.isNotFound {
            return nil
        } catch {
            return "arbutus: warning: cannot get the summary of the job: " + Terminal.userMessage("\(error)")
        }
    }
}
