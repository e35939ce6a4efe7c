import Foundation
import Testing

@testable import arbutus

@Suite final class MeetingFolderTests: Sendable {
    private let root = NSTemporaryDirectory() + "arbutus-meeting-" + UUID().uuidString
    private let command = String(repeating: "ab", count: 32)

    deinit { try? FileManager.default.removeItem(atPath: root) }

    private func mode(_ path: String) -> mode_t {
        var facts = stat()
        return stat(path, &facts) == 0 ? facts.st_mode & 0o777 : 0
    }

    @Test func allThatComeAtOnceGetOneKeyUntilTheRoundEnds() async throws {
        let keys = try await withThrowingTaskGroup { [root, command] group in
            for _ in 0..<16 { group.addTask { try MeetingFolder(root + "/a/b", command: command).key() } }
            return try await group.reduce(into: Set<[UInt8]>()) { $0.insert($1) }
        }
        #expect(keys.count == 1)
        let folder = try MeetingFolder(root + "/a/b", command: command)
        #expect(try folder.end(.init(status: 3)) && !folder.end(.init(status: 1)))
        #expect(folder.verdict?.status == 3)
        let next = try MeetingFolder(root + "/a/b", command: command)
        #expect(try next.verdict == nil && next.formerVerdict?.status == 3 && !keys.contains(next.key()))
    }

    @Test func aFolderIsClosedUnlessItHoldsOtherThings() throws {
        try #require(mkdir(root, 0o755) == 0)
        let folder = try MeetingFolder(root, command: command)
        #expect(mode(root) == 0o700 && mode(folder.path) == 0o700)
        try Data().write(to: URL(filePath: root + "/notes"))
        chmod(root, 0o755)
        _ = try MeetingFolder(root, command: command)
        #expect(mode(root) == 0o755 && mode(folder.path) == 0o700)
        chmod(root, 0o775)
        #expect(throws: SettingsError.self) { try MeetingFolder(root, command: command) }
        #expect(throws: SettingsError.self) { try MeetingFolder(root + "/notes", command: command) }
    }

    @Test func aWriterWaitsForTheOneBeforeUnlessThatIsSilent() throws {
        try #require(mkdir(root, 0o700) == 0)
        let first = try #require(try WriterClaim(in: root) { false })
        var looks = 0
        let waiting = try WriterClaim(in: root, patience: .seconds(3600)) {
            looks += 1
            return looks > 2
        }
        #expect(waiting == nil)
        first.release()
        let second = try #require(try WriterClaim(in: root, patience: .seconds(3600)) { false })
        let third = try #require(try WriterClaim(in: root, patience: .zero) { false })
        Thread.sleep(forTimeInterval: 0.25)
        #expect(second.isLost && !third.isLost)
    }

    @Test func aProcessDialsThoseJustBeforeItAndFindsWhomItCannotReach() {
        let names = (10..<40).map { "\($0)-n\($0)" }
        var others = Acquaintances(own: "30-n30")
        let dialled = others.strangers(among: names, met: ["n29"])
        #expect(dialled.prefix(3) == names[16..<19] && dialled.count == 4)
        #expect(
            others.isFirst(among: names, present: ["n31"]) && !others.isFirst(among: names, present: ["n12"]))
        let seen = [0, 0, 0, 0, 1, 2, 3, 4].map { others.saw(.init(address: "a:1", pulse: $0), as: names[0]) }
        #expect(seen == [false, false, false, false, false, false, true, false])
    }
}
