import Blobs
public import Cluster
public import Engine
import Foundation
import NodeDisk
import NodeState
import NodeWork

/// Creates a node that only displays an existing result folder.
extension ClusterNode {
    /// Returns a new node whose one job is a finished result. Its store gets links to the files, so nothing
    /// that happens on the node changes them.
    ///
    /// - Throws: an error when a file is missing, or the data folder cannot be written.
    public static func viewing(_ result: ResultFolder, planned content: JobContent, _ setup: NodeSetup) throws
        -> (node: ClusterNode, job: JobID)
    {
        let job = JobID.new()
        let manifest = OutputManifest(files: try result.files())
        guard manifest.isValid else {
            throw RuntimeError("mosaic.json lists files that are not valid job outputs")
        }
        let store = try OutputStore(folder: setup.outputs, node: "view")
        for file in manifest.files {
            guard let link = ContentHash(hexadecimal: file.digest).map(store.path(of:)) else { continue }
            guard symlink("\(result.path)/\(file.name)", link) == 0 || errno == EEXIST else {
                throw store.failure(link)
            }
        }
        try store.addReference(manifest.digest, by: job)
        try store.publish([], in: manifest, from: setup.outputs)
        var setup = setup
        setup.found = content
        let node = try ClusterNode(setup)
        _ = try node.shell.contents.keep(content, of: job)
        return (node, job)
    }
}
