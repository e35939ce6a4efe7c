import Blobs
package import Cluster
package import Engine
import Foundation
import NodeState
package import ObjectStorage

/// Uploads one job's outputs to object storage. Readers never find an incomplete copy, because `mosaic.json`
/// is written last (Replicas.md, Outputs).
package struct OutputCopy {
    package let store: StoreFolder
    /// The path within the store, which is unique to the job and its content.
    package let folder: [String]
    /// Distinguishes this node from others that may upload the same files.
    package let mark: String
    /// Whether to verify each uploaded file by reading it back, rather than only by its size.
    package let readsBack: Bool
    /// Fetches a file that other nodes store but have not uploaded, and returns its local path.
    let download: ((WrittenFile) throws -> String)?

    package init(
        store: StoreFolder, folder: [String], mark: String, readsBack: Bool,
        download: ((WrittenFile) throws -> String)? = nil
    ) {
        self.store = store
        self.folder = folder
        self.mark = mark
        self.readsBack = readsBack
        self.download = download
    }

    /// The presence of this file means that the copy is complete.
    static let manifest = "mosaic.json"

    package static func folder(of outputs: Digest, _ job: JobID) -> [String] {
        ["\(job)", String("\(outputs.hash)".prefix(16))]
    }

    /// Copies what the store does not have yet. Another node may have begun it, or finished it.
    ///
    /// - Throws: `StoreFailure`.
    package func run(_ outputs: OutputManifest, in disk: OutputStore, while isWanted: @escaping () -> Bool)
        throws
    {
        guard let manifestFile = outputs.files.first(where: { $0.name == Self.manifest }) else {
            throw StoreFailure("the job has no \(Self.manifest); resume it to create one")
        }
        guard !isUploaded(manifestFile) else { return }
        // Small files go first, because they reveal a problem soonest and with the store's own message.
        let rest = outputs.publicFiles.filter { $0.name != Self.manifest }.sorted { $0.bytes < $1.bytes }
        for file in rest where !isUploaded(file) {
            let path = try outputs.partitions?[file.name] == nil ? nil : download?(file)
            defer { if let path { unlink(path) } }
            try copy(file, at: path, from: disk, while: isWanted)
        }
        store.removeParts(in: folder)
        try copy(manifestFile, from: disk, while: isWanted)
    }

    /// Copies the files of a partition that the store does not have yet.
    package func run(partition: OutputManifest, in disk: OutputStore, while isWanted: @escaping () -> Bool)
        throws
    {
        for file in partition.publicFiles where !isUploaded(file) {
            try copy(file, from: disk, while: isWanted)
        }
    }

    private func copy(
        _ file: WrittenFile, at path: String? = nil, from disk: OutputStore,
        while isWanted: @escaping () -> Bool
    ) throws {
        guard let hash = ContentHash(hexadecimal: file.digest) else {
            throw StoreFailure("output \(file.name) has no checksum; resume the job")
        }
        try store.put(path ?? disk.path(of: hash), as: folder + [file.name], mark: mark, while: isWanted)
        guard isUploaded(file) else {
            throw StoreFailure("\(file.name) was not copied completely; copying it again")
        }
    }

    private func isUploaded(_ file: WrittenFile) -> Bool {
        let name = folder + [file.name]
        guard store.size(of: name) == file.bytes else { return false }
        guard readsBack else { return true }
        let hasher = ContentHasher()
        let read = Result { try store.forEachPiece(of: name) { hasher.update($0) } }
        guard case .success = read else { return false }
        return "\(hasher.finish())" == file.digest
    }
}
