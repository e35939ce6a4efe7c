import Blobs
import Cluster
import Engine
import Foundation

// Whose outputs lie in the folder: a note, an empty file, for each job and the outputs that it has. Jobs with
// equal outputs share the files, which go with the last of them.

extension OutputStore {
    private var notes: String { "\(folder)/jobs" }

    private func note(_ job: JobID, _ outputs: ContentHash) -> String { "\(notes)/\(job)-\(outputs)" }

    /// Notes that a job has these outputs.
    ///
    /// - Throws: the system's error, as a sentence.
    func own(_ outputs: ContentHash, by job: JobID) throws {
        if mkdir(notes, 0o755) == 0 { NamedFolder.share(notes, as: folder) }
        let file = open(note(job, outputs), O_WRONLY | O_CREAT | O_CLOEXEC, 0o644)
        guard file >= 0 else { throw failure(notes) }
        close(file)
    }

    /// Whether a note says that a job has these outputs.
    func owns(_ job: JobID, _ outputs: ContentHash) -> Bool { access(note(job, outputs), F_OK) == 0 }

    /// Whether these outputs are here; if so, the job has them from now on.
    ///
    /// - Throws: the system's error, as a sentence.
    func take(_ outputs: ContentHash, for job: JobID) throws -> Bool {
        try alone {
            guard manifest(outputs) != nil else { return false }
            try own(outputs, by: job)
            return true
        }
    }

    /// What each job has here.
    func owned() -> [JobID: Set<ContentHash>] {
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: notes) else { return [:] }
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
    /// - Throws: the system's error, as a sentence.
    func remove(_ jobs: Set<JobID>) throws {
        try alone {
            for job in jobs { try records.remove(job) }
            let all = owned()
            let left = all.filter { jobs.contains($0.key) }
            guard !left.isEmpty else { return }
            let kept = Set(all.filter { !jobs.contains($0.key) }.values.flatMap(\.self))
            let gone = Set(left.values.flatMap(\.self)).subtracting(kept)
            for file in try unshared(Set(gone.flatMap { files(of: $0) }), besides: gone) {
                try remove(path(of: file))
                try remove(asidePath(of: file))
            }
            for outputs in gone { try remove("\(folder)/manifests/\(outputs).json") }
            for (job, outputs) in left { for digest in outputs { try remove(note(job, digest)) } }
        }
    }

    /// Those of the files that no other manifest names, also none without a note, as an older version left
    /// it.
    private func unshared(_ files: Set<ContentHash>, besides gone: Set<ContentHash>) throws -> [ContentHash] {
        var left = Set(files.map { Array($0.description.utf8)[...] })
        for other in try manifests() where !left.isEmpty && !gone.contains(other) {
            // A manifest that cannot be read may name any file.
            guard let bytes = manifestBytes(other) else { throw failure("\(folder)/manifests/\(other).json") }
            // Decoding all manifests would take ten times as long.
            for text in Array(bytes).split(separator: UInt8(ascii: "\"")) where text.count == 64 {
                left.remove(text)
            }
        }
        return left.compactMap { ContentHash(hexadecimal: String(decoding: $0, as: UTF8.self)) }
    }

    /// Bytes of some outputs; nil when they are not here.
    func bytes(of outputs: ContentHash) -> Int? {
        manifest(outputs).map { $0.ownFiles.reduce(0) { $0 + $1.bytes } }
    }

    /// Runs `body` while nobody else publishes or removes outputs in this folder, which nodes may share.
    func alone<T>(_ body: () throws -> T) rethrows -> T {
        let descriptor = open("\(folder)/manifests", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        defer { if descriptor >= 0 { close(descriptor) } }
        // A file system without locks does without.
        if descriptor >= 0 { while flock(descriptor, LOCK_EX) != 0, errno == EINTR {} }
        return try body()
    }

    /// When outputs were published here, in seconds since 1970; nil when they are not here, or not whole.
    func published(_ outputs: ContentHash) -> Double? {
        var facts = stat()
        guard manifest(outputs) != nil, stat("\(folder)/manifests/\(outputs).json", &facts) == 0 else {
            return nil
        }
        return Double(facts.st_mtim.tv_sec)
    }

    /// The names of all outputs that lie here.
    func manifests() throws -> [ContentHash] {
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
