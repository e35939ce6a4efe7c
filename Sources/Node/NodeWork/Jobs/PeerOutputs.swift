package import Blobs
package import Cluster
package import Engine
import Foundation
package import NodeDisk
import NodeState
package import Transfers
import Wire
import Writers

/// Reads the manifest or single files of a finished job from the nodes that store them.
package struct PeerOutputs: Sendable {
    let peers: any PeerFiles

    package init(peers: any PeerFiles) { self.peers = peers }

    /// Returns the manifest of a job's outputs from the first replica node that has it, or nil.
    ///
    /// - Throws: the last failure, when a replica node could not be asked.
    package func manifest(_ digest: Digest, from replicas: [NodeID]) throws -> OutputManifest? {
        var failure: (any Error)?
        for replica in replicas {
            do {
                let text = try peers.bytes(.manifest(digest), from: replica, limit: 16 << 20)
                let manifest = try JSONDecoder().decode(OutputManifest.self, from: Data(text))
                if manifest.isValid, manifest.digest == digest.hash { return manifest }
            } catch let refusal as BulkFailure {
                failure = refusal
            }
        }
        if let failure { throw failure }
        return nil
    }

    /// Reads a small output here, or from a replica node.
    ///
    /// - Parameters:
    ///   - outputs: the local store, or nil if it is not to be read.
    ///   - damaged: is called if the local file is damaged.
    package func smallOutput(
        _ name: String, _ digest: Digest, _ outputs: OutputStore?, _ replicas: [NodeID],
        damaged: () -> Void = {}
    ) throws -> [UInt8]? {
        let localManifest = outputs?.uncheckedManifest(digest.hash)
        guard let manifest = try localManifest ?? manifest(digest, from: replicas),
            let file = manifest.files.first(where: { $0.name == name }),
            let hash = ContentHash(hexadecimal: file.digest)
        else { return nil }
        if let outputs, localManifest != nil {
            let bytes = FileManager.default.contents(atPath: outputs.path(of: hash)).map { Array($0) }
            if let bytes, ContentHash(of: bytes) == hash { return bytes }
            damaged()
            guard !replicas.isEmpty else { return nil }
        }
        var bytes: [UInt8] = []
        try peers.copy(.output(Digest(hash)), from: replicas, limit: min(file.bytes, 64 << 20)) {
            bytes.append(contentsOf: $0)
        }
        return ContentHash(of: bytes) == hash ? bytes : nil
    }

    /// Fills `target` with the bytes of an output file from `offset`. The chunks that this node lacks, or
    /// that are damaged here, come from the other replica nodes.
    ///
    /// - Parameter outputs: the local store, or nil if it is not to be read.
    /// - Throws: `BulkFailure`; `DamagedOutput` if there is no other replica node.
    package func read(
        into target: UnsafeMutableRawBufferPointer, at offset: Int, of file: ContentHash,
        in outputs: OutputStore?, replicas: @autoclosure () -> [NodeID]
    ) throws {
        let local = outputs.flatMap { StoredFile(file, in: $0) }
        var done = 0
        var rest: UnsafeMutableRawBufferPointer { UnsafeMutableRawBufferPointer(rebasing: target[done...]) }
        while case let count = local?.read(into: rest, at: offset + done) ?? 0, count < rest.count {
            done += count
            let (nodes, before) = (replicas(), done)
            var failure: any Error = DamagedOutput(description: "no reachable node has it intact")
            // A truncated replica spoils a download from several nodes, so each is then asked alone.
            let groups = nodes.count > 1 ? [nodes] + nodes.map { [$0] } : nodes.map { [$0] }
            for group in groups where done == before {
                let part = BulkRequest.part(of: .output(Digest(file)), from: offset + done, count: rest.count)
                do {
                    try peers.copy(part, from: group, limit: offset + target.count) {
                        rest.copyMemory(from: $0)
                        done += $0.count
                    }
                } catch let error as BulkFailure {
                    failure = error
                    guard case .refused = error else { break }
                }
            }
            // Replicas may be damaged in different places, so all get another turn after any progress.
            guard done > before else { throw failure }
        }
    }

    /// Copies what is missing of an output file.
    package func copy(_ file: WrittenFile, from node: NodeID, to path: String) throws {
        guard let hash = ContentHash(hexadecimal: file.digest) else {
            throw RuntimeError("output \(file.name) has no checksum")
        }
        let part = try PartialFile(path, bypassingCache: file.bytes >= DiskBuffer.largeBytes)
        if part.length < file.bytes {
            let output = BulkRequest.output(Digest(hash))
            try peers.copy(
                part.length > 0 ? .rest(of: output, from: part.length) : output, from: [node],
                limit: file.bytes, take: part.take)
        }
        guard try part.finish() == hash else {
            throw DamagedOutput(
                description: "output \(file.name) from node \(node) does not match its checksum")
        }
    }
}

/// An error which says that an output does not match its digest.
package struct DamagedOutput: Error, CustomStringConvertible {
    package let description: String
}
