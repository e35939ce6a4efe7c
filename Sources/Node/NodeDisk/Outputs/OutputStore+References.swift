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

    /// Returns the jobs whose outputs here include a file. It reads all manifests.
    package func jobs(with file: ContentHash) -> [JobID] {
        let name = Data("\(file)".utf8)
        return references().filter { $1.contains { manifestBytes($0)?.range(of: name) != nil } }.keys.sorted()
    }

    /// Returns the digests of the outputs that each job refers to.
    package func references() -> [JobID: Set<ContentHash>] {
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: referenceFolder) else {
            return [:]
        }
        return names.compactMap(Self.reference).reduce(into: [:]) {
            $0[$1.job, default: []].insert($1.outputs)
        }
    }

    private static func reference(named name: String) -> (job: JobID, outputs: ContentHash)? {
        let parts = name.utf8.split(separator: UInt8(ascii: "-"), omittingEmptySubsequences: false)
        guard parts.count == 2, let job = JobID(String(Substring(parts[0]))),
            let outputs = ContentHash(hexadecimal: Substring(parts[1]))
        else { return nil }
        return (job, outputs)
    }

    /// Reads all manifests, so that the first deletion need not. That deletion reports any failure.
    package func prepareRemovals(until isStopped: () -> Bool) {
        _ = try? index.unshared([], besides: [], in: self, isStopped: isStopped)
    }

    /// Removes the outputs of these jobs, apart from files that other jobs have, too.
    ///
    /// - Throws: an error if a file operation fails.
    package func remove(_ jobs: Set<JobID>) throws {
        try withFolderLock {
            for job in jobs { try records.remove(job) }
            try removeReferences(of: jobs) { job, _ in jobs.contains(job) }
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
            try removeReferences(of: Set(surplus.keys)) { surplus[$0] == $1 }
        }
    }

    private func removeReferences(of jobs: Set<JobID>, where isRemoved: (JobID, ContentHash) -> Bool) throws {
        guard access(referenceFolder, F_OK) == 0 else { return }
        // A folder may hold 100,000 references, so only those of these jobs are parsed.
        let (ids, start) = (Set(jobs.map(ShortHex.init)), "\(JobID(high: 0, low: 0))-".utf8.count)
        var removed: [(job: JobID, outputs: ContentHash)] = []
        var others: [ShortHex] = []
        try forEachEntry(of: referenceFolder, nameLength: start + ShortHex.digitsOfDigest) { name, _ in
            guard ids.contains(ShortHex(at: name)), let found = Self.reference(named: String(cString: name)),
                isRemoved(found.job, found.outputs)
            else { return others.append(ShortHex(at: name + start)) }
            removed.append(found)
        }
        guard !removed.isEmpty else { return }
        let unused = Set(removed.map { ShortHex($0.outputs) }).subtracting(others)
        let unreferenced = Set(removed.map(\.outputs).filter { unused.contains(ShortHex($0)) })
        let candidates = Set(unreferenced.flatMap { files(of: $0) })
        for file in candidates.isEmpty ? [] : try index.unshared(candidates, besides: unreferenced, in: self)
        {
            try remove(path(of: file))
            try remove(quarantinePath(of: file))
            try remove(checksumPath(of: file))
        }
        for outputs in unreferenced { try remove("\(folder)/manifests/\(outputs).json") }
        for reference in removed { try remove(referencePath(reference.job, reference.outputs)) }
    }

    /// Calls `body` with the name and the inode of each entry whose name has this length. It makes no
    /// strings, which would take most of the time in a large folder.
    func forEachEntry(of path: String, nameLength: Int, _ body: (UnsafePointer<CChar>, ino_t) throws -> Void)
        throws
    {
        guard let stream = opendir(path) else { throw failure(path) }
        defer { closedir(stream) }
        errno = 0
        while let entry = readdir(stream) {
            let inode = entry.pointee.d_ino
            try withUnsafePointer(to: &entry.pointee.d_name) {
                let name = UnsafeRawPointer($0).assumingMemoryBound(to: CChar.self)
                if strlen(name) == nameLength { try body(name, inode) }
            }
            errno = 0
        }
        guard errno == 0 else { throw failure(path) }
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
