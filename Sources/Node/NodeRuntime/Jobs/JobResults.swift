import Basics
import Cluster
import Files
import Foundation
public import NodeState
import NodeWork
import Requests
import Threads
import Transfers
import Wire
import Writers

/// Opens finished jobs as the inputs of others (Results.md).
public struct JobResults: Sendable {
    /// A job that was just submitted to another node is known here within this time.
    private static let gossipTime = Duration.seconds(5)

    let directory: JobDirectory
    let outputs: JobOutputs
    let sheets: JobSheets

    /// Completes the job ids in a request, and returns them.
    ///
    /// - Throws: `RequestError` for an unknown job.
    func completeIDs(in request: inout MosaicRequest) async throws -> [JobID] {
        let written = Set(request.resultInputs.map(\.job))
        guard written.count <= JobHeader.maxInputs else {
            throw RequestError(
                "a job can read at most \(JobHeader.maxInputs) other jobs, not \(written.count); combine "
                    + "some of them in a job of their own")
        }
        let deadline = directory.clock.now + Self.gossipTime
        var ids: [String: JobID] = [:]
        for text in written.sorted() {
            var found = await directory.ids(beginning: text)
            while found.isEmpty, directory.clock.now < deadline {
                try await directory.clock.sleep(for: .milliseconds(200))
                found = await directory.ids(beginning: text)
            }
            guard found.count == 1 else {
                throw RequestError(
                    found.isEmpty
                        ? Self.unknown(text)
                        : "the ids of \(found.count) jobs start with \(text); add more digits")
            }
            ids[text] = found[0]
        }
        request.completeJobIDs(ids.mapValues(\.description))
        return Set(ids.values).sorted()
    }

    /// Returns the nodes that store each file of a result, by the file's address.
    ///
    /// - Throws: `RasterError`, which is transient if the job runs or a part of it is offline.
    func replicaNodes(of address: ResultAddress) async throws -> [String: [NodeID]] {
        let job = try await finishedJob(address)
        let files =
            job.outputReplicas.isEmpty ? [] : try await transient(address) { try await outputs.all(of: job) }
        let parts =
            files.isEmpty ? [] : try await transient(address) { try await sheets.all(of: job) }.map(\.job)
        guard !files.isEmpty, files.allSatisfy({ !$0.replicas.isEmpty }),
            parts.allSatisfy({ $0.outputs == nil || !$0.outputReplicas.isEmpty })
        else {
            throw RasterError(
                "the files of \(address.folder) are offline; start a node that stores them, or run arbutus "
                    + "resume \(job.id)", .unreachable)
        }
        return Dictionary(files.map { ("\(address.folder)/\($0.name)", $0.replicas) }) { first, _ in first }
    }

    /// - Throws: `RasterError`, which is transient if the job runs or is offline.
    func listing(of address: ResultAddress) async throws -> ResultListing {
        try await transient(address) {
            let job = try await finishedJob(address)
            let files = try await outputs.all(of: job).map { file in
                (
                    file.name,
                    ResultListing.File(size: file.bytes, checksum: file.digest) {
                        try read($0, of: file, in: address)
                    }
                )
            }
            let parts =
                try await sheets.exist(for: job) ? sheets.all(of: job).filter { $0.job.outputs != nil } : []
            return ResultListing(
                files: Dictionary(files) { first, _ in first },
                sheets: Dictionary(parts.map { ("\($0.column)-\($0.row)", "\($0.job.id)") }) { first, _ in
                    first
                }
            ) { name in
                try BlockingFuture.run {
                    guard let text = try await transient(address, { try await joinedFile(name, of: job) })
                    else {
                        throw RasterError("\(address.folder) has no file \(name)", .absent)
                    }
                    return Array(text.utf8)
                }
            }
        }
    }

    /// Returns a VRT or the STAC item that joins a mosaic's sheets, or nil if none has that name.
    public func joinedFile(_ name: String, of job: JobView) async throws -> String? {
        guard name == SheetFiles.itemName || name.hasSuffix(".vrt") else { return nil }
        let all = try await sheets.all(of: job)
        guard !all.isEmpty, let grid = try await sheets.plans.grid(of: job), let side = grid.sheetSide,
            let bytes = try await outputs.small("mosaic.json", of: job)
        else { return nil }
        let files = SheetFiles(overview: try JSONValue(parsing: bytes), grid: grid.mosaicGrid)
        guard name != SheetFiles.itemName else {
            return try files.item(keepsOverview: false).written(indented: false)
        }
        let raster = String(name.dropLast(3)) + "tif"
        guard let bands = files.bands(of: raster) else { return nil }
        var sources: [SheetView] = []
        // A sheet can lack a raster only in a job with periods, so only then are its files listed.
        for sheet in all where sheet.job.outputs != nil {
            let names = grid.periods.isEmpty ? [raster] : try await outputs.all(of: sheet.job).map(\.name)
            if names.contains(raster) { sources.append(sheet) }
        }
        let tags = ResultItem(parsing: bytes)?.tags(of: raster) ?? []
        return files.vrt(of: raster, bands: bands, tags: tags, in: sources, side: side)
    }

    private static func unknown(_ id: String) -> String {
        ResultName.isValid(id)
            ? "no job has the name \(id); to list the names, run arbutus schedule list"
            : "there is no job \(id); to list the jobs, run arbutus jobs"
    }

    private func finishedJob(_ address: ResultAddress) async throws -> JobView {
        let ids = await directory.ids(beginning: address.job)
        guard let id = JobID(address.job) ?? (ids.count == 1 ? ids[0] : nil) else {
            throw RasterError(Self.unknown(address.job), .absent)
        }
        // A node that has just started may not have heard of the job.
        guard let job = await directory.jobIncludingDeleted(id) else {
            throw RasterError(Self.unknown(address.job), .unreachable)
        }
        guard !job.header.isDeleted else {
            throw RasterError("the input \(address.folder) was deleted", .absent)
        }
        guard job.state != .running else {
            throw RasterError("the input \(address.folder) has not finished", .unreachable)
        }
        if let refusal = address.refusal(state: job.state.rawValue, reason: job.reason) {
            throw RasterError(refusal, .absent)
        }
        return job
    }

    /// Runs `body`, whose errors are transient unless they say otherwise.
    private func transient<Value>(_ address: ResultAddress, _ body: () async throws -> Value) async throws
        -> Value
    {
        do { return try await body() } catch {
            throw error as? RasterError
                ?? RasterError("cannot read \(address.folder): \(error)", .unreachable)
        }
    }

    private func read(_ range: Range<Int>, of file: JobOutput, in address: ResultAddress) throws -> [UInt8] {
        do { return try outputs.read(range, of: file) } catch {
            throw RasterError("cannot read \(address.folder)/\(file.name): \(error)", .unreachable)
        }
    }
}
