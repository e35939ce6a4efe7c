import Foundation
import Synchronization
import TestSupport
import Testing
import Threads

@testable import Journals

/// A temporary folder for a journal, which is removed with this object.
private final class JournalFolder {
    let folder = NSTemporaryDirectory() + "arbutus-journal-" + UUID().uuidString
    var path: String { folder + "/journal.sqlite" }

    init() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
    }

    deinit {
        do { try FileManager.default.removeItem(atPath: folder) } catch { print("left behind: \(folder)") }
    }
}

/// Tests that a node's SQLite journal stores its state across restarts, and recovers from damage.
struct JournalTests {
    @Test func remembersAcrossStarts() throws {
        let temporary = try JournalFolder()
        let journal = try Journal(path: temporary.path, clock: .system)
        try expectEqual(journal.value("epoch"), nil)
        try journal.setValue("epoch", [0, 0, 0, 7])
        try journal.setValue("epoch", [0, 0, 0, 8])
        try journal.setPeer([2], [20], now: 1000)
        try journal.setPeer([1], [10], now: 1000)
        try journal.setPeer([3], [30], now: 1000)
        try journal.removePeer([3])
        try journal.setJob(
            Journal.Job(id: [9], header: [1, 2], finished: nil), contents: [([5], [50, 51]), ([6], [])])
        try journal.setJob(Journal.Job(id: [9], header: [1, 3], finished: 12.5))
        try journal.addResults(
            [.init(task: 4, digest: [44]), .init(task: 2, digest: [22])], plan: [6], of: [9])
        journal.close()
        let again = try Journal(path: temporary.path, clock: .system)
        expectEqual(again.recovery, nil)
        try expectEqual(again.value("epoch"), [0, 0, 0, 8])
        try expectEqual(again.peers(), [[10], [20]])
        try expectEqual(again.jobs(), [Journal.Job(id: [9], header: [1, 3], finished: 12.5)])
        try expectEqual(again.content([5]), [50, 51])
        try expectEqual(again.content([6]), [])
        try expectEqual(again.content([7]), nil)
        try expectEqual(
            again.results(plan: [6]), [.init(task: 2, digest: [22]), .init(task: 4, digest: [44])])
    }

    /// A journal holds the cluster's keys.
    @Test func nobodyElseMayReadIt() throws {
        let temporary = try JournalFolder()
        func modes() throws -> Set<Int> {
            Set(
                try FileManager.default.contentsOfDirectory(atPath: temporary.folder).map { name in
                    let attributes = try FileManager.default.attributesOfItem(
                        atPath: "\(temporary.folder)/\(name)")
                    return attributes[.posixPermissions] as? Int ?? -1
                })
        }
        let journal = try Journal(path: temporary.path, clock: .system)
        try journal.setValue("keys", [1])
        expectEqual(journal.exposed, [])
        try expectEqual(modes(), [0o600])
        journal.close()
        // Earlier releases left the journal, and damaged ones beside it, readable by others.
        for name in [temporary.path, temporary.path + ".damaged-1"] {
            try Data().write(to: URL(filePath: name + "-note"))
            if name != temporary.path { try Data().write(to: URL(filePath: name)) }
            chmod(name, 0o644)
        }
        let again = try Journal(path: temporary.path, clock: .system)
        #expect(again.exposed.contains(temporary.path))
        try expectEqual(again.value("keys"), [1])
        try expectEqual(modes(), [0o600])
    }

    @Test func aResultIsNeverReplaced() throws {
        let temporary = try JournalFolder()
        let journal = try Journal(path: temporary.path, clock: .system)
        try journal.addResults([.init(task: 1, digest: [1])], plan: [6], of: [9])
        try journal.addResults([.init(task: 1, digest: [2])], plan: [6], of: [9])
        try expectEqual(journal.results(plan: [6]), [.init(task: 1, digest: [1])])
    }

