package import API
package import Blobs
import Foundation
import Synchronization
package import Threads

/// Measures the node's disk usage on demand, in the background. It scans at most every 15 s, and less often
/// if scans are slow.
package final class DiskSurvey: Sendable {
    private struct State {
        var diskUsage: NodeDiskUsage?
        /// When the next scan is due, or nil before the first.
        var next: NodeClock.Instant?
    }

    /// The limit of listed jobs, which suffices for a node's tiles of a country-wide mosaic.
    private static let maxJobs = 500

    private let data: String
    private let outputs: OutputStore
    private let store: BlobStore
    private let clock: NodeClock
    private let state = Mutex(State())
    private let queue = WorkQueue("disk surveys")

    package init(data: String, outputs: OutputStore, store: BlobStore, clock: NodeClock) {
        self.data = data
        self.outputs = outputs
        self.store = store
        self.clock = clock
    }

    /// The result of the latest scan, or nil before the first one finishes.
    package var diskUsage: NodeDiskUsage? {
        state.withLock { state in
            if state.next.map({ $0 <= clock.now }) ?? true {
                // No other scan starts until this one ends and sets the real time.
                state.next = clock.now + .seconds(86_400)
                queue.async { [self] in
                    let began = clock.now
                    let usage = scan()
                    let pause = max(.seconds(15), (clock.now - began) * 20)
                    self.state.withLock { $0 = State(diskUsage: usage, next: clock.now + pause) }
                }
            }
            return state.diskUsage
        }
    }

    private func scan() -> NodeDiskUsage {
        let jobs = outputs.references().mapValues { all in all.reduce(0) { $0 + (outputs.bytes(of: $1) ?? 0) }
        }
        let largest = jobs.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.prefix(Self.maxJobs)
        let usage = store.usage()
        let journals = ["journal.sqlite", "journal.sqlite-wal", "journal.sqlite-shm"]
        return NodeDiskUsage(
            free: DiskSpace.free(outputs.folder), mosaics: Self.bytes(below: outputs.folder + "/files"),
            largest: largest.filter { $0.value > 0 }.map {
                NodeDiskUsage.Job(job: "\($0.key)", title: "", bytes: $0.value)
            }, tasks: usage.bytes, tasksLimit: usage.limit, entries: Self.bytes(below: data + "/entries"),
            journal: journals.reduce(0) { $0 + Self.bytes(of: "\(data)/\($1)") })
    }

    private static func bytes(of file: String) -> Int {
        var info = stat()
        return lstat(file, &info) == 0 && info.st_mode & S_IFMT == S_IFREG ? Int(info.st_size) : 0
    }

    /// Returns the total size of the files in a folder and its subfolders.
    package static func bytes(below folder: String) -> Int {
        guard let names = try? FileManager.default.subpathsOfDirectory(atPath: folder) else { return 0 }
        return names.reduce(0) { $0 + bytes(of: "\(folder)/\($1)") }
    }
}
