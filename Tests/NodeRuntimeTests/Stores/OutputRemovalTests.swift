import Blobs
import Cluster
import Engine
import Foundation
import Testing

@testable import NodeDisk

struct OutputRemovalTests {
    /// Two nodes share a folder, and each publishes and removes outputs that have files in common.
    @Test(arguments: UInt64(1)...4) func aFileGoesWithTheLastJobThatHasIt(seed: UInt64) throws {
        let folder = NSTemporaryDirectory() + "arbutus-outputs-" + UUID().uuidString
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let nodes = try ["1", "2"].map { try OutputStore(folder: folder, node: $0) }
        var chance = SeededGenerator(seed: seed)
        var jobs: [JobID: [WrittenFile]] = [:]
        for _ in 0..<60 {
            // The ids begin alike.
            let (node, job) = (nodes[chance.below(2)], JobID(high: 1, low: UInt64(chance.below(5))))
            if jobs.removeValue(forKey: job) != nil {
                try node.remove([job])
            } else {
                let work = node.workFolder()
                try FileManager.default.createDirectory(atPath: work, withIntermediateDirectories: true)
                let files = try ["a.txt", "b.txt"].map { name in
                    let bytes = Array("\(name)\(chance.below(3))".utf8)
                    try Data(bytes).write(to: URL(filePath: "\(work)/\(name)"))
                    return WrittenFile(name: name, bytes: bytes.count, digest: "\(ContentHash(of: bytes))")
                }
                try node.publish(OutputManifest(files: files), of: job, from: work)
                jobs[job] = files
            }
            let stored = try FileManager.default.contentsOfDirectory(atPath: "\(folder)/files")
            try #require(Set(stored) == Set(jobs.values.joined().map(\.digest)))
            try #require(Set(node.references().keys) == Set(jobs.keys))
        }
    }
}