    /// The writes of concurrent threads are committed together.
    @Test func aWriteThatFailsTakesNoOtherWithIt() throws {
        struct Refusal: Error {}
        let temporary = try JournalFolder()
        let journal = try Journal(path: temporary.path, clock: .system)
        let commits = JournalCommits(journal.database)
        let refused = Mutex<Set<Int>>([])
        DispatchQueue.concurrentPerform(iterations: 60) { number in
            let write = Result {
                try commits.write {
                    try $0.execute(
                        "REPLACE INTO value VALUES (?, ?)", .text("\(number)"), .blob([UInt8(number)]))
                    if number.isMultiple(of: 7) { throw Refusal() }
                }
            }
            if case .failure = write { refused.withLock { _ = $0.insert(number) } }
        }
        expectEqual(refused.withLock { $0 }, Set(stride(from: 0, to: 60, by: 7)))
        for number in 0..<60 {
            try expectEqual(journal.value("\(number)"), (number.isMultiple(of: 7) ? nil : [UInt8(number)]))
        }
    }

    @Test func keepsEmptyValuesAndUnusualNames() throws {
        let temporary = try JournalFolder()
        let journal = try Journal(path: temporary.path, clock: .system)
        let values: [String: [UInt8]] = ["a": [], "a\0b": [0], "a'ü": [0xFF, 0, 1]]
        for (name, bytes) in values { try journal.setValue(name, bytes) }
        try expectEqual(journal.values(beginning: "a"), values)
    }

    @Test func aValueOfTheWrongTypeIsAnError() throws {
        let temporary = try JournalFolder()
        let journal = try Journal(path: temporary.path, clock: .system)
        try journal.database.write { try $0.execute("REPLACE INTO value VALUES ('epoch', 7)") }
        #expect(throws: JournalError.self) { try journal.value("epoch") }
    }

    @Test func forgetsPeersAfterThirtyDays() throws {
        let temporary = try JournalFolder()
        let journal = try Journal(path: temporary.path, clock: .system)
        try journal.setPeer([1], [10], now: 0)
        try journal.setPeer([2], [20], now: 30 * 86_400)
        try expectEqual(journal.peers(), [[10], [20]])
        try journal.setPeer([3], [30], now: 30 * 86_400 + 1)
        try expectEqual(journal.peers(), [[20], [30]])
    }

    @Test func erasesAllOfAJobButItsHeader() throws {
        let temporary = try JournalFolder()
        let journal = try Journal(path: temporary.path, clock: .system)
        for id in [UInt8(1), 2] {
            try journal.setJob(
                Journal.Job(id: [id], header: [id], finished: nil), contents: [([5], [50]), ([id], [id])])
            try journal.addResults([.init(task: 0, digest: [id])], plan: [id], of: [id])
        }
        for name in ["of 1", "of 2"] { try journal.setValue(name, [3]) }
        try journal.eraseJob([1], header: nil, heirs: [], values: ["of 1"])
        expectTrue(try journal.jobs().map(\.id) == [[1], [2]] && journal.jobsWithContents() == [[2]])
        try expectEqual(journal.values(beginning: "of "), ["of 2": [3]])
        try expectEqual(journal.content([1]), nil)
        // The other job has the same content, and keeps it.
        try expectEqual(journal.content([5]), [50])
        try expectEqual(journal.results(plan: [1]), [])
        try expectEqual(journal.results(plan: [2]).count, 1)
    }

