package import Blobs
package import Cluster
import Engine
import Foundation
import NodeState

/// Tracks which jobs refer to which outputs, with an empty marker file for each reference. Jobs with equal
/// outputs share the files, which are deleted with the last reference.
extension OutputStore {
    private var referenceFolder: String { "\(folder)/jobs" }

    private func referencePath(_ job: JobID, _ outputs: ContentHash) -> String {
        "\(referenceFolder)/\(job)-\(outputs)"
    }

    /// Records that a job refers to these outputs.
    package func addReference(_ outputs: ContentHash, by job: JobID) throws {
        if mkdir(referenceFolder, 0o755) == 0 {
            ExternalFolder.inheritReadAccess(referenceFolder, as: folder)
        }
        let file = open(referencePath(job, outputs), O_WRONLY | O_CREAT | O_CLOEXEC, 0o644)
        guard file >= 0 else { throw failure(referenceFolder) }
        close(file)
    }

    /// Returns whether a job refers to these outputs.
    package func hasReference(_ job: JobID, _ outputs: ContentHash) -> Bool {
        access(referencePath(job, outputs), F_OK) == 0
    }

    /// Adds a job's reference to the outputs if they are stored here, and returns whether they are.
    package func addReferenceIfStored(_ outputs: ContentHash, for job: JobID) throws -> Bool {
        try withFolderLock {
            guard manifest(outputs) != nil else { return false }
            try addReference(outputs, by: job)
            return true
        }
    }

    /// Returns the digests of the outputs that each job refers to.
    package func references() -> [JobID: Set<ContentHash>] {
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: referenceFolder) else {
            return [:]
        }
        return names.reduce(into: [:]) { owned, name in
            let parts = name.utf8.split(separator: UInt8(ascii: "-"), omittingEmptySubsequences: false)
            guard parts.count == 2, let job = JobID(String(Substring(parts[0]))),
                let outputs = ContentHash(hexadecimal: Substring(parts[1]))
            else { return }
            owned[job, default: []].insert(outputs)
        }
    }

    /// Removes the outputs of these jobs, apart from files that other jobs have, too.
    ///
    /// - Throws: an error if a file operation fails.
    package func remove(_ jobs: Set<JobID>) throws {
        try withFolderLock {
            for job in jobs { try records.remove(job) }
            try removeReferences { job, _ in jobs.contains(job) }
        }
    }

    /// Removes surplus replicas, apart from files that other outputs have, too.
    ///
    /// - Parameter surplus: returns one run's outputs for each job. It is called once the folder is locked.
    /// - Throws: an error if a file operation fails.
    package func remove(surplus: () -> [JobID: ContentHash]) throws {
        try checkIsThere()
        try withFolderLock {
            let surplus = surplus()
            for (job, outputs) in surplus where records.header(of: job)?.files?.outputs?.hash == outputs {
                try records.remove(job)
            }
            try removeReferences { surplus[$0] == $1 }
        }
    }

    private func removeReferences(where isRemoved: (JobID, ContentHash) -> Bool) throws {
        let all = references().flatMap { job, digests in digests.map { (job: job, outputs: $0) } }
        let removed = all.filter { isRemoved($0.job, $0.outputs) }
        guard !removed.isEmpty else { return }
        let stillReferenced = all.filter { !isRemoved($0.job, $0.outputs) }.map(\.outputs)
        let unreferenced = Set(removed.map(\.outputs)).subtracting(stillReferenced)
        for file in try unshared(Set(unreferenced.flatMap { files(of: $0) }), besides: unreferenced) {
            try remove(path(of: file))
            try remove(quarantinePath(of: file))
        }
        for outputs in unreferenced { try remove("\(folder)/manifests/\(outputs).json") }
        for reference in removed { try remove(referencePath(reference.job, reference.outputs)) }
    }

    /// Returns the files that no other manifest lists, counting unreferenced manifests of older releases.
    private func unshared(_ files: Set<ContentHash>, besides unreferenced: Set<ContentHash>) throws
        -> [ContentHash]
    {
        var candidates = Set(files.map { Array($0.description.utf8)[...] })
        for other in try manifests() where !candidates.isEmpty && !unreferenced.contains(other) {
            // A manifest that cannot be read may name any file.
            guard let bytes = manifestBytes(other) else { throw failure("\(folder)/manifests/\(other).json") }
            // Look for quoted digests of 64 digits. Decoding all manifests would take ten times as long.
            for text in Array(bytes).split(separator: UInt8(ascii: "\"")) where text.count == 64 {
                candidates.remove(text)
            }
        }
        return candidates.compactMap { ContentHash(hexadecimal: String(decoding: $0, as: UTF8.self)) }
    }

    /// Returns the total size of the outputs, or nil if they are not stored here.
    func bytes(of outputs: ContentHash) -> Int? {
        manifest(outputs).map { $0.storedFiles.reduce(0) { $0 + $1.bytes } }
    }

    /// Runs `body` while nobody else publishes or removes outputs in this folder, which nodes may share.
    func withFolderLock<T>(_ body: () throws -> T) rethrows -> T {
        let descriptor = open("\(folder)/manifests", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        defer { if descriptor >= 0 { close(descriptor) } }
        // On a file system without locks, the work proceeds unlocked.
        if descriptor >= 0 { while flock(descriptor, LOCK_EX) != 0, errno == EINTR {} }
        return try body()
    }

    /// Returns the local publication time in seconds since 1970, or nil for missing or incomplete outputs.
    package func publicationTime(_ outputs: ContentHash) -> Double? {
        var info = stat()
        guard manifest(outputs) != nil, stat("\(folder)/manifests/\(outputs).json", &info) == 0 else {
            return nil
        }
        return Double(info.st_mtim.tv_sec)
    }

    /// Returns the digests of all stored manifests.
    package func manifests() throws -> [ContentHash] {
        try FileManager.default.contentsOfDirectory(atPath: "\(folder)/manifests").compactMap { name in
            name.hasSuffix(".json") ? ContentHash(hexadecimal: String(name.dropLast(5))) : nil
        }
    }

    /// The files that a manifest names; none when it is not here.
    func files(of outputs: ContentHash) -> [ContentHash] {
        guard let bytes = manifestBytes(outputs),
            let manifest = try? JSONDecoder().decode(OutputManifest.self, from: bytes)
        else { return [] }
        return manifest.files.compactMap { ContentHash(hexadecimal: $0.digest) }
    }

    private func remove(_ path: String) throws {
        guard unlink(path) == 0 || errno == ENOENT else { throw failure(path) }
    }
}
