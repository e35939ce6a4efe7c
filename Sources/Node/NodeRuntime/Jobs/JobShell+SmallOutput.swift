import Blobs
import Cluster
import Engine
import Foundation
import Wire

// What other nodes have of finished jobs, without a copy of all of it.

extension JobShell {
    /// The list of a job's outputs, from the first holder that has it; nil when none does.
    ///
    /// - Throws: the last failure, when a holder could not be asked.
    func manifest(_ digest: Digest, from holders: [NodeID]) throws -> OutputManifest? {
        var failure: (any Error)?
        for holder in holders {
            do {
                let text = try parts.peers.bytes(.manifest(digest), from: holder, limit: 16 << 20)
                let manifest = try JSONDecoder().decode(OutputManifest.self, from: Data(text))
                if manifest.isSound, manifest.digest == digest.hash { return manifest }
            } catch let refusal as BulkFailure {
                failure = refusal
            }
        }
        if let failure { throw failure }
        return nil
    }

    /// Reads a small output here, or from a holder.
    ///
    /// - Parameter damaged: called when the file here is.
    func smallOutput(
        _ name: String, _ digest: Digest, _ outputs: OutputStore, _ holders: [NodeID],
        damaged: () -> Void = {}
    ) throws -> [UInt8]? {
        let own = outputs.listed(digest.hash)
        guard let manifest = try own ?? manifest(digest, from: holders),
            let file = manifest.files.first(where: { $0.name == name }),
            let hash = ContentHash(hexadecimal: file.digest)
        else { return nil }
        if own != nil {
            let bytes = FileManager.default.contents(atPath: outputs.path(of: hash)).map { Array($0) }
            if let bytes, ContentHash(of: bytes) == hash { return bytes }
            damaged()
            guard !holders.isEmpty else { return nil }
        }
        var bytes: [UInt8] = []
        try parts.peers.copy(.output(Digest(hash)), from: holders, limit: min(file.bytes, 64 << 20)) {
            bytes.append(contentsOf: $0)
        }
        return ContentHash(of: bytes) == hash ? bytes : nil
    }
}
