package import Blobs
package import Cluster
package import Engine
package import Foundation
package import NodeState

/// A content-addressed store for finished outputs on this node's disk. Files are reachable only through a
/// manifest, which is written last and atomically, so a late writer does no harm (Replicas.md, Outputs).
package struct OutputStore {
    package let folder: String
    /// This node's folder for temporary files.
    let work: String
    let index = ManifestIndex()
    let verifier = FileVerifier()
    /// This is false for a folder of links to a user's own files, which may be edited and have no replica.
    package var verifiesReads = true

    /// Creates the folders, and removes the temporary files that this node left when it was killed.
    ///
    /// - Parameter node: the node's name, which separates the temporary files of nodes that share the folder.
    package init(folder: String, node: String) throws {
        self.folder = folder
        work = "\(folder)/work/\(node)"
        for path in ["\(folder)/files", "\(folder)/manifests", work] {
            do {
                if path == work, FileManager.default.fileExists(atPath: work) {
                    try FileManager.default.removeItem(atPath: work)
                }
                let isNew = !FileManager.default.fileExists(atPath: path)
                try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
                if isNew, path != work { ExternalFolder.inheritReadAccess(path, as: folder) }
            } catch {
                let isReadOnly = (error as? CocoaError)?.code == .fileWriteVolumeReadOnly
                throw RuntimeError(
                    "cannot create the folder of mosaics \(folder): \(error.localizedDescription); set "
                        + "outputs.store to another folder"
                        + (isReadOnly
                            ? ", or let the service write there: run systemctl edit arbutus "
                                + "and add, under [Service], ReadWritePaths=\(folder)" : ""))
            }
        }
    }

    /// - Throws: `RuntimeError` if the folder has disappeared, since writes would then fill another disk. A
    ///   network share may disappear while the node runs.
    package func checkIsThere() throws {
        guard access("\(folder)/manifests", F_OK) != 0 else { return }
        let reason = String(cString: strerror(errno))
        throw RuntimeError(
            isGone
                ? "the folder of mosaics \(folder) is gone; mount its disk or share"
                : "cannot open the folder of mosaics \(folder): \(reason); check its disk and permissions")
    }

    /// Whether the folder does not exist, which is not the case if it only cannot be opened.
    var isGone: Bool { access("\(folder)/manifests", F_OK) != 0 && [ENOENT, ENOTDIR].contains(errno) }

    /// Creates the subfolders that an operator or a cleaner of old files may have removed.
    func makeSubfolders() throws {
        for path in ["\(folder)/files", "\(folder)/work", work] where access(path, F_OK) != 0 {
            guard mkdir(path, 0o755) == 0 || errno == EEXIST else { throw failure(path) }
            if path == "\(folder)/files" { ExternalFolder.inheritReadAccess(path, as: folder) }
        }
    }

    /// Returns the random number in the file `id`, by which nodes that share the folder recognise it. The
    /// file is written if it is missing. The result is nil if it can be neither read nor written.
    package func folderID() -> UInt64? {
        let path = "\(folder)/id"
        func stored() -> UInt64? {
            FileManager.default.contents(atPath: path).flatMap {
                UInt64(String(decoding: $0.prefix(16), as: UTF8.self), radix: 16)
            }
        }
        if let id = stored() { return id }
        // A file that cannot be read just now must keep its number.
        guard access(path, F_OK) != 0 || FileManager.default.contents(atPath: path) != nil else { return nil }
        let file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o644)
        guard file >= 0 else { return nil }
        let text = Array("\(ContentHash.random().description.prefix(16))\n".utf8)
        _ = write(file, text, text.count)
        close(file)
        ExternalFolder.inheritReadAccess(path, as: folder)
        // Another node may have written the file at the same time.
        return stored()
    }

    /// Makes the folder differ from the one that it was cloned from.
    package func forgetFolderID() { unlink("\(folder)/id") }

    /// The headers, requests and plans of the jobs whose outputs are stored here.
    package var records: RecordStore { RecordStore(folder: folder) }

    package func path(of digest: ContentHash) -> String { "\(folder)/files/\(digest)" }

    /// Returns a new temporary path, which the caller must remove after use.
    package func workFolder() -> String { "\(work)/\(ContentHash.random().description.prefix(16))" }

    package func manifestBytes(_ digest: ContentHash) -> Data? {
        FileManager.default.contents(atPath: "\(folder)/manifests/\(digest).json")
    }

    /// Returns the manifest with this digest, even if some of its files are missing.
    package func uncheckedManifest(_ digest: ContentHash) -> OutputManifest? {
        guard let bytes = manifestBytes(digest),
            let manifest = try? JSONDecoder().decode(OutputManifest.self, from: bytes), manifest.isValid,
            manifest.digest == digest
        else { return nil }
        return manifest
    }

    /// Returns the manifest only if all files that belong on this node are present.
    package func manifest(_ digest: ContentHash) -> OutputManifest? {
        guard let manifest = uncheckedManifest(digest) else { return nil }
        let areHere = manifest.storedFiles.allSatisfy { file in
            guard let hash = ContentHash(hexadecimal: file.digest) else { return false }
            var info = stat()
            return stat(path(of: hash), &info) == 0 && info.st_size == off_t(file.bytes)
        }
        return areHere ? manifest : nil
    }

    /// Takes over files that were written and synced in `work`, and publishes their manifest.
    ///
    /// - Returns: the digest that names the outputs.
    /// - Throws: `RuntimeError` when the disk is full or fails; no manifest names the files then.
    @discardableResult
    package func publish(_ manifest: OutputManifest, of job: JobID, from work: String) throws -> ContentHash {
        try withFolderLock {
            try addReference(manifest.digest, by: job)
            try publish(manifest.distinctStoredFiles, in: manifest, from: work)
            return manifest.digest
        }
    }

    /// Moves in the given files of a manifest and publishes it. The caller must hold the folder's lock.
    package func publish(_ files: [WrittenFile], in manifest: OutputManifest, from work: String) throws {
        let former = self.files(of: manifest.digest)
        for file in files {
            guard let hash = ContentHash(hexadecimal: file.digest) else {
                throw RuntimeError("output \(file.name) has an invalid digest \(file.digest)")
            }
            try move("\(work)/\(file.name)", to: path(of: hash))
            adoptChecksums(at: ChunkChecksums.path(of: hash, in: work), of: hash)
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
        // Outputs with the same digest differ only in provenance.json.
        let replaced = Set(former).subtracting(self.files(of: manifest.digest))
        for file in replaced {
            unlink(path(of: file))
            unlink(checksumPath(of: file))
        }
        for file in Array(replaced) + files.compactMap({ ContentHash(hexadecimal: $0.digest) }) {
            unlink(quarantinePath(of: file))
        }
    }

    private func move(_ source: String, to target: String) throws {
        ExternalFolder.inheritReadAccess(source, as: folder)
        guard rename(source, target) == 0 else { throw failure(target) }
    }

    func sync(_ path: String) throws {
        let descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw failure(path) }
        defer { close(descriptor) }
        guard fsync(descriptor) == 0 else { throw failure(path) }
    }

    package func failure(_ path: String) -> RuntimeError {
        RuntimeError(
            "cannot write \(path): \(String(cString: strerror(errno))); free some space or check the disk")
    }
}
