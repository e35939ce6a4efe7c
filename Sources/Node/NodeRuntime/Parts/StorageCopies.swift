public import Cluster
import Foundation
import ObjectStorage
import Raster
import Wire

/// The outputs' copies in object storage, as users of any node ask for them.
public struct StorageCopies: Sendable {
    let id: NodeID
    /// Those that this node makes; nil without object storage.
    let own: StoreCopies?
    let questions: PeerQuestions

    /// Where this node copies outputs; nil: nowhere.
    public var store: StoreSettings? { own?.settings }

    /// The copy of a job's outputs, when this node knows that it is whole.
    public func known(of job: JobID) -> CopyStanding? {
        own?.standing(of: job).flatMap { $0.state == .copied ? $0 : nil }
    }

    /// How the copy of a finished job's outputs stands; nil when no node that has the outputs copies any.
    public func standing(of job: JobView) async -> CopyStanding? {
        guard job.state != .running, job.outputs != nil else { return nil }
        var found = [own?.standing(of: job.id)].compactMap(\.self)
        if let first = found.first, first.state != .waiting { return first }
        for holder in job.holders where holder != id {
            if let told = await standing(of: job.id, from: holder) { found.append(told) }
        }
        return found.first { $0.state == .copied } ?? found.first { $0.state == .copying }
            ?? found.first { $0.reason != nil } ?? found.first
    }

    /// What a node says of a copy; nil when it copies none, or cannot be asked.
    func standing(of job: JobID, from node: NodeID) async -> CopyStanding? {
        // A node of an earlier version tells of itself.
        guard let answer = try? await questions.ask(.copy(job), of: [node]) else { return nil }
        return try? JSONDecoder().decode(CopyStanding.self, from: Data(answer))
    }

    /// How long browsers may read a file by the address that `link` gives: an hour.
    public static let linkSeconds = 3600

    /// An address under which a browser may read a file of a copy now.
    ///
    /// - Parameter address: as `CopyStanding` has it, with the file's name. Whoever wrote it, nothing beside
    ///   the copies of mosaics is opened.
    /// - Throws: `RuntimeError` when it is not the address of a copy, or cannot be signed.
    public func link(to address: String) async throws -> String {
        guard let copies = own else {
            throw RuntimeError("this node has no object storage; set outputs.store, or ask another node")
        }
        guard let names = copies.settings.address.names(to: address), names.count == 3,
            JobID(names[0]) != nil, names[1].wholeMatch(of: /[0-9a-f]{16}/) != nil, !names[2].hasPrefix(".")
        else {
            throw RuntimeError("this address is not a file of a mosaic below \(copies.settings.address)")
        }
        if let url = copies.settings.url { return ([url] + names).joined(separator: "/") }
        guard copies.settings.address.kind != .folder else {
            throw RuntimeError(
                "\(copies.settings.address) is a folder, which browsers cannot read; ask for "
                    + "/artifacts/\(names[0])/\(names[2])")
        }
        return try await questions.blocking {
            do { return try copies.store.signedLink(to: names, seconds: Self.linkSeconds) } catch {
                throw RuntimeError("cannot sign a link to \(copies.settings.address): \(error)")
            }
        }
    }
}
