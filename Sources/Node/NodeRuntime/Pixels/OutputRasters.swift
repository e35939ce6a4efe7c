import Blobs
import Cluster
import Engine
import Files
import NodeState
import NodeWork

/// Lets GDAL read the rasters that this node stores, verified and with the help of the other replicas.
struct OutputRasters: PeerFileSource {
    let resources: NodeResources
    /// Looks a job up, and may block.
    let header: @Sendable (JobID) -> JobHeader?

    /// This source takes the place of a node in GDAL's paths.
    private var name: String { "outputs-\(resources.localID)" }

    func register() { PeerFileSystem.use(self, onlyFor: name) }

    func unregister() { PeerFileSystem.use(nil, onlyFor: name) }

    /// Returns the path at which GDAL finds a file of a job.
    func path(of file: WrittenFile, in job: JobID) -> String {
        PeerFileSystem.address(node: name, path: "/\(job)/\(file.bytes)/\(file.digest)")
    }

    private static func parts(_ path: String) -> (job: JobID, size: Int, digest: ContentHash)? {
        let words = path.split(separator: "/").map(String.init)
        guard words.count == 3, let job = JobID(words[0]), let size = Int(words[1]),
            let digest = ContentHash(hexadecimal: words[2])
        else { return nil }
        return (job, size, digest)
    }

    func status(node: String, path: String) -> PeerFileStatus? {
        Self.parts(path).map { PeerFileStatus(size: $0.size, modified: 1, isFolder: false, version: 1) }
    }

    func list(node: String, path: String) -> [String] { [] }

    func read(
        node: String, path: String, version: UInt64, offset: Int, into target: UnsafeMutableRawBufferPointer
    ) throws -> Int {
        guard let (job, _, digest) = Self.parts(path) else { return 0 }
        do {
            try PeerOutputs(peers: resources.peers).read(
                into: target, at: offset, of: digest, in: resources.outputs,
                replicas: (header(job)?.outputReplicas ?? []).filter { $0 != resources.localID })
            return target.count
        } catch {
            throw RuntimeError("cannot read a raster of job \(job): \(error); run arbutus verify \(job)")
        }
    }
}
