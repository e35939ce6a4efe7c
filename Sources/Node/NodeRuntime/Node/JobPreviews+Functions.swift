public import API
import Basics
import Cluster
import Engine
import Foundation
import Functions
public import NodeState
import NodeWork
import Plans
import Platform
public import Requests
import Scenes
import Threads

/// Serves the clients of jobs with a user's function.
extension JobPreviews {
    /// Returns a small window of a request's outputs as a chunk, on which a client tries its function.
    ///
    /// - Throws: `RequestError`, or an error about a scene.
    public func sample(of request: MosaicRequest) async throws -> [UInt8] {
        try request.validate()
        return try await inquire(about: request) { stop in
            guard node.loop.readStateBlocking({ $0.pythonGroups.isEmpty }) != true else {
                throw RequestError(NodeFunctions.noPython)
            }
            let (resolved, plan, sources, _) = try planned(request.asFunctionInput, for: .sample, stop)
            return try MemoryAccount.holding(
                MemoryNeed(plan, png: false).worker, for: "a sample for the function"
            ) {
                try FunctionChunks(plan, of: resolved, from: sources).sample().bytes
            }
        }
    }

    /// Tries a request's function in this node's sandbox, and returns its `function_probe`.
    ///
    /// - Throws: `FunctionFailure`, and the errors of `sample`.
    public func probe(_ request: MosaicRequest) async throws -> FunctionProbe {
        guard let pool = node.resources.functions?.pool else {
            throw RequestError("this node runs no functions; use a node with the setting work.python")
        }
        try request.validate()
        let program = try FunctionFiles.program(of: request, readsPaths: false)
        let sample = try await sample(of: request.withoutFunction)
        return try await node.resources.inquiries.run(for: CurrentClient.owner()) { inquiry in
            try inquiry.awaitFunctionTurn()
            return try FunctionSession(program, in: pool) { _ in }.probeOnNode(sample, for: request) {
                inquiry.stop.isSet
            }
        }
    }

    /// Collects what a job's function has printed on the live nodes.
    public func log(of job: JobView) async throws -> FunctionLog {
        let (locator, functions) = (node.resources.scenes, node.resources.functions)
        return try await node.peerQueries.blocking {
            let names = locator.cluster()?.names ?? [:]
            var (parts, unanswered): ([FunctionLog.Part], [String]) = ([], [])
            for member in Set([locator.localID] + locator.members()).sorted() {
                let name = names[member] ?? "\(member)"
                guard let answer = functions?.ask(.log(job: "\(job.id)"), of: member) else {
                    if functions != nil { unanswered.append(name) }
                    continue
                }
                if let text = answer.log { parts.append(FunctionLog.Part(name: name, text: text)) }
            }
            return FunctionLog(nodes: parts, unanswered: unanswered.isEmpty ? nil : unanswered)
        }
    }
}
