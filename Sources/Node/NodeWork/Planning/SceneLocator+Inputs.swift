import Basics
package import Cluster
import Engine
import NodeState
import Platform
package import Requests
import Scenes
import Threads
import Transfers

extension SceneLocator {
    /// Repeats a request's search, and returns a hash of all that its job would read (`NameVersion.inputs`). The hash
    /// is 0 if there are too many scenes to list on one node.
    ///
    /// - Parameter template: identifies the request apart from its dates and the jobs that it reads.
    /// - Throws: the errors of planning, and an error if a node that alone has some scenes is offline.
    package func hashOfInputs(of request: MosaicRequest, template: Digest) throws -> UInt64 {
        if let hung = HungReads.now.blocker(of: request.addresses) {
            throw RuntimeError(
                "\(hung.source) does not answer a read by node \(localID); check its disk or mount")
        }
        if request.search?.searchesNodes == true { _ = try checkLists(since: Instant(nanoseconds: .min)) }
        files.forgetStatuses()
        var lines = ["\(template)"] + request.resultInputs.map(\.text).sorted()
        // The first day of the period is also the first day of a season.
        if (request.expressions + (request.lets ?? [])).contains(where: { $0.formula.contains("season_day") })
        {
            lines.append(Timestamp.day((request.datetime ?? request.search?.datetime)?.start ?? 0))
        }
        do {
            let searched = try resolveSearch(request).request
            lines += try MemoryAccount.run(.preparation, isStopped: { false }) {
                try JobPlanner(searched, providers: fileProviders(of: searched), signer: services)
                    .inventory(work: PlanningWork(threads: MachineSize.cores))
            }
        } catch is TooManyScenes { return 0 }
        return Digest(of: Array(lines.joined(separator: "\n").utf8)).words.0
    }
}
