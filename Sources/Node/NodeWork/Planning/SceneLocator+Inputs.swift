import Basics
package import Cluster
import Engine
import NodeScenes
import NodeState
import Plans
import Platform
package import Requests
import Scenes
import Threads
import Transfers

extension SceneLocator {
    /// Repeats a request's search, and returns a hash of all that its job would read (`NameVersion.inputs`).
    ///
    /// - Parameter template: identifies the request apart from its dates and the jobs that it reads.
    /// - Throws: the errors of planning, and an error if a node that alone has some scenes is offline.
    package func hashOfInputs(of request: MosaicRequest, template: Digest) throws -> UInt64 {
        if let hung = HungReads.now.blocker(of: request.addresses) {
            throw RuntimeError(
                "\(hung.source) does not answer a read by node \(localID); check its disk or mount")
        }
        do {
            if request.search?.searchesNodes == true { _ = try checkLists(since: Instant(nanoseconds: .min)) }
        } catch {
            throw RuntimeError("\(error). If a node is gone for good, remove it with arbutus drain")
        }
        files.forgetStatuses()
        var lines = ["\(template)"] + request.resultInputs.map(\.text).sorted()
        // The first day of the period is also the first day of a season.
        if (request.expressions + (request.lets ?? [])).contains(where: { $0.formula.contains("season_day") })
        {
            lines.append(Timestamp.day((request.datetime ?? request.search?.datetime)?.start ?? 0))
        }
        let (searched, survey) = try resolveOrSurvey(request)
        lines += try withPlanner(of: searched, Self.inventory)
        if let survey { lines.append("\(try survey.hashOfScenes(find: services.find))") }
        return Digest(of: Array(lines.joined(separator: "\n").utf8)).words.0
    }

    /// Opens the scenes of a request, and returns how many a job could use.
    package func usableSceneCount(of request: MosaicRequest) throws -> Int {
        try withPlanner(of: resolveSearch(request).request) {
            try $0.draft(work: $1, checkRadiometry: false).plan.scenes.count
        }
    }

    /// Zarr stores and VRTs keep their pixels in other files, whose versions only planning finds.
    private static func inventory(of planner: JobPlanner, work: PlanningWork) throws -> [String] {
        let lines = try planner.inventory(work: work)
        guard
            lines.lazy.map({ $0.lowercased() }).contains(where: { $0.contains("zarr") || $0.contains(".vrt") }
            )
        else { return lines }
        let plan = try planner.draft(work: work, checkRadiometry: false).plan
        let files = (plan.scenes.flatMap(\.allBands) + plan.auxiliaryBands).flatMap(\.files)
        return lines + Set(files.map { "\($0.address) \($0.version ?? "")" }).sorted()
    }

    private func withPlanner<Value>(
        of searched: MosaicRequest, _ body: (JobPlanner, PlanningWork) throws -> Value
    ) throws -> Value {
        let planner = try JobPlanner(searched, providers: fileProviders(of: searched), signer: services)
        let never = { @Sendable in false }
        return try MemoryAccount.run(.preparation, isStopped: never) {
            try body(planner, PlanningWork(threads: MachineSize.cores))
        }
    }
}
