import API
import Foundation
import HTTPTypes
import Hummingbird
import NodeRuntime
import NodeState
import Threads

/// The routes that list the cluster's members and stream changes to them.
extension WebServer {
    /// The members, with addresses that the client can use.
    func members(for request: Request) -> MemberCache {
        ClientLocation(request.head) == .here ? members : remoteMembers
    }

    func addMemberRoutes(to router: Router<BasicRequestContext>) {
        router.get("members") { request, _ in try Self.json(await self.members(for: request).list()) }
        router.get("members/history") { _, _ in
            try Self.json(
                ClusterHistory(now: self.node.clock.unixTime, events: self.node.cluster.timeline.events))
        }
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
