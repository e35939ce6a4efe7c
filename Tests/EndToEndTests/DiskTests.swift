import Foundation
import Fuzzing
import TestSupport
import Testing

/// Tests that node processes survive a corrupted journal and a full disk.
@Suite(.tags(.system), .enabled(if: Program.isBuilt, Program.reason), .serialized)
struct DiskTests {
    enum Damage: CaseIterable { case cutInHalf, zeroedPages, noise, empty }

    @Test(.timeLimit(.minutes(5))) func aNodeRecoversFromACorruptJournal() async throws {
        let cluster = try LocalCluster(2, rows: 32)
        try await cluster.startAll()
        let job = try await cluster.submit(3, to: cluster.nodes[0])
        try await cluster.expectSuccess(3, job)
        let node = cluster.nodes[0]
        for damage in Damage.allCases {
            // A node that runs as a service ignores SIGHUP.
            node.signal(SIGHUP)
            try await eventually("the node ignores SIGHUP", showing: cluster.logs) {
                node.log.split(separator: "is listening").last?.contains("ignoring SIGHUP") == true
            }
            // A clean shutdown merges the write-ahead log into the one file that the test then corrupts.
            try await expectEqual(node.terminate(), 0)
            try corrupt(node.folder + "/journal.sqlite", damage)
            let logLength = node.log.count
            try cluster.start(node)
            try await eventually("the node knows the job again", showing: cluster.logs) {
                await cluster.job(job, at: node)?.status == "successful"
            }
            let log = node.log.dropFirst(logLength)
            #expect(log.contains(damage == .empty ? "is listening" : "is damaged"), "\(damage): \(log)")
        }
    }

    private func corrupt(_ path: String, _ damage: Damage) throws {
        var bytes = try Data(contentsOf: URL(filePath: path))
        switch damage {
        case .cutInHalf: bytes = bytes.prefix(max(1000, bytes.count / 2 - 77))
        case .zeroedPages: bytes.replaceSubrange(0..<min(4096, bytes.count), with: Data(count: 4096))
        case .noise:
            var generator = Fuzzer(seed: 1)
            for index in stride(from: 60, to: bytes.count, by: 13) {
                bytes[index] = UInt8.random(in: 0...255, using: &generator)
            }
        case .empty: bytes = Data()
        }
        try bytes.write(to: URL(filePath: path))
    }

    /// One node has a disk of 24 MB, too small for the jobs. The others do the work, and it stays a member.
    @Test(
        .tags(.nightly), .enabled(if: geteuid() == 0, "mounting a small disk needs root"),
        .timeLimit(.minutes(5)))
    func aFullDiskCostsNoJob() async throws {
        let small = NSTemporaryDirectory() + "arbutus-small-" + UUID().uuidString
        try FileManager.default.createDirectory(atPath: small, withIntermediateDirectories: true)
        try Program.run(["-t", "tmpfs", "-o", "size=24m", "tmpfs", small], executable: "/usr/bin/mount")
        var cluster: LocalCluster? = try LocalCluster(3, folders: [2: small])
        do {
            try await work(try unwrap(cluster))
        } catch {
            Issue.record(error)
        }
        cluster = nil
        try Program.run([small], executable: "/usr/bin/umount")
        try FileManager.default.removeItem(atPath: small)
    }

    private func work(_ cluster: LocalCluster) async throws {
        try await cluster.startAll()
        for (number, receiver) in [(4, 2), (5, 0)] {
            let job = try await cluster.submit(number, to: cluster.nodes[receiver])
            try await cluster.expectSuccess(number, job, from: cluster.nodes[0])
        }
        #expect(cluster.nodes[2].isRunning, "\(cluster.nodes[2].log.suffix(3000))")
        try await eventually("the node with the full disk is still a member", showing: cluster.logs) {
            await cluster.memberStates(at: cluster.nodes[0]).values.filter { $0 == "alive" }.count == 2
        }
    }
}
