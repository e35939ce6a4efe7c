import Catalogues
import Foundation
import Journals
package import Threads

/// Scans a node's shared folders (scene roots) for scenes, and keeps an index on disk so that only changed
/// paths are read again. It is not thread-safe.
package final class SceneScanner {
    private(set) var listings: [String: ListedPath] = [:]
    private let roots: [String]
    /// The node's own folders and the system folders, which are skipped.
    private let skipped: Set<String>
    private let index: SceneIndex
    private let crashMarker: ScanCrashMarker
    private let reader: ListingReader
    /// The paths that were read but are not yet saved in the index.
    private var unsaved: Set<String> = []
    private var removedPaths: [String] = []

    /// The version of the index format. Increase it when the way of reading scenes changes.
    private static let formatVersion = 1
    /// The virtual file systems, which matter if `/` is a scene root.
    private static let system: Set<String> = ["/dev", "/proc", "/run", "/sys"]

    /// - Parameters:
    ///   - roots: absolute paths.
    ///   - data: the node's data folder, in which the index is stored.
    /// - Throws: an error if the index cannot be created.
    package init(
        roots: [String], data: String, passingOver folders: [String],
        clock: NodeClock
    ) throws {
        reader = ListingReader(clock: { clock.unixTime })
        let trimmed = Set(roots.filter { $0.hasPrefix("/") }.map(Self.trimmed))
        self.roots = trimmed.filter { root in
            !trimmed.contains { $0 != root && root.hasPrefix($0 == "/" ? "/" : $0 + "/") }
        }.sorted()
        skipped = Self.system.union(folders.map(Self.trimmed))
        index = try SceneIndex(path: "\(data)/scenes.sqlite", form: Self.formatVersion)
        crashMarker = try ScanCrashMarker("\(data)/scenes.reading")
    }

    /// Removes trailing slashes.
    private static func trimmed(_ path: String) -> String {
        var path = path
        while path.count > 1, path.hasSuffix("/") { path.removeLast() }
        return path
    }

    /// Loads the saved index, and marks a path that crashed earlier processes as skipped.
    ///
    /// - Throws: `JournalError` when the disk fails.
    func loadIndex() throws {
        let decoder = JSONDecoder()
        try index.load { path, bytes in
            guard let listing = try? decoder.decode(ListedPath.self, from: bytes) else { return }
            listings[path] = listing
        }
        guard let crashingPath = crashMarker.crashingPath else { return }
        listings[crashingPath] = reader.skipped(
            crashingPath,
            because:
                "this node crashed each time it read \(crashingPath); replace the file, or move it elsewhere")
        unsaved.insert(crashingPath)
        try keep()
    }

    /// Visits every folder once, reads those that changed, and returns whether the scan finished.
    ///
    /// - Parameter shouldContinue: decides after each path whether to continue. It gets the CPU seconds spent
    ///   on reading the path, or nil if it was unchanged.
    func round(shouldContinue: (_ seconds: Double?) -> Bool) -> Bool {
        var seen: Set<String> = []
        var waiting = roots
        while let path = waiting.popLast() {
            guard !skipped.contains(path), seen.insert(path).inserted else { continue }
            let known = listings[path]
            var listing = known.flatMap { ListingReader.isCurrent($0, at: path) ? $0 : nil }
            var seconds: Double?
            if listing == nil {
                let began = Self.processorSeconds
                let new = read(path)
                seconds = Self.processorSeconds - began
                if new != known { unsaved.insert(path) }
                listings[path] = new
                listing = new
            }
            for name in listing?.inner ?? [] { waiting.append(path == "/" ? "/\(name)" : "\(path)/\(name)") }
            guard shouldContinue(seconds) else { return false }
        }
        for path in listings.keys.filter({ !seen.contains($0) }) {
            listings[path] = nil
            removedPaths.append(path)
        }
        return true
    }

    /// Whether the index has changes that `keep()` has not saved yet.
    var hasChanges: Bool { !unsaved.isEmpty || !removedPaths.isEmpty }

    /// Saves the changes to the index on disk.
    ///
    /// - Throws: `JournalError` when the disk fails; what changed is then read again after the next start.
    func keep() throws {
        let encoder = JSONEncoder()
        var changed: [String: Data] = [:]
        for path in unsaved {
            if let listing = listings[path] { changed[path] = try encoder.encode(listing) }
        }
        defer {
            unsaved = []
            removedPaths = []
        }
        try index.write(changed, removing: removedPaths)
    }

    /// The CPU time of the calling thread.
    static var processorSeconds: Double {
        var time = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
    }

    private func read(_ path: String) -> ListedPath {
        crashMarker.begin(path)
        defer { crashMarker.end() }
        return reader.read(path)
    }

    func close() { index.close() }
}
