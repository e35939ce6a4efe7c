import Engine
public import Mosaic
import Scenes
import Threads

extension JobPreviews {
    /// A PNG of a request's scenes in its area (`Backdrop`).
    ///
    /// - Throws: `RequestError`, or a sentence about a scene.
    public func picture(of inputs: MosaicRequest) async throws -> [UInt8] {
        try await render(Backdrop.request(like: inputs))
    }

    /// The same of the land below a job's result; nil while the job has no plan.
    public func land(of job: JobView, in area: Area) async throws -> [UInt8]? {
        guard let content = try await node.plans.content(of: job) else { return nil }
        return try await render(Backdrop.request(below: content, in: area))
    }

    private func render(_ wanted: MosaicRequest) async throws -> [UInt8] {
        let finder = node.shell.parts.scenes
        return try await withCheckedThrowingContinuation { continuation in
            node.looking.add {
                continuation.resume(
                    with: Result {
                        let request = try finder.settled(wanted).request
                        let owners = try finder.owners(of: request)
                        let made = try JobPlanner(request, owners: owners, signer: finder.services).planned()
                        return try MemoryAccount.holding(
                            MemoryNeed(made.plan, png: true).worker, for: "drawing the preview"
                        ) { try Backdrop.png(made.plan, of: request, from: made.sources) }
                    })
            }
        }
    }
}
