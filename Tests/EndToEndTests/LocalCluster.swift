import Foundation
import TestSupport
import Testing

/// A test cluster of node processes on this machine, with a synthetic scene and methods to submit and check
/// jobs.
final class LocalCluster: Sendable {
    let folder: String
    let nodes: [NodeProcess]
    private let keyFile: String
    private let scene: String

    /// Creates nodes on loopback without starting them.
    ///
    /// - Parameters:
    ///   - rows: the scene's height in pixels. Up to 512 rows give eight tasks.
    ///   - folders: overrides the data folders of individual nodes, by index.
    convenience init(_ count: Int, rows: Int = 3072, folders: [Int: String] = [:]) throws {
        try self.init(columns: 4096, rows: rows) { folder in
            try (0..<count).map { try NodeProcess("n\($0)", folder: folders[$0] ?? folder) }
        }
    }

    /// Creates one node in each namespace of `network` without starting them.
    ///
    /// - Parameters:
    ///   - provider: the only node that has the scene and serves it to the others. If nil, all have it.
    ///   - guests: the indices of the nodes that are guests.
    ///   - hasDefaultAddresses: whether the nodes are configured without addresses of their own.
    ///   - columns: the scene's width in pixels.
    ///   - rows: the scene's height in pixels.
    convenience init(
        on network: TestNetwork, provider: Int? = nil, guests: [Int] = [], hasDefaultAddresses: Bool = false,
        columns: Int = 4096, rows: Int = 3072
    ) throws {
        try self.init(columns: columns, rows: rows) { folder in
            let scenes = folder + "/scenes"
            // A mount under `ip netns exec` is private, so it hides the scenes from this node alone.
            let hiding = ["sh", "-c", #"mount -t tmpfs none "$0" && exec "$@""#, scenes]
            let showing = ["env", "ARBUTUS_WORK_SCENE_ROOTS=" + scenes]
            return try network.names.indices.map { index in
                let wrapper = provider.map { $0 == index ? showing : hiding } ?? []
                return try NodeProcess(
                    "n\(index)", folder: folder, host: network.host(index), ports: (7480, 8480),
                    prefix: network.prefix(index) + wrapper, isGuest: guests.contains(index),
                    hasDefaultAddress: hasDefaultAddresses)
            }
        }
    }

    private init(columns: Int, rows: Int, _ make: (_ folder: String) throws -> [NodeProcess]) throws {
        folder = NSTemporaryDirectory() + "arbutus-cluster-" + UUID().uuidString
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        keyFile = folder + "/cluster.key"
        try Data(String(repeating: "5a", count: 32).utf8).write(to: URL(filePath: keyFile))
        try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: keyFile)
        scene = try NoiseScene.write(folder + "/scenes/noise", columns: columns, rows: rows)
        nodes = try make(folder)
    }

    deinit {
        for node in nodes { node.kill() }
        do { try FileManager.default.removeItem(atPath: folder) } catch { print("left behind: \(folder)") }
    }

    func start(_ node: NodeProcess) throws {
        let seeds = nodes.filter { $0 !== node }.map(\.address)
        try node.start(keyFile: keyFile, seeds: seeds, hold: folder + "/hold")
    }

    /// Makes each node pause until `release` once it has rendered this many tasks.
    func hold(after tasks: Int) throws {
        try Data("\(tasks)".utf8).write(to: URL(filePath: folder + "/hold"), options: .atomic)
    }

    func release() throws { try FileManager.default.removeItem(atPath: folder + "/hold") }

    /// Starts all and waits until each sees all others alive.
    func startAll() async throws {
        for node in nodes { try start(node) }
        for node in nodes {
            try await eventually("\(node.name) sees the others", showing: logs) {
                await self.memberStates(at: node).values.filter { $0 == "alive" }.count == self.nodes.count
                    - 1
            }
        }
    }

    /// The ends of the nodes' logs, for failure messages.
    var logs: String { nodes.map { "--- \($0.name)\n\($0.log.suffix(3000))" }.joined(separator: "\n") }

    // MARK: API responses

    struct Members: Decodable {
        struct Member: Decodable {
            let node: String
            let state: String
            let address: String
        }
        let node: String
        let members: [Member]
    }

    /// A job as the HTTP API reports it.
    struct Job: Decodable {
        struct Cause: Decodable {
            let code: String
            let count: Int?
            let total: Int?
        }
        let status: String
        let state: String
        let phase: String
        let message: String?
        let cause: Cause?
        let coordinator: String
        let keepers: [String]
        let holders: [String]
    }

    /// Returns the other members' states by id as this node sees them, or nothing if it does not answer.
    func memberStates(at node: NodeProcess) async -> [String: String] {
        guard let members = await members(at: node) else { return [:] }
        let others = members.members.filter { $0.node != members.node }
        return Dictionary(others.map { ($0.node, $0.state) }) { first, _ in first }
    }

