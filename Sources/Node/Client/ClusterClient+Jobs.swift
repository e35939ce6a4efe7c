public import API
import Basics
public import Foundation

// The client's calls for jobs: submitting, listing, cancelling, resuming and deleting them.

extension ClusterClient {
    /// Returns a job's warnings. A failure does not stop the caller.
    public func warnings(of job: String) async -> [WarningReport] {
        do { return try await value(WarningsReport.self, .anywhere("/jobs/\(job)/warnings")).warnings } catch
        {
            if (error as? ClientError)?.isNotFound != true, !(error is CancellationError) {
                warn("cannot get the warnings of job \(job): \(error)")
            }
            return []
        }
    }

    /// Submits a job, and retries under the same id as long as busy nodes do not confirm it.
    ///
    /// - Parameters:
    ///   - request: the mosaic's request as JSON.
    ///   - id: 32 hexadecimal digits; a repetition under the same id is the same job.
    ///   - name: makes the job the newest version of this name.
    ///   - interval: makes the request the name's schedule.
    /// - Returns: how many disks hold the job's record.
    public func submit(_ request: Data, id: String, name: String? = nil, every interval: String? = nil)
        async throws -> Int
    {
        struct Accepted: Decodable {
            let jobID: String
            let copies: Int
            let warnings: [String]?
        }
        var call = Call(name.map { "/names/\($0)" } ?? "/processes/mosaic/execution")
        call.method = "POST"
        let every = try interval.map { try Data(",\"every\":".utf8) + JSONEncoder().encode($0) } ?? Data()
        call.body = Data("{\"inputs\":".utf8) + request + every + Data(",\"jobID\":\"\(id)\"}".utf8)
        call.fields["Prefer"] = "respond-async"
        call.isSlow = true
        call.readsInputs = interval != nil
        call.retriesUntilConfirmed = true
        call.mayNeedNewerNode = true
        let (body, node): (Data, NodeURL)
        do { (body, node) = try await data(call) } catch ClientError.refused(400, let detail) {
            throw ClientError.refused(status: 400, detail: detail + (await otherVersions() ?? ""))
        } catch ClientError.refused(404, _) where name != nil {
            throw ClientError.refused(
                status: 404, detail: "\(self.node) runs a release without names; upgrade all nodes")
        }
        let accepted = try Self.read(Accepted.self, body, of: node)
        guard accepted.jobID == id else {
            throw ClientError.notUnderstood("\(node)", reason: "it accepted job \(id) as \(accepted.jobID)")
        }
        for warning in accepted.warnings ?? [] { warn(warning) }
        return accepted.copies
    }

    /// Returns a suffix for an error message that names the nodes with another version than this program.
    private func otherVersions() async -> String? {
        // If the versions cannot be fetched, the original error is reported alone.
        guard let version, let reports = try? await members().members.members else { return nil }
        let others = reports.compactMap { member in
            member.facts.flatMap {
                $0.version == version ? nil : "\(member.name ?? member.node) runs \($0.version)"
            }
        }
        guard !others.isEmpty else { return nil }
        return
            ". This program is version \(version), and \(others.prefix(5).joined(separator: ", ")); if the "
            + "request uses something new, upgrade the nodes or choose a newer one with --node"
    }

    /// Returns a random job id.
    public static func newJobID() -> String {
        (0..<16).map { _ in String(format: "%02x", UInt8.random(in: 0 ... .max)) }.joined()
    }

    /// Returns the jobs in order of id, and the raw JSON response.
    ///
    /// - Parameter query: the parameters of `/jobs`.
    public func jobs(_ query: [String: String] = [:]) async throws -> (jobs: [JobReport], json: Data) {
        let parameters = query.sorted { $0.key < $1.key }.map { "\($0.key)=\(Self.percentEncoded($0.value))" }
        var call = Call(parameters.isEmpty ? "/jobs" : "/jobs?" + parameters.joined(separator: "&"))
        call.triesAllNodes = true
        call.limit = 1 << 30
        let (list, json) = try await answer(JobsReport.self, call)
        return (list.jobs, json)
    }

