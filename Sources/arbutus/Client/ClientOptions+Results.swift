import API
import Basics
import Client
import Files
import Foundation
import Requests
import Threads

// Lets a command on this machine read `job:ID` through the HTTP API of the nodes (Results.md).
extension ClientOptions {
    /// Waits for the jobs whose results a request reads, and makes their files readable in this process.
    ///
    /// - Returns: the request with whole job ids.
    /// - Throws: `ClientError`; `RequestError` for a job that is unknown or has not succeeded.
    func openResults(of request: MosaicRequest) throws -> MosaicRequest {
        guard !request.resultInputs.isEmpty else { return request }
        return try run { client in
            var ids: [String: String] = [:]
            for address in request.resultInputs {
                let id = try await client.jobID(from: address.job)
                var job = try await client.job(id).job
                if job.state == "running" { Terminal.say("arbutus: waiting for \(address.folder) to finish") }
                while job.state == "running" {
                    try await Task.sleep(for: .seconds(1))
                    job = try await client.job(id).job
                }
                if let refusal = address.refusal(state: job.state, reason: job.message ?? "") {
                    throw RequestError(refusal)
                }
                ids[address.job] = id
            }
            PeerFileSystem.use(ResultFiles { try client.listing(of: $0) }, onlyFor: Location.resultNode)
            var request = request
            request.completeJobIDs(ids)
            return request
        }
    }
}

extension ClusterClient {
    fileprivate func listing(of address: ResultAddress) throws -> ResultListing {
        let id = address.job
        let (files, sheets) = try Self.blocking(address) { [self] in
            (
                try await value([String: OutputReport].self, .anywhere("/jobs/\(id)/results")),
                try await self.sheets(of: id).sheets.filter(\.hasFiles)
            )
        }
        return ResultListing(
            files: files.reduce(into: [:]) { all, entry in
                let (name, file) = entry
                guard let size = file.size, let checksum = file.checksum else { return }
                all[name] = ResultListing.File(size: size, checksum: checksum) { [self] range in
                    var call = Call.anywhere("/artifacts/\(id)/\(name)")
                    call.fields["Range"] = "bytes=\(range.lowerBound)-\(range.upperBound - 1)"
                    let bytes = try Self.blocking(address) { [self, call] in try await data(call).0 }
                    guard bytes.count == range.count else {
                        throw RasterError(
                            "cannot read \(address.folder)/\(name): a proxy ignores range requests",
                            .refused(status: 200))
                    }
                    return Array(bytes)
                }
            },
            sheets: Dictionary(sheets.map { ("\($0.column)-\($0.row)", $0.jobID) }) { first, _ in first }
        ) { [self] name in
            try Self.blocking(address) { [self] in
                Array(try await data(.anywhere("/artifacts/\(id)/\(name)")).0)
            }
        }
    }

    private static func blocking<Value: Sendable>(
        _ address: ResultAddress, _ body: @escaping @Sendable () async throws -> Value
    ) throws -> Value {
        do { return try BlockingFuture.run(body) } catch {
            let failure: ReadFailure =
                if case ClientError.refused(let status, _) = error { ReadFailure(status: status) } else {
                    .unreachable
                }
            throw RasterError("cannot read \(address.folder): \(error)", failure)
        }
    }
}
