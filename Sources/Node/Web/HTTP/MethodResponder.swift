import HTTPTypes
import Hummingbird
import NIOCore

/// Answers 405 with `Allow` where the path exists, but not for the request's method.
///
/// The router only says that it found nothing. So it is asked again with each other method, and `MethodProbe`
/// answers before any route does.
struct MethodResponder: HTTPResponder {
    private let routes: RouterResponder<BasicRequestContext>

    private static let methods: [HTTPRequest.Method] = [.get, .head, .post, .put, .patch, .delete]

    init(_ router: Router<BasicRequestContext>) { routes = router.buildResponder() }

    func respond(to request: Request, context: BasicRequestContext) async throws -> Response {
        let answer = try await answer(to: request, context: context)
        // The router removes the body only from the answers of its routes.
        return request.method == .head ? answer.createHeadResponse() : answer
    }

    private func answer(to request: Request, context: BasicRequestContext) async throws -> Response {
        let answer = try await routes.respond(to: request, context: context)
        guard answer.status == .notFound, context.endpointPath == "NotFound" else { return answer }
        var allowed: [String] = []
        for method in Self.methods where try await hasRoute(method, request, context) {
            allowed.append(method.rawValue)
        }
        guard !allowed.isEmpty else { return answer }
        let list = allowed.joined(separator: ", ")
        let problem = Problem(
            .methodNotAllowed, "\(request.uri.path) does not support \(request.method); use \(list)")
        var refusal = try problem.response()
        for field in answer.headers where refusal.headers[field.name] == nil { refusal.headers.append(field) }
        refusal.headers[.allow] = list
        return refusal
    }

    /// Whether there is a route for the request's path with another method.
    private func hasRoute(
        _ method: HTTPRequest.Method, _ request: Request, _ context: BasicRequestContext
    ) async throws -> Bool {
        var head = request.head
        head.method = method
        let probe = Request(head: head, body: RequestBody(buffer: ByteBuffer()))
        context.coreContext.endpointPath.value = nil
        return try await RouteProbe.$isActive.withValue(true) {
            try await routes.respond(to: probe, context: context).status == .ok
        }
    }
}

/// The first middleware. It tells `MethodResponder` whether a route or file exists, and runs no route.
struct MethodProbe<Context: RequestContext>: RouterMiddleware {
    let files: WebFiles

    func handle(
        _ request: Request, context: Context, next: (Request, Context) async throws -> Response
    ) async throws -> Response {
        guard RouteProbe.isActive else { return try await next(request, context) }
        let exists = context.endpointPath != nil || files.name(for: request) != nil
        return Response(status: exists ? .ok : .notFound)
    }
}

/// Marks requests that only test whether a route exists.
enum RouteProbe {
    @TaskLocal static var isActive = false
}
