import Basics
import Engine
import HTTPTypes
import Hummingbird
import NodeRuntime
import Previews
import Requests
import Threads

/// Serves previews, which compute a request for one view without a job, and says what requests wait for.
extension WebServer {
    private struct PreviewBody: Decodable {
        let inputs: MosaicRequest
        let view: PreviewView?
    }

    func addPreviewRoute(to router: Router<BasicRequestContext>) {
        router.post("processes/mosaic/preview") { request, _ in
            let body = try await self.jobBody(PreviewBody.self, of: request)
            if body.inputs.function != nil { try self.checkFunctionPermission() }
            let view = body.view ?? PreviewView()
            // Whole minutes let the next edit reuse the search.
            let now = (self.node.clock.unixTime / 60).rounded(.up) * 60
            do {
                return try await self.node.previews.preview(of: body.inputs.resolvingDates(at: now), in: view)
                {
                    try Self.json(PreviewAnswer($0, $1, withValues: view.wantsValues))
                }
            } catch {
                throw Problem(error, otherwise: Self.status(ofPreviewError: error))
            }
        }
        router.get("waits/:id") { _, context in
            try Self.json(["wait": self.node.previews.wait(ofRequest: context.parameters.require("id"))])
        }
    }

    private static func status(ofPreviewError error: any Error) -> HTTPResponse.Status {
        if let refusal = error as? PreviewRefusal {
            switch refusal {
            case .nothingInView: return .notFound
            case .tooCostly: return .contentTooLarge
            case .unreadable: return .badGateway
            }
        }
        if let shortage = error as? MemoryShortage {
            return shortage.kind == .tooLarge ? .contentTooLarge : .serviceUnavailable
        }
        return error is InquiryFailure || error is TransientSearchError
            || (error as? RasterError)?.failure != nil
            ? .badGateway : .badRequest
    }
}
