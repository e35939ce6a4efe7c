public import API
import Basics
import Cluster
import Engine
import Foundation
public import NodeState
import NodeWork
import Plans
import Platform
public import Requests
import Scenes
import Threads

/// Serves the clients of jobs with a user's function. Nothing here runs the function.
extension JobPreviews {
    /// Returns a small window of a request's outputs as a chunk, on which a client tries its function.
    ///
    /// - Throws: `RequestError`, or an error about a scene.
    public func sample(of request: MosaicRequest) async throws -> [UInt8] {
        try request.validate()
        let locator = node.resources.scenes
        let cache = node.shell.planner.service.cache
        return try await node.peerQueries.blocking {
            guard node.loop.readStateBlocking({ $0.pythonGroups.isEmpty }) != true else {
                throw RequestError(NodeFunctions.noPython)
            }
            var work = PlanningWork(threads: MachineSize.cores)
            work.helpers = PeerPlanning(locator)
            work.cache = cache
            let (resolved, survey) = try locator.resolveOrSurvey(request)
            let (plan, sources) = try JobPlanner(
                resolved, providers: locator.fileProviders(of: resolved), signer: locator.services,
                scope: survey?.scope ?? .job
            ).planned(work: work)
            return try MemoryAccount.holding(
                MemoryNeed(plan, png: false).worker, for: "a sample for the function"
            ) {
                try FunctionChunks(plan, of: resolved, from: sources).sample().bytes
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
