import Foundation
import TestSupport
import Testing

@testable import arbutus

/// Tests how the processes of `run --together` coordinate through a shared folder: the key, permissions, the
/// writer's lease and peer discovery.
final class RendezvousFolderTests: Sendable {
    private let root = NSTemporaryDirectory() + "arbutus-meeting-" + UUID().uuidString
    private let command = String(repeating: "ab", count: 32)

    deinit { try? FileManager.default.removeItem(atPath: root) }

    private func mode(_ path: String) -> mode_t {
        var info = stat()
        return stat(path, &info) == 0 ? info.st_mode & 0o777 : 0
    }

    @Test func concurrentProcessesShareOneKeyUntilTheJobEnds() async throws {
        let keys = try await withThrowingTaskGroup { [root, command] group in
            for _ in 0..<16 { group.addTask { try RendezvousFolder(root + "/a/b", command: command).key() } }
            return try await group.reduce(into: Set<[UInt8]>()) { $0.insert($1) }
        }
        expectEqual(keys.count, 1)
        let folder = try RendezvousFolder(root + "/a/b", command: command)
        expectTrue(try folder.end(.init(status: 3)) && !folder.end(.init(status: 1)))
        expectEqual(folder.result?.status, 3)
        let next = try RendezvousFolder(root + "/a/b", command: command)
        expectTrue(try next.result == nil && next.previousResult?.status == 3 && !keys.contains(next.key()))
    }

    @Test func theFolderIsMadePrivateUnlessItHoldsOtherFiles() throws {
        try #require(mkdir(root, 0o755) == 0)
        let folder = try RendezvousFolder(root, command: command)
        expectTrue(mode(root) == 0o700 && mode(folder.path) == 0o700)
        try Data().write(to: URL(filePath: root + "/notes"))
        chmod(root, 0o755)
        _ = try RendezvousFolder(root, command: command)
        expectTrue(mode(root) == 0o755 && mode(folder.path) == 0o700)
        chmod(root, 0o775)
        #expect(throws: SettingsError.self) { try RendezvousFolder(root, command: command) }
        #expect(throws: SettingsError.self) { try RendezvousFolder(root + "/notes", command: command) }
    }

    @Test func aWriterWaitsUntilTheLeaseIsReleasedOrExpires() throws {
        try #require(mkdir(root, 0o700) == 0)
        let first = try unwrap(try WriterLease(in: root) { false })
        var polls = 0
        let waiting = try WriterLease(in: root, patience: .seconds(3600)) {
            polls += 1
            return polls > 2
        }
        #expect(waiting == nil)
        first.release()
        let second = try unwrap(try WriterLease(in: root, patience: .seconds(3600)) { false })
        let third = try unwrap(try WriterLease(in: root, patience: .zero) { false })
        try eventually("the second writer notices its successor") { second.isLost }
        #expect(!third.isLost)
    }

    @Test func aProcessDialsItsPredecessorsAndDetectsUnreachablePeers() {
        let names = (10..<40).map { "\($0)-n\($0)" }
        var others = PeerDiscovery(localName: "30-n30")
        let dialled = others.peersToDial(among: names, met: ["n29"])
        expectTrue(dialled.prefix(3) == names[16..<19] && dialled.count == 4)
        expectTrue(
            others.isFirst(among: names, present: ["n31"]) && !others.isFirst(among: names, present: ["n12"]))
        let seen = [0, 0, 0, 0, 1, 2, 3, 4].map {
            others.observe(.init(address: "a:1", pulse: $0), as: names[0])
        }
        expectEqual(seen, [false, false, false, false, false, false, true, false])
    }
}