    @Test func keepsTheHeaderOfADeletedJobAndWhatOthersNeedOfIt() throws {
        let temporary = try JournalFolder()
        let journal = try Journal(path: temporary.path, clock: .system)
        for id in [UInt8(1), 2] {
            try journal.setJob(Journal.Job(id: [id], header: [id], finished: 5))
        }
        for content in [UInt8(10), 11] { try journal.setContent([content], [content], of: [1]) }
        try journal.addResults([.init(task: 0, digest: [7])], plan: [10], of: [1])
        try expectEqual(journal.contents(of: [1]), [[10], [11]])
        let deleted = Journal.Job(id: [1], header: [9], finished: 20)
        try journal.eraseJob([1], header: ([9], 20), heirs: [([10], [2]), ([99], [2])])
        try expectEqual(journal.jobs(), [deleted, Journal.Job(id: [2], header: [2], finished: 5)])
        try expectEqual(journal.contents(of: [2]), [[10]])
        try expectEqual(journal.content([11]), nil)
        try expectEqual(journal.results(plan: [10]).count, 1)
        // Erasing the job again after a restart keeps the time of the first deletion.
        try journal.eraseJob([1], header: ([9], 90), heirs: [])
        try expectEqual(journal.jobs().first, deleted)
    }

    @Test func aJournalThatIsNoDatabaseIsSetAside() throws {
        let temporary = try JournalFolder()
        try Data("not a database at all, but long enough to be looked at".utf8).write(
            to: URL(fileURLWithPath: temporary.path))
        let journal = try Journal(path: temporary.path, clock: .system)
        let message = try unwrap(journal.recovery)
        #expect(message.contains("is damaged"))
        try journal.setValue("epoch", [1])
        #expect(
            try FileManager.default.contentsOfDirectory(atPath: temporary.folder).contains {
                $0.contains("damaged")
            })
    }

    @Test func savesWhatCanBeReadOfADamagedJournal() throws {
        let temporary = try JournalFolder()
        let journal = try Journal(path: temporary.path, clock: .system)
        try journal.setValue("epoch", [7])
        for task in 0..<200 {
            try journal.setJob(
                Journal.Job(id: [UInt8(task)], header: [UInt8](repeating: 1, count: 500), finished: nil))
        }
        journal.close()
        // A page in the middle of the file is overwritten.
        let file = try FileHandle(forUpdating: URL(fileURLWithPath: temporary.path))
        let size = try file.seekToEnd()
        try file.seek(toOffset: size / 2 / 4096 * 4096)
        try file.write(contentsOf: Data(repeating: 0xA5, count: 4096))
        try file.close()
        let again = try Journal(path: temporary.path, clock: .system)
        #expect(again.recovery != nil)
        try expectEqual(again.value("epoch"), [7])
        let saved = try again.jobs().count
        expectTrue(saved > 0 && saved < 200)
    }

    @Test(arguments: [0.9, 0.7, 0.5]) func savesWhatIsLeftOfATornJournal(_ fraction: Double) throws {
        let temporary = try JournalFolder()
        let journal = try Journal(path: temporary.path, clock: .system)
        try journal.setValue("epoch", [7])
        for task in 0..<200 {
            try journal.setJob(
                Journal.Job(id: [UInt8(task)], header: [UInt8](repeating: 1, count: 500), finished: nil))
        }
        journal.close()
        let file = try FileHandle(forUpdating: URL(fileURLWithPath: temporary.path))
        try file.truncate(atOffset: UInt64(Double(try file.seekToEnd()) * fraction))
        try file.close()
        let again = try Journal(path: temporary.path, clock: .system)
        expectEqual(again.recovery?.contains("is damaged"), true)
        try expectEqual(again.value("epoch"), [7])
        let saved = try again.jobs()
        expectTrue(saved.count > 0 && saved.count < 200)
        #expect(saved.allSatisfy { $0.header == [UInt8](repeating: 1, count: 500) })
        // The temporary copy of the damaged file is removed.
        let names = try FileManager.default.contentsOfDirectory(atPath: temporary.folder)
        #expect(!names.contains { $0.contains("rescue") })
    }

    @Test func aMissingFolderGivesAClearError() {
        #expect {
            try Journal(path: "/nonexistent/journal.sqlite", clock: .system)
        } throws: { error in
            "\(error)".contains("/nonexistent/journal.sqlite") && "\(error)".contains("create the folder")
        }
    }
}
