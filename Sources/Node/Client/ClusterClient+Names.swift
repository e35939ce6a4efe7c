public import API
import Basics
import Foundation

// The client's calls for the names of results and their schedules.

extension ClusterClient {
    /// Returns all names in alphabetical order.
    public func names() async throws -> NamesReport { try await value(NamesReport.self, .anywhere("/names")) }

    /// Returns one name with its versions.
    public func name(_ name: String) async throws -> NameReport {
        try ResultName.check(name)
        return try await value(NameReport.self, .anywhere("/names/\(name)"))
    }

    /// Changes a name, and returns it as it is afterwards.
    ///
    /// - Parameter action: the last word of the route, such as `pause`, or nil to remove the name.
    public func change(name: String, _ action: String?, body: [String: String]? = nil) async throws
        -> NameReport
    {
        try ResultName.check(name)
        var call = Call("/names/\(name)" + (action.map { "/\($0)" } ?? ""))
        call.method = action == nil ? "DELETE" : "POST"
        call.body = try body.map { try JSONEncoder().encode($0) }
        call.isSlow = true
        return try await value(NameReport.self, call)
    }

    /// Returns the job that a name stands for, and warns if that is out of date.
    func jobID(named text: String, newest: Bool) async throws -> String {
        let report = try await name(text)
        guard let id = (newest ? nil : report.jobID) ?? report.versions.first?.jobID else {
            throw ClientError.refused(status: 404, detail: "all jobs with the name \(text) were deleted")
        }
        if let error = report.error, id == report.jobID { warn("\(text) is not up to date: \(error)") }
        if let warning = report.warning, id == report.jobID { warn("\(text): \(warning)") }
        return id
    }
}
