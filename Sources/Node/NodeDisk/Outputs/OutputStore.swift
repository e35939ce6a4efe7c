import Blobs
import Cluster
import Engine
import Foundation

/// Finished outputs on this node's disk. Files are named by their digest and reached only through a manifest,
/// which appears last and whole; so a writer that comes late spoils nothing (Jobs.md, Outputs).
struct OutputStore {
    let folder: String
    /// Files on their way, of this node alone.
    private let work: String

    /// Makes the folders, and removes the files that this node had on their way when it was killed.
    ///
    /// - Parameter node: its name. Nodes may share the folder, and none may touch what another one writes.
    /// - Throws: the system's error, as a sentence.
    init(folder: String, node: String) throws {
        self.folder = folder
        work = "\(folder)/work/\(node)"
        for path in ["\(folder)/files", "\(folder)/manifests", work] {
            do {
                if path == work, FileManager.default.fileExists(atPath: work) {
                    try FileManager.default.removeItem(atPath: work)
                }
                let isNew = !FileManager.default.fileExists(atPath: path)
                try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
                if isNew, path != work { NamedFolder.share(path, as: folder) }
            } catch {
                let isClosed = (error as? CocoaError)?.code == .fileWriteVolumeReadOnly
                throw RuntimeError(
                    "cannot create the folder of mosaics \(folder): "
                        + "\(error.localizedDescription); choose another with outputs.store"
                        + (isClosed
                            ? ", or open it to the service: systemctl edit arbutus, [Service], "
                                + "ReadWritePaths=\(folder)" : ""))
            }
        }
    }

    /// Whether the folder is there. One on a share may go while the node runs.
    static func isThere(_ folder: String) -> Bool { access("\(folder)/manifests", F_OK) == 0 }

    /// - Throws: `RuntimeError` when the folder is gone: what is written then fills another disk.
    func checkIsThere() throws {
        guard !Self.isThere(folder) else { return }
        throw RuntimeError("the folder of mosaics \(folder) is gone; mount its disk or share")
    }

    /// What else the jobs of these outputs need.
    var records: RecordStore { RecordStore(folder: folder) }

    /// Where an output file lies, or would lie.
    func path(of digest: ContentHash) -> String { "\(folder)/files/\(digest)" }

    /// A folder for files on their way; the caller removes it.
    func workFolder() -> String { "\(work)/\(ContentHash.random().description.prefix(16))" }

    /// A manifest as it lies on the disk.
    func manifestBytes(_ digest: ContentHash) -> Data? {
        FileManager.default.contents(atPath: "\(folder)/manifests/\(digest).json")
    }

    /// The manifest of these outputs, whether their files are here or not.
    func listed(_ digest: ContentHash) -> OutputManifest? {
        guard let bytes = manifestBytes(digest),
            let manifest = try? JSONDecoder().decode(OutputManifest.self, from: bytes), manifest.isSound,
            manifest.digest == digest
        else { return nil }
        return manifest
    }

    /// The same, when all of its own files are here.
    func manifest(_ digest: ContentHash) -> OutputManifest? {
        guard let manifest = listed(digest) else { return nil }
        let areHere = manifest.ownFiles.allSatisfy { file in
            guard let hash = ContentHash(hexadecimal: file.digest) else { return false }
            var facts = stat()
            return stat(path(of: hash), &facts) == 0 && facts.st_size == off_t(file.bytes)
        }
        return areHere ? manifest : nil
    }

    /// Takes over files that were written and synced in `work`, and publishes their manifest.
    ///
    /// - Returns: the digest that names the outputs.
    /// - Throws: `RuntimeError` when the disk is full or fails; no manifest names the files then.
    @discardableResult
    func publish(_ manifest: OutputManifest, of job: JobID, from work: String) throws -> ContentHash {
        try alone {
            try own(manifest.digest, by: job)
            try publish(manifest.ownFiles, in: manifest, from: work)
            return manifest.digest
        }
    }

    /// Takes over some files of a manifest, whose others are here, and publishes it. Only while `alone`.
    func publish(_ files: [WrittenFile], in manifest: OutputManifest, from work: String) throws {
        let former = self.files(of: manifest.digest)
        for file in files {
            guard let hash = ContentHash(hexadecimal: file.digest) else {
                throw RuntimeError("output \(file.name) has an invalid digest \(file.digest)")
            }
            try move("\(work)/\(file.name)", to: path(of: hash))
        }
        try sync("\(folder)/files")
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        let part = "\(work)/.manifest.part"
        let file = open(part, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o644)
        guard file >= 0 else { throw failure(part) }
        defer { close(file) }
        let bytes = try encoder.encode(manifest)
        let written = bytes.withUnsafeBytes { write(file, $0.baseAddress, $0.count) }
        guard written == bytes.count, fsync(file) == 0 else { throw failure(part) }
        try move(part, to: "\(folder)/manifests/\(manifest.digest).json")
        try sync("\(folder)/manifests")
        // Of equal outputs, provenance.json alone differs.
        let replaced = Set(former).subtracting(self.files(of: manifest.digest))
        for file in replaced { unlink(path(of: file)) }
        for file in Array(replaced) + files.compactMap({ ContentHash(hexadecimal: $0.digest) }) {
            unlink(asidePath(of: file))
        }
    }

    private func move(_ source: String, to target: String) throws {
        NamedFolder.share(source, as: folder)
        guard rename(source, target) == 0 else { throw failure(target) }
    }

    private func sync(_ path: String) throws {
        let descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw failure(path) }
        defer { close(descriptor) }
        guard fsync(descriptor) == 0 else { throw failure(path) }
    }

    func failure(_ path: String) -> RuntimeError {
        RuntimeError(
            "cannot write \(path): \(String(cString: strerror(errno))); free some space or check the disk")
    }
}