    func members(at node: NodeProcess) async -> Members? {
        guard let answer = await node.ask("/members", within: 5), answer.status == 200 else { return nil }
        return decode(Members.self, answer.body)
    }

    func job(_ id: String, at node: NodeProcess) async -> Job? {
        guard let answer = await node.ask("/jobs/\(id)", within: 5), answer.status == 200 else { return nil }
        return decode(Job.self, answer.body)
    }

    private func decode<T: Decodable>(_ type: T.Type, _ body: Data) -> T? {
        do {
            return try JSONDecoder().decode(type, from: body)
        } catch {
            Issue.record("a node's answer is no \(type): \(error)")
            return nil
        }
    }

    /// The process of a node id, among those that answer.
    func process(of id: String) async -> NodeProcess? {
        for node in nodes where await members(at: node)?.node == id { return node }
        return nil
    }

    // MARK: Jobs

    /// Returns the arguments of a request that is unique to `number`, so that no job reuses another's cached
    /// results.
    private func request(_ number: Int) -> [String] {
        [scene, "--expression", "x=(nir-red)/(nir+red+\(number))", "--range", "-1,1"]
    }

    /// Submits a job to `node`, which must accept it.
    ///
    /// - Parameter sheets: splits the mosaic into sheets of this side length.
    func submit(_ number: Int, to node: NodeProcess, sheets: Int? = nil) async throws -> String {
        try #require(await offer(number, to: node, sheets: sheets), "\(node.name) did not answer")
    }

    /// Submits a job to `node`, and returns nil if it is not acknowledged, as when the node is killed.
    func offer(_ number: Int, to node: NodeProcess, sheets: Int? = nil) async throws -> String? {
        let cut = sheets.map { ["--sheets", "\($0)"] } ?? []
        let text = try Program.run(["submit"] + request(number) + cut + ["--print-request"])
        struct Accepted: Decodable { let jobID: String }
        let body = Data(#"{"inputs": \#(text)}"#.utf8)
        guard
            let answer = await node.ask("/processes/mosaic/execution", method: "POST", body: body, within: 60)
        else { return nil }
        guard answer.status == 201 else {
            let problem = String(decoding: answer.body, as: UTF8.self)
            expectEqual(answer.status, 503, "the job was not accepted: \(problem)")
            return nil
        }
        return try JSONDecoder().decode(Accepted.self, from: answer.body).jobID
    }

    /// The ids of the jobs that a node lists.
    func jobs(at node: NodeProcess) async -> [String]? {
        struct List: Decodable {
            struct Job: Decodable { let jobID: String }
            let jobs: [Job]
        }
        return await node.ask("/jobs").flatMap { decode(List.self, $0.body)?.jobs.map(\.jobID) }
    }

    /// Fetches a mosaic in sheets and compares its pixels with those that `arbutus run` makes.
    func expectNoSeam(_ number: Int, _ job: String, from node: NodeProcess) throws {
        let (out, whole) = (folder + "/fetched-\(number)", folder + "/whole-\(number)")
        try Program.run(["fetch", job, "--out", out, "--node", node.web])
        try Program.run(["run"] + request(number) + ["--out", whole, "--store", folder + "/reference-store"])
        let pixels = try ["\(out)/x.vrt", "\(whole)/x.tif"].map { raster in
            try Program.run(
                ["-q", "-of", "ENVI", raster, raster + ".raw"], executable: "/usr/bin/gdal_translate")
            return try Data(contentsOf: URL(filePath: raster + ".raw"))
        }
        expectTrue(pixels[0].count == 4096 * 3072 * 4 && pixels[0] == pixels[1])
    }

    /// Waits until a node reports the job as successful, and compares its outputs with those of `arbutus
    /// run`.
    ///
    /// - Parameter only: the node that is asked; nil: any.
    func expectSuccess(
        _ number: Int, _ job: String, from only: NodeProcess? = nil
    ) async throws {
        let asked = only.map { [$0] } ?? nodes
        try await eventually("job \(job) is successful", showing: logs) {
            for node in asked where node.isRunning {
                if await self.job(job, at: node)?.status == "successful" { return true }
            }
            return false
        }
        let out = folder + "/reference-\(number)"
        try Program.run(
            ["run"] + request(number) + [
                "--out", out, "--store", folder + "/reference-store", "--threads", "1",
            ])
        for name in ["x.tif", "x.png"] {
            let expected = try Data(contentsOf: URL(filePath: out + "/" + name))
            try await eventually("\(name) of job \(job) can be had", showing: logs) {
                guard let node = asked.last(where: \.isRunning),
                    let answer = await node.ask("/artifacts/\(job)/\(name)", within: 30),
                    answer.status == 200
                else { return false }
                expectEqual(answer.body, expected, "\(name) of job \(job) from \(node.name)")
                return true
            }
        }
        try FileManager.default.removeItem(atPath: out)
    }
}
