import API
import Foundation
package import HTTPTypes
import Hummingbird
import NodeRuntime
import NodeState
import Threads

/// An error that a route throws to send an HTTP status and a message as problem details (RFC 9457).
package struct Problem: Error {
    let title: String
    let status: Int
    let detail: String

    package init(_ status: HTTPResponse.Status, _ detail: String) {
        self.status = status.code
        self.detail = detail
        title = status.reasonPhrase
    }

    /// Describes the error of a request that reads inputs. It has `status` unless the node is at fault.
    init(_ error: any Error, otherwise status: HTTPResponse.Status) {
        switch error {
        case InquiryFailure.busy: self.init(.serviceUnavailable, "\(error)")
        case InquiryFailure.cancelled: self.init(.conflict, "\(error)")
        // Clients do not repeat a request with this status at another node.
        case is InputCrash: self.init(.unprocessableContent, "\(error)")
        default: self.init(status, "\(error)")
        }
    }

    init(_ shortage: MemoryShortage) {
        self.init(shortage.kind == .tooLarge ? .contentTooLarge : .serviceUnavailable, "\(shortage)")
    }

    func response() throws -> Response {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        let body = try encoder.encode(ProblemReport(title: title, status: status, detail: detail))
        var headers: HTTPFields = [.contentType: "application/problem+json"]
        // A 401 response must name the authentication scheme (RFC 9110, section 15.5.2; RFC 6750, section 3).
        if status == 401 { headers[.wwwAuthenticate] = "Bearer realm=\"arbutus\"" }
        // The client may not send the rest of its body.
        if status == 413 { headers[.connection] = "close" }
        return Response(
            status: HTTPResponse.Status(code: status, reasonPhrase: title), headers: headers,
            body: ResponseBody(byteBuffer: ByteBuffer(bytes: body)))
    }
}

/// Converts any error that a route throws into problem details, so that clients always get a message.
struct ProblemMiddleware<Context: RequestContext>: RouterMiddleware {
    func handle(
        _ request: Request, context: Context, next: (Request, Context) async throws -> Response
    ) async throws -> Response {
        do {
            return try await next(request, context)
        } catch let problem as Problem {
            return try problem.response()
        } catch let error as ChangeNotStored {
            return try Problem(.init(code: 507, reasonPhrase: "Insufficient Storage"), "\(error)").response()
        } catch let error as HTTPError {
            let detail = error.body ?? "there is nothing at \(request.uri.path) for \(request.method)"
            return try Problem(error.status, detail).response()
        } catch {
            return try Problem(error, otherwise: .internalServerError).response()
        }
    }
}
