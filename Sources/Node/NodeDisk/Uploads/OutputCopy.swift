import Blobs
import Cluster
import Engine
import Foundation
import ObjectStorage
import Raster

/// The copy of one job's outputs in object storage: whole, or without the `mosaic.json` by which others find
/// it (Jobs.md, Outputs).
struct OutputCopy {
    let store: StoreFolder
    /// The folder below the store's: one for each job and content.
    let folder: [String]
    /// Names this node among those that may copy the same.
    let mark: String
    /// Reads each file back, and compares its bytes and not its size alone.
    let readsBack: Bool
    /// Gets a partition's file that its holders have not uploaded, and returns its path.
    var download: ((WrittenFile) throws -> String)?

    /// Appears last: who sees it finds all other files.
    static let manifest = "mosaic.json"

    static func folder(of outputs: Digest, _ job: JobID) -> [String] {
        ["\(job)", String("\(outputs.hash)".prefix(16))]
    }

    /// Copies what the store does not have yet. Another node may have begun it, or finished it.
    ///
    /// - Throws: `StoreFailure`.
    func run(_ outputs: OutputManifest, in disk: OutputStore, while isWanted: @escaping () -> Bool) throws {
        guard let last = outputs.files.first(where: { $0.name == Self.manifest }) else {
            throw StoreFailure("the job has no \(Self.manifest); resume it to create one")
        }
        guard !isThere(last) else { return }
        // A small file tells soonest what is wrong, and in the store's own words.
        let rest = outputs.publicFiles.filter { $0.name != Self.manifest }.sorted { $0.bytes < $1.bytes }
        for file in rest where !isThere(file) {
            let path = try outputs.partitions?[file.name] == nil ? nil : download?(file)
            defer { if let path { unlink(path) } }
            try copy(file, at: path, from: disk, while: isWanted)
        }
        store.removeParts(in: folder)
        try copy(last, from: disk, while: isWanted)
    }

    /// Copies the files of a partition that the store does not have yet.
    func run(partition: OutputManifest, in disk: OutputStore, while isWanted: @escaping () -> Bool) throws {
        for file in partition.publicFiles where !isThere(file) { try copy(file, from: disk, while: isWanted) }
    }

    private func copy(
        _ file: WrittenFile, at path: String? = nil, from disk: OutputStore,
        while isWanted: @escaping () -> Bool
    ) throws {
        guard let hash = ContentHash(hexadecimal: file.digest) else {
            throw StoreFailure("output \(file.name) has no digest; resume the job")
        }
        try store.put(path ?? disk.path(of: hash), as: folder + [file.name], mark: mark, while: isWanted)
        guard isThere(file) else {
            throw StoreFailure("\(file.name) was not copied completely; copying it again")
        }
    }

    private func isThere(_ file: WrittenFile) -> Bool {
        let name = folder + [file.name]
        guard store.size(of: name) == file.bytes else { return false }
        guard readsBack else { return true }
        let hasher = ContentHasher()
        let read = Result { try store.forEachPiece(of: name) { hasher.update($0) } }
        guard case .success = read else { return false }
        return "\(hasher.finish())" == file.digest
    }
}
