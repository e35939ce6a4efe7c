import Foundation
import TestSupport
import Testing

@testable import Journals

/// Tests that the on-disk cache of scene metadata survives a restart, and is reset if it is damaged or
/// outdated.
final class SceneIndexTests {
    private let path = NSTemporaryDirectory() + "arbutus-shelf-" + UUID().uuidString

    deinit {
        for ending in ["", "-wal", "-shm"] where FileManager.default.fileExists(atPath: path + ending) {
            do { try FileManager.default.removeItem(atPath: path + ending) } catch { print("\(error)") }
        }
    }

    private func known(form: Int = 1) throws -> [String: Data] {
        let index = try SceneIndex(path: path, form: form)
        var known: [String: Data] = [:]
        try index.load { known[$0] = $1 }
        index.close()
        return known
    }

    @Test func entriesSurviveReopening() throws {
        let index = try SceneIndex(path: path, form: 1)
        try index.write(["/a": Data([1]), "/b": Data([2])], removing: [])
        try index.write(["/a": Data([3]), "/c": Data()], removing: ["/b"])
        index.close()
        try expectEqual(known(), ["/a": Data([3]), "/c": Data()])
        try expectEqual(known(form: 2), [:])
        try expectEqual(known(form: 2), [:])
    }

    @Test func aDamagedFileIsReset() throws {
        try Data(repeating: 7, count: 10_000).write(to: URL(filePath: path))
        try expectEqual(known(), [:])
    }
}
