package import Basics
package import Cluster
import Engine
import Foundation
package import Functions
import NodeState
import Plans
import Requests
import Synchronization
import Threads
package import Transfers

/// A node's part in the jobs with a user's function: it chooses their Python environment, provides what their
/// tasks need, and keeps what they print (Functions.md).
package final class NodeFunctions: Sendable {
    package typealias Pixels =
        @Sendable (JobID, _ output: String, PixelWindow, _ level: Int) throws -> [Float]?

    /// What the functions need from the protocol's state. Each call may block.
    package struct ClusterAccess: Sendable {
        /// Returns the live nodes grouped by their Python environments, or nil on a timeout.
        let pythonGroups: @Sendable () -> [[NodeID]]?
        /// Returns the job of which a job is a sheet, if there is one.
        let parent: @Sendable (JobID) -> JobID?

        package init(
            pythonGroups: @escaping @Sendable () -> [[NodeID]]?,
            parent: @escaping @Sendable (JobID) -> JobID?
        ) {
            self.pythonGroups = pythonGroups
            self.parent = parent
        }
    }

    package static let noPython =
        "no node runs functions; an administrator can allow them with the setting work.python"
    /// The logs are kept in memory, for this many jobs and up to this size for each.
    private static let maxLogs = 64
    private static let maxLogBytes = 96 << 10

    /// Is nil if this node runs no functions.
    package let pool: PythonPool?
    /// Reads this node's finished rasters.
    private let pixels: Pixels
    private let localID: NodeID
    private let peers: any PeerFiles
    private let cluster: ClusterAccess
    private let echo: (@Sendable (String) -> Void)?
    private let logs = SharedCache<JobID, String>(limit: NodeFunctions.maxLogs)

    /// - Parameter echo: also receives what functions print.
    package init(
        _ pool: PythonPool?, localID: NodeID, peers: any PeerFiles, cluster: ClusterAccess,
        echo: (@Sendable (String) -> Void)?, pixels: @escaping Pixels
    ) {
        self.pixels = pixels
        self.pool = pool
        self.localID = localID
        self.peers = peers
        self.cluster = cluster
        self.echo = echo
    }

    package func answer(_ question: FunctionQuestion) throws -> FunctionAnswer {
        switch question {
        case .environment: return FunctionAnswer(environment: pool?.setup.environment)
        case .log(let job):
            return FunctionAnswer(log: JobID(job).flatMap { logs[$0] })
        case .pixels(let sheet, let output, let window, let level, _):
            let sides = 1...Grid.blockEdge
            guard let job = JobID(sheet), sides.contains(window.width), sides.contains(window.height),
                (0...16).contains(level), [window.x, window.y].allSatisfy((0...1 << 16).contains)
            else { return FunctionAnswer() }
            let values = try pixels(job, output, window, level)
            return FunctionAnswer(pixels: values?.withUnsafeBytes { Data($0) })
        }
    }

    /// Returns a node's answer, or nil if it cannot be reached.
    package func ask(_ question: FunctionQuestion, of node: NodeID) -> FunctionAnswer? {
        try? node == localID ? answer(question) : peers.call(.function(question), on: node)
    }

    // MARK: Planning

    /// Chooses the environment with the most slots that can load a function, and names the nodes that differ.
    ///
    /// - Throws: `RequestError` if no live node can run the function.
    func environment(for request: MosaicRequest, names: [NodeID: String]) throws -> (UInt64, [JobWarning]) {
        guard let groups = cluster.pythonGroups() else {
            throw ContentAbsent(description: "node \(localID) is busy")
        }
        func name(_ nodes: [NodeID]) -> String {
            (nodes.count == 1 ? "node " : "the nodes ")
                + nodes.prefix(3).map { names[$0] ?? "\($0)" }.joined(separator: ", ")
                + (nodes.count > 3 ? " and \(nodes.count - 3) more" : "")
        }
        let known = try groups.map { nodes in
            guard let found = nodes.lazy.compactMap({ self.ask(.environment, of: $0)?.environment }).first
            else {
                throw ContentAbsent(description: "waiting for the list of Python packages of \(name(nodes))")
            }
            return (nodes: nodes, environment: found, obstacle: found.obstacle(to: request))
        }
        guard let chosen = known.first(where: { $0.obstacle == nil }) else {
            guard let first = known.first else { throw RequestError(Self.noPython) }
            throw RequestError("the function cannot run on \(name(first.nodes)): \(first.obstacle ?? "")")
        }
        let warnings = known.filter { $0.nodes != chosen.nodes }.map {
            JobWarning(
                .function,
                "the job does not use \(name($0.nodes)), whose Python differs from that of "
                    + "\(name(chosen.nodes)): "
                    + $0.environment.differences(from: chosen.environment))
        }
        return (chosen.environment.fingerprint, warnings)
    }

    // MARK: Tasks

    /// Returns the processes for a plan's function, or nil if its tasks call none or there is no interpreter.
    func session(for plan: MosaicPlan, job: JobID?) -> FunctionSession? {
        guard let program = plan.functionProgram, !plan.readsSheets else { return nil }
        return pool.map { FunctionSession(program, in: $0) { [self] in log($0, of: job) } }
    }

    /// Adds text to a job's log. The text of a sheet's job belongs to the whole mosaic.
    func log(_ text: String, of job: JobID?) {
        echo?(text)
        guard let job else { return }
        let parent = cluster.parent(job) ?? job
        logs.withLock { logs in
            logs[parent] = String(
                decoding: ((logs[parent] ?? "") + text).utf8.suffix(Self.maxLogBytes), as: UTF8.self)
        }
    }

}
