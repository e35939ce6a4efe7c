import HTTPTypes
import Hummingbird
import NodeRuntime

extension WebServer {
    /// The members, with addresses that the client can use.
    func members(for request: Request) -> MemberCache {
        Reader(request.head) == .here ? members : distantMembers
    }

    func addMemberRoutes(to router: Router<BasicRequestContext>) {
        router.get("members") { request, _ in try Self.json(await self.members(for: request).list()) }
        router.get("members/events") { request, _ in
            let text =
                request.headers[.lastEventID] ?? request.uri.queryParameters["after"].map(String.init)
            return ServerSentEvent.response(
                await self.members(for: request).join(after: text.flatMap { LiveEventID($0) }))
        }
    }
}

extension HTTPField.Name {
    /// Where a client of an event stream left off (HTML standard, section 9.2.4).
    static let lastEventID = HTTPField.Name("Last-Event-ID")!
}
