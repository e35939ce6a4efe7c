import Engine
public import Mosaic
import Scenes
import Threads

extension JobPreviews {
    /// A PNG of a request's scenes in its area (`Backdrop`).
    ///
    /// - Throws: `RequestError`, or a sentence about a scene.
    public func picture(of inputs: MosaicRequest) async throws -> [UInt8] {
        let (request, finder) = (try Backdrop.request(like: inputs), node.shell.parts.scenes)
        return try await withCheckedThrowingContinuation { continuation in
            node.looking.add {
                continuation.resume(
                    with: Result {
                        let owners = try finder.owners(of: request)
                        let made = try JobPlanner(request, owners: owners, signer: finder.services).planned()
                        return try Backdrop.png(made.plan, of: request, from: made.sources)
                    })
            }
        }
    }
}
