/// The reads of this process that have not returned for a long time.
public struct HungReads: Sendable {
    /// A read counts as hung after this time, which is longer than a disk takes to spin up.
    private static let minAge = Duration.seconds(10)
    /// With this many hung files below a folder, its other files are expected to hang too.
    private static let filesPerFolder = 4

    /// The path or host of each read and its age, the oldest first.
    public let reads: [(source: String, age: Duration)]

    /// The reads that hang at this moment.
    public static var now: HungReads { HungReads(reads: Waits.stuckReads.filter { $0.age >= minAge }) }

    /// Whether any thread may be stuck, however briefly.
    public static var mayExist: Bool { !Waits.stuckReads.isEmpty }

    /// Returns the hung read that another thread would join if it read these files or folders. Only disks
    /// count, because requests to servers time out.
    public func blocker(of paths: @autoclosure () -> [String]) -> (source: String, age: Duration)? {
        let stuck = reads.filter { $0.source.hasPrefix("/") }
        guard !stuck.isEmpty else { return nil }
        let files = Set(stuck.map(\.source))
        let paths = paths().map { $0.hasSuffix("/") ? $0 : $0 + "/" }
        let hungFilesByFolder = files.flatMap { file in
            file.indices.dropFirst().filter { file[$0] == "/" }.map { String(file[...$0]) }
        }
        .reduce(into: [String: Int]()) { $0[$1, default: 0] += 1 }
        let hungFolders = hungFilesByFolder.filter { $1 >= Self.filesPerFolder }.keys
        let deepest = hungFolders.filter { folder in
            !hungFolders.contains { $0 != folder && $0.hasPrefix(folder) }
        }
        return stuck.first { read in
            let hungPrefix = deepest.first(where: read.source.hasPrefix) ?? read.source + "/"
            return paths.contains { $0.hasPrefix(hungPrefix) || hungPrefix.hasPrefix($0) }
        }
    }
}
