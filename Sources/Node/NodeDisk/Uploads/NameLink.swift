package import Cluster
import Foundation
import NodeState
package import ObjectStorage

/// The STAC catalog `names/NAME.json` in object storage, whose only item is the current version of a name.
package struct NameLink: Codable, Equatable, Sendable {
    private struct Link: Codable, Equatable {
        let rel, href, type: String
    }

    private var type = "Catalog"
    private var stacVersion = "1.0.0"
    private let id, description: String
    private let links: [Link]
    private let job: String
    /// The generation of the name and the order of the version. A node that is behind leaves a newer link.
    private let order: [Int]
    /// The jobs of the schedule that have not been deleted, so that a later writer finds their copies.
    private let versions: [String]

    private enum CodingKeys: String, CodingKey {
        case type, id, description, links
        case stacVersion = "stac_version"
        case job = "arbutus:job"
        case order = "arbutus:order"
        case versions = "arbutus:versions"
    }

    /// Returns nil if the name has no complete version.
    package init?(_ name: NameStatus) {
        guard let current = name.record.current, let outputs = name.currentJob?.state.outcome.outputs else {
            return nil
        }
        id = name.record.name
        description = "The current version of \(id)"
        let path = [".."] + OutputCopy.folder(of: outputs, current.job) + [OutputCopy.manifest]
        links = [Link(rel: "item", href: path.joined(separator: "/"), type: "application/geo+json")]
        job = "\(current.job)"
        order = [name.record.generation, current.order]
        versions = name.record.versions.filter(\.isScheduled).map(\.job.description)
    }

    private var path: [String] { ["names", "\(id).json"] }

    /// Writes the link, unless the store has the same or a newer one. Blocks.
    ///
    /// - Parameters:
    ///   - scratch: a path for a temporary file.
    ///   - deleted: returns a deleted job with its sheets, or nothing if the job is not known to be deleted.
    ///   - removesCopies: whether the copies of the schedule's deleted versions are removed.
    package func write(
        to store: StoreFolder, mark: String, scratch: String, removesCopies: Bool,
        deleted: (JobID) throws -> [JobID]
    ) throws {
        let former = try stored(in: store)
        guard former != self else { return }
        if let former, order.lexicographicallyPrecedes(former.order), try JobID(former.job).map(deleted) == []
        {
            return
        }
        for version in former?.versions ?? [] where removesCopies && !versions.contains(version) {
            for job in try JobID(version).map(deleted) ?? [] { try store.remove(["\(job)"]) }
        }
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        defer { unlink(scratch) }
        try encoder.encode(self).write(to: URL(filePath: scratch))
        try store.put(scratch, as: path, mark: mark) { true }
    }

    /// Removes the link, unless another has replaced it. Blocks.
    package func remove(from store: StoreFolder) throws {
        if try stored(in: store) == self { try store.remove(path) }
    }

    private func stored(in store: StoreFolder) throws -> NameLink? {
        guard store.size(of: path) != nil else { return nil }
        var bytes = Data()
        try store.forEachPiece(of: path) { if bytes.count < 1 << 20 { bytes.append(contentsOf: $0) } }
        // A damaged link is replaced.
        return try? JSONDecoder().decode(NameLink.self, from: bytes)
    }
}
