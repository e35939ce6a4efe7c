import Basics
import Foundation

/// The output folder of `arbutus sample`. Granules are written to a hidden subfolder and published together.
/// The folder itself is never moved, so it may be a mount point or a working directory.
///
/// One sample is made in a folder at a time: it is locked (flock(2)) as long as this object lives.
final class SampleFolder {
    private let path: String
    /// Whether this object created the folder.
    private let wasCreated: Bool
    private let descriptor: Int32
    private let work: String
    /// Whether this object holds the lock, and so may remove the hidden subfolder `work`.
    private var isLocked = false
    private static let workName = ".sample.part"

    /// - Parameter force: whether to replace an existing sample.
    /// - Throws: `SampleError` unless the folder can be written, nobody else makes a sample in it, and it is
    ///   empty or, with `force`, holds a sample and nothing else.
    init(_ path: String, force: Bool) throws {
        guard !path.isEmpty else { throw SampleError("--out is empty; use --out . for the current folder") }
        self.path = path
        work = "\(path)/\(Self.workName)"
        wasCreated = !FileManager.default.fileExists(atPath: path)
        do {
            if wasCreated {
                try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
            }
        } catch {
            throw SampleError("cannot create \(path): \(error.localizedDescription); choose another --out")
        }
        descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else {
            let reason = errno == ENOTDIR ? "it is a file" : String(cString: strerror(errno))
            throw SampleError("cannot write to \(path): \(reason); choose another folder with --out")
        }
        // From here on `deinit` runs even after an error. A file system without locks counts as locked.
        isLocked = flock(descriptor, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK
        guard isLocked else {
            throw SampleError(
                "another sample is being created in \(path); wait for it to finish, or choose another --out")
        }
        do {
            try check(force: force)
            try remove(work)
            try FileManager.default.createDirectory(atPath: work, withIntermediateDirectories: false)
        } catch let error as SampleError {
            throw error
        } catch {
            throw SampleError("cannot write to \(path): \(error.localizedDescription); choose another --out")
        }
    }

    /// Removes what was not published.
    deinit {
        defer { close(descriptor) }
        guard isLocked else { return }
        do {
            try remove(work)
        } catch {
            FileHandle.standardError.write(
                Data("could not remove \(work): \(error.localizedDescription)\n".utf8))
        }
        // `rmdir` fails, as intended, if granules were published.
        if wasCreated { rmdir(path) }
    }

    /// The hidden subfolder in which granules are written before they are published.
    var workPath: String { work }

    /// Replaces any old granules by the finished new ones.
    func publish(_ granules: [String]) throws {
        do {
            let old = "\(work)/old"
            try FileManager.default.createDirectory(atPath: old, withIntermediateDirectories: false)
            for entry in try entries() {
                try FileManager.default.moveItem(atPath: "\(path)/\(entry)", toPath: "\(old)/\(entry)")
            }
            for granule in granules {
                try FileManager.default.moveItem(atPath: "\(work)/\(granule)", toPath: "\(path)/\(granule)")
            }
        } catch {
            throw SampleError("cannot move the granules to \(path): \(error.localizedDescription)")
        }
    }

    private func entries() throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: path).filter { $0 != Self.workName }.sorted()
    }

    private func check(force: Bool) throws {
        let entries = try entries()
        if entries.isEmpty { return }
        guard force else {
            throw SampleError(
                "\(path) is not empty; choose another folder with --out, or replace a sample in it with "
                    + "--force")
        }
        for entry in entries where !isGranule("\(path)/\(entry)") {
            throw SampleError(
                "\(path) contains \(entry.onOneLine), which is not part of a sample; --force "
                    + "only replaces samples, so choose another folder with --out")
        }
    }

    private func isGranule(_ folder: String) -> Bool {
        guard let data = FileManager.default.contents(atPath: "\(folder)/labels.json") else { return false }
        do {
            return try JSONDecoder().decode(GranuleLabels.self, from: data).generator
                == GranuleLabels.generator
        } catch {
            return false  // somebody else's labels
        }
    }

    private func remove(_ item: String) throws {
        if FileManager.default.fileExists(atPath: item) { try FileManager.default.removeItem(atPath: item) }
    }
}
