public import Cluster
import Foundation
public import NodeDisk
public import NodeState
import ObjectStorage
import Threads
import Wire

/// Reports the status of outputs in object storage, and creates download links for them.
public struct StorageCopies: Sendable {
    let id: NodeID
    /// This node's uploader, or nil without object storage.
    let uploader: OutputUploader?
    let peerQueries: PeerQuestions
    let clock: NodeClock

    /// The settings of this node's object storage, if it has any.
    public var store: StoreSettings? { uploader?.settings }

    /// Returns the status of a job's copy if this node knows that it is complete.
    public func known(of job: JobID) -> StorageCopyStatus? {
        uploader?.status(of: job).flatMap { $0.state == .copied ? $0 : nil }
    }

    /// Returns the status of a finished job's copy, or nil if no replica node uses object storage.
    public func status(of job: JobView) async -> StorageCopyStatus? {
        guard job.state != .running, job.outputs != nil else { return nil }
        var found = [uploader?.status(of: job.id)].compactMap(\.self)
        if let first = found.first, first.state != .waiting { return first }
        for replica in job.outputReplicas where replica != id {
            if let status = await status(of: job.id, from: replica) { found.append(status) }
        }
        return found.first { $0.state == .copied } ?? found.first { $0.state == .copying }
            ?? found.first { $0.reason != nil } ?? found.first
    }

    /// Returns the status of another node's copy, or nil if it makes none or is unreachable.
    func status(of job: JobID, from node: NodeID) async -> StorageCopyStatus? {
        try? await peerQueries.ask(.copy(job), of: [node])
    }

    /// The lifetime of a URL from `link`, which is one hour.
    public static let linkSeconds = 3600

    /// Returns a URL from which a browser can download a file in object storage.
    ///
    /// - Parameter address: the copy's address followed by the file name. It is untrusted, so only files of
    ///   mosaics are accepted.
    /// - Throws: `RuntimeError` if the address is not in a copy, or cannot be signed.
    public func link(to address: String) async throws -> String {
        guard let uploader else {
            throw RuntimeError("this node has no object storage; set outputs.store, or ask another node")
        }
        guard let names = uploader.settings.address.names(to: address), names.count == 3,
            JobID(names[0]) != nil, names[1].wholeMatch(of: /[0-9a-f]{16}/) != nil, !names[2].hasPrefix(".")
        else {
            throw RuntimeError(
                "this URL does not point to a mosaic's file under \(uploader.settings.address)")
        }
        if let url = uploader.settings.url { return ([url] + names).joined(separator: "/") }
        guard uploader.settings.address.folder == nil else {
            throw RuntimeError(
                "\(uploader.settings.address) is a folder, which browsers cannot read; ask for "
                    + "/artifacts/\(names[0])/\(names[2])")
        }
        return try await peerQueries.blocking {
            do {
                return try uploader.store.signedLink(to: names, from: clock.date, seconds: Self.linkSeconds)
            } catch {
                throw RuntimeError("cannot sign a link to \(uploader.settings.address): \(error)")
            }
        }
    }
}
