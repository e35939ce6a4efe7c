import API
import Cluster
import HTTPTypes
import Hummingbird
import NodeRuntime
import NodeState

// Builds the responses to requests that change the state of the cluster.

extension WebServer {
    private struct Combined<Report: Encodable>: Encodable {
        let report: Report
        let confirmation: ConfirmationReport

        func encode(to encoder: any Encoder) throws {
            try report.encode(to: encoder)
            try confirmation.encode(to: encoder)
        }
    }

    /// Returns a JSON object that also names the nodes that lack the change.
    static func json(_ report: some Encodable, unconfirmed: [UnconfirmedNode], consequences: [String] = [])
        throws -> Response
    {
        try json(
            Combined(
                report: report, confirmation: ConfirmationReport(unconfirmed, consequences: consequences)))
    }

    /// Changes the key table, and returns the nodes that lack the change.
    func changeKeys(_ request: KeyRequest, refusing status: HTTPResponse.Status = .conflict) async throws
        -> [UnconfirmedNode]
    {
        do { return try await node.keys.decide(request) } catch let error as RuntimeError {
            throw Problem(status, "\(error)")
        }
    }
}