    /// Returns one job, and the raw JSON response.
    public func job(_ id: String) async throws -> (job: JobReport, json: Data) {
        var call = Call("/jobs/\(id)")
        call.triesAllNodes = true
        return try await report(call)
    }

    /// Fills in the jobs' task counts. A job whose tasks no node reports stays unchanged.
    public func withTasks(_ jobs: [JobReport]) async -> [JobReport] {
        struct Grid: Decodable {
            struct Task: Decodable { let state: String }
            let tasks: [Task]
        }
        var jobs = jobs
        for index in jobs.indices {
            var call = Call("/jobs/\(jobs[index].jobID)/tasks")
            call.isSlow = true
            do {
                let (body, node) = try await data(call)
                let tasks = try Self.read(Grid.self, body, of: node).tasks
                guard !tasks.isEmpty else { continue }
                jobs[index].tasksDone = tasks.count(where: { $0.state == "done" })
                jobs[index].tasksTotal = tasks.count
            } catch { continue }
        }
        return jobs
    }

    /// Returns a mosaic's sheets. The list is empty for a single file.
    public func sheets(of id: String) async throws -> SheetsReport {
        var call = Call.anywhere("/jobs/\(id)/sheets")
        call.needsEveryAnswer = true
        return try await value(SheetsReport.self, call)
    }

    /// Stops a job.
    public func cancel(_ id: String) async throws -> (job: JobReport, json: Data) {
        var call = Call("/jobs/\(id)")
        call.method = "DELETE"
        call.isSlow = true
        return try await report(call)
    }

    /// Starts the next run of a job that ended without being complete.
    public func resume(_ id: String) async throws -> (job: JobReport, json: Data) {
        var call = Call("/jobs/\(id)/resume")
        call.method = "POST"
        call.isSlow = true
        return try await report(call)
    }

    /// Deletes a job and its mosaics in the whole cluster.
    ///
    /// - Parameter forced: whether to delete the job even if it is running.
    public func delete(_ id: String, forced: Bool) async throws -> DeletionReport {
        var call = Call("/jobs/\(id)/delete?forced=\(forced)")
        call.method = "POST"
        call.isSlow = true
        return try await value(DeletionReport.self, call)
    }

    /// Returns the members as the responding node sees them, and the raw JSON response.
    public func members() async throws -> (members: MembersReport, json: Data) {
        let (body, node) = try await data(Call("/members"))
        return (try Self.read(MembersReport.self, body, of: node), body)
    }

    private func report(_ call: Call) async throws -> (job: JobReport, json: Data) {
        let (job, json) = try await answer(JobReport.self, call)
        return (job, json)
    }

    /// Resolves a full job id, a unique prefix of at least four digits, or a name.
    ///
    /// - Parameter newest: whether a name stands for its newest job, even if that is not complete.
    /// - Throws: `ClientError.refused` with status 404 or 409.
    public func jobID(from text: String, newest: Bool = false) async throws -> String {
        let text = text.lowercased()
        if ResultName.isValid(text) { return try await jobID(named: text, newest: newest) }
        guard text.utf8.count >= 4, text.utf8.count <= 32, text.allSatisfy({ $0.isASCII && $0.isHexDigit })
        else {
            throw ClientError.refused(
                status: 404,
                detail:
                    "'\(text)' is not a job id; use at least the first four of its 32 hexadecimal digits. "
                    + "To list the ids, run arbutus jobs")
        }
        guard text.utf8.count < 32 else { return text }
        var found: [String] = []
        // A node that has just started, or is cut off, may not know the job.
        for _ in nodes where found.isEmpty {
            found = try await jobs(["id": text]).jobs.map(\.jobID).filter { $0.hasPrefix(text) }
            if found.isEmpty { skip(node) }
        }
        switch found.count {
        case 1: return found[0]
        case 0:
            throw ClientError.refused(
                status: 404,
                detail: "there is no job whose id starts with \(text); to list the jobs, run arbutus jobs")
        default:
            throw ClientError.refused(
                status: 409, detail: "the ids of \(found.count) jobs start with \(text); add more digits")
        }
    }
}
