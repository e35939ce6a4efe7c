import API
import Basics
import Cluster
import Engine
import HTTPTypes
import Hummingbird
import NodeRuntime
import NodeState
import Requests

// The routes that list and change the names of results and their schedules.

extension WebServer {
    private struct NamedExecution: Decodable {
        let inputs: MosaicRequest
        let every: String?
        let jobID: String?
    }

    private struct IntervalChange: Decodable {
        let every: String
        let inputs: MosaicRequest?
    }

    func addNameRoutes(to router: Router<BasicRequestContext>) {
        router.get("names") { _, _ in try Self.json(NamesReport(names: await self.nameReports())) }
        router.get("names/:name") { _, context in
            try Self.json(await self.report(context.parameters.require("name")))
        }
        router.get("names/:name/request") { _, context in
            let name = try context.parameters.require("name")
            guard let schedule = try await self.status(name).record.schedule else {
                throw Problem(.notFound, "\(name) has no schedule")
            }
            let request = try await self.withGatewayErrors { try await self.node.names.request(of: schedule) }
            return try Self.json(["inputs": request.withoutSecrets])
        }
        router.post("names/:name") { request, context in
            try await self.submit(request, as: context.parameters.require("name"))
        }
        router.post("names/:name/interval") { request, context in
            let body = try await self.jobBody(IntervalChange.self, of: request)
            guard body.inputs == nil else {
                throw Problem(.badRequest, "to change the request, send it to POST /names/NAME")
            }
            return try await self.changeName(context) { _ in
                let timing = try ScheduleTiming(body.every)
                return .setInterval(timing.interval, timing.calendar)
            }
        }
        router.post("names/:name/pause") { _, context in try await self.changeName(context) { _ in .pause } }
        router.post("names/:name/resume") { _, context in
            try await self.changeName(context) { .resume(token: try await self.newToken(for: $0)) }
        }
        router.post("names/:name/run") { _, context in try await self.changeName(context) { _ in .runNow } }
        router.delete("names/:name") { _, context in try await self.changeName(context) { _ in .remove } }
    }

    /// Returns the job that a name stands for.
    func jobID(named name: String, newest: Bool = false) async throws -> JobID {
        let status = try await status(name)
        guard let id = newest ? status.jobs.first?.version.job : status.target else {
            throw Problem(.notFound, "all jobs with the name \(name) were deleted")
        }
        return id
    }

    func nameReports(only name: String? = nil) async -> [NameReport] {
        await node.names.reports(only: name).map { report in
            var report = report
            report.owner = report.owner ?? access.token.map { _ in WebToken.adminName }
            return report
        }
    }

    private func status(_ name: String) async throws -> NameStatus {
        guard let status = await node.names.status(name) else { throw Self.unknown(name) }
        return status
    }

    private func report(_ name: String) async throws -> NameReport {
        guard let report = await nameReports(only: name).first else { throw Self.unknown(name) }
        return report
    }

    private static func unknown(_ name: String) -> Problem {
        Problem(
            .notFound, "no job has the name \(name.prefix(64)); to list the names, run arbutus schedule list")
    }

    private func submit(_ request: Request, as name: String) async throws -> Response {
        let body = try await jobBody(NamedExecution.self, of: request)
        if body.inputs.function != nil { try checkFunctionPermission() }
        if let status = await node.names.status(name) { try Self.checkOwner(of: status) }
        return try await Self.withNameErrors {
            try ResultName.check(name)
            return try await submission(body.jobID) { id in
                let made = try await node.names.submit(
                    body.inputs, as: name, every: body.every.map(ScheduleTiming.init), id: id,
                    token: SessionReport.user?.hash)
                return Accepted(
                    jobID: "\(made.job)", copies: made.copies, warnings: made.warnings,
                    unconfirmed: made.unconfirmed)
            }
        }
    }

    /// Applies a change, and responds with the name as it is afterwards, or as it was before its removal.
    private func changeName(_ context: some RequestContext, _ change: (NameStatus) async throws -> NameChange)
        async throws -> Response
    {
        let name = try context.parameters.require("name")
        let (status, before) = try await (status(name), report(name))
        try Self.checkOwner(of: status)
        let change = try await Self.withNameErrors { try await change(status) }
        let consequences = change == .remove ? await node.names.warnings(aboutRemoving: name) : []
        let unconfirmed = try await Self.withNameErrors { try await node.names.change(name, change) }
        return try Self.json(
            await nameReports(only: name).first ?? before, unconfirmed: unconfirmed,
            consequences: consequences)
    }

    /// Returns the client's token if it has to replace a revoked one. A schedule never gains the rights of
    /// another user.
    private func newToken(for status: NameStatus) async throws -> Digest? {
        guard status.isRevoked, let schedule = status.record.schedule else { return nil }
        guard CurrentClient.token?.name ?? "" == schedule.user else {
            let user = schedule.user.isEmpty ? WebToken.adminName : schedule.user
            throw Problem(
                .forbidden,
                "the token of \(user) was revoked; resume the schedule with a new token of \(user), "
                    + "or submit "
                    + "its request again under the same name")
        }
        if try await node.names.request(of: schedule).function != nil { try checkFunctionPermission() }
        return SessionReport.user?.hash
    }

    private static func checkOwner(of status: NameStatus) throws {
        let owner = status.record.owner
        try checkOwner(owner.isEmpty ? nil : owner, of: "the name \(status.record.name)", to: "change it")
    }

    private static func withNameErrors<Value>(_ work: () async throws -> Value) async throws -> Value {
        do { return try await work() } catch let error as RequestError {
            throw Problem(.badRequest, "\(error)")
        } catch let error as RuntimeError { throw Problem(.conflict, "\(error)") }
    }
}
