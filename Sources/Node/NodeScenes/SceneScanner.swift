import Foundation
import Journals
import Mosaic
import Scenes

/// What is known of the folders below a node's scene roots, and a walk through them that reads what changed.
/// Used by one thread.
final class SceneWalk {
    private(set) var places: [String: ListedPath] = [:]
    private let roots: [String]
    /// The node's own folders.
    private let passedOver: Set<String>
    private let shelf: SceneIndex
    private let mark: ReadingMark
    private let reader: ListingReader
    /// Read, and not yet on the shelf.
    private var fresh: Set<String> = []
    private var gone: [String] = []

    /// Of what is kept on the disk; counts up when scenes are read otherwise.
    private static let form = 1
    /// Folders in which the system shows itself, below the root `/`.
    private static let system: Set<String> = ["/dev", "/proc", "/run", "/sys"]

    /// - Parameters:
    ///   - roots: absolute paths.
    ///   - data: the node's data folder, which keeps what was read.
    ///   - clock: seconds since 1970.
    /// - Throws: a sentence when nothing can be kept there.
    init(
        roots: [String], data: String, passingOver folders: [String],
        clock: @escaping () -> Double = { Date().timeIntervalSince1970 }
    ) throws {
        reader = ListingReader(clock: clock)
        let plain = Set(roots.filter { $0.hasPrefix("/") }.map(Self.plain))
        self.roots = plain.filter { root in
            !plain.contains { $0 != root && root.hasPrefix($0 == "/" ? "/" : $0 + "/") }
        }.sorted()
        passedOver = Self.system.union(folders.map(Self.plain))
        shelf = try SceneIndex(path: "\(data)/scenes.sqlite", form: Self.form)
        mark = try ReadingMark("\(data)/scenes.reading")
    }

    /// Without slashes at the end.
    private static func plain(_ path: String) -> String {
        var path = path
        while path.count > 1, path.hasSuffix("/") { path.removeLast() }
        return path
    }

    /// Takes what earlier processes have read, and passes over what they died of.
    ///
    /// - Throws: `JournalError` when the disk fails.
    func recall() throws {
        let decoder = JSONDecoder()
        try shelf.load { path, bytes in
            guard
                let place = try? decoder.decode(ListedPath.self, from: bytes)
            else { return }
            places[path] = place
        }
        guard let deadly = mark.deadly else { return }
        places[deadly] = reader.passedOver(
            deadly,
            because:
                "this node crashed each time it read \(deadly); replace the file, or move it elsewhere")
        fresh.insert(deadly)
        try keep()
    }

    /// Looks at every folder once, and reads those that changed.
    ///
    /// - Parameter goesOn: asked after each place; told whether it was read, and for how many seconds of a
    ///   processor.
    /// - Returns: whether it came to the end.
    func round(goesOn: (_ seconds: Double?) -> Bool) -> Bool {
        var seen: Set<String> = []
        var waiting = roots
        while let path = waiting.popLast() {
            guard !passedOver.contains(path), seen.insert(path).inserted else { continue }
            let known = places[path]
            var place = known.flatMap { ListingReader.isCurrent($0, at: path) ? $0 : nil }
            var seconds: Double?
            if place == nil {
                let began = Self.processorSeconds
                let new = read(path)
                seconds = Self.processorSeconds - began
                if new != known { fresh.insert(path) }
                (places[path], place) = (new, new)
            }
            for name in place?.inner ?? [] { waiting.append(path == "/" ? "/\(name)" : "\(path)/\(name)") }
            guard goesOn(seconds) else { return false }
        }
        for path in places.keys.filter({ !seen.contains($0) }) {
            places[path] = nil
            gone.append(path)
        }
        return true
    }

    /// Whether something changed since `keep`.
    var hasNews: Bool { !fresh.isEmpty || !gone.isEmpty }

    /// Writes what changed on the disk.
    ///
    /// - Throws: `JournalError` when the disk fails; what changed is then read again after the next start.
    func keep() throws {
        let encoder = JSONEncoder()
        var changed: [String: Data] = [:]
        for path in fresh { if let place = places[path] { changed[path] = try encoder.encode(place) } }
        defer { (fresh, gone) = ([], []) }
        try shelf.write(changed, removing: gone)
    }

    /// What this thread has used of a processor so far.
    static var processorSeconds: Double {
        var time = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
    }

    private func read(_ path: String) -> ListedPath {
        mark.begin(path)
        defer { mark.end() }
        return reader.read(path)
    }

    /// Closes the file on the disk.
    func close() throws { try shelf.close() }
}
