import API
import Blobs
import Foundation
import Synchronization

/// Counts what lies on the disks, in the background when somebody asks: each 15 s at most, and less
/// often where that takes long.
final class DiskSurvey: Sendable {
    private struct State {
        var room: NodeRoom?
        var next = ContinuousClock.now
    }

    /// Jobs that are named: enough for this node's sheets of a country.
    private static let most = 500

    private let data: String
    private let outputs: OutputStore
    private let store: BlobStore
    private let state = Mutex(State())
    private let queue = DispatchQueue(label: "arbutus survey", qos: .utility)

    init(data: String, outputs: OutputStore, store: BlobStore) {
        (self.data, self.outputs, self.store) = (data, outputs, store)
    }

    /// What was found last; nil at first.
    var room: NodeRoom? {
        state.withLock { state in
            if state.next <= .now {
                state.next = .now + .seconds(86_400)
                queue.async { [self] in
                    let began = ContinuousClock.now
                    let room = look()
                    let pause = max(.seconds(15), (.now - began) * 20)
                    self.state.withLock { $0 = State(room: room, next: .now + pause) }
                }
            }
            return state.room
        }
    }

    private func look() -> NodeRoom {
        let jobs = outputs.owned().mapValues { all in all.reduce(0) { $0 + (outputs.bytes(of: $1) ?? 0) } }
        let largest = jobs.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.prefix(Self.most)
        let usage = store.usage()
        let journals = ["journal.sqlite", "journal.sqlite-wal", "journal.sqlite-shm"]
        return NodeRoom(
            free: Self.free(outputs.folder), mosaics: Self.bytes(below: outputs.folder + "/files"),
            largest: largest.filter { $0.value > 0 }.map {
                NodeRoom.Job(job: "\($0.key)", title: "", bytes: $0.value)
            }, tasks: usage.bytes, tasksLimit: usage.limit, entries: Self.bytes(below: data + "/entries"),
            journal: journals.reduce(0) { $0 + Self.bytes(of: "\(data)/\($1)") })
    }

    /// Free bytes where a folder lies.
    @Sendable static func free(_ folder: String) -> Int {
        var facts = statvfs()
        guard statvfs(folder, &facts) == 0 else { return 0 }
        return Int(clamping: UInt64(facts.f_bavail) * UInt64(facts.f_frsize))
    }

    private static func bytes(of file: String) -> Int {
        var facts = stat()
        return lstat(file, &facts) == 0 && facts.st_mode & S_IFMT == S_IFREG ? Int(facts.st_size) : 0
    }

    private static func bytes(below folder: String) -> Int {
        guard let names = try? FileManager.default.subpathsOfDirectory(atPath: folder) else { return 0 }
        return names.reduce(0) { $0 + bytes(of: "\(folder)/\($1)") }
    }
}
