import Cluster
import HTTPTypes
import Hummingbird
import NIOCore
import NodeRuntime
import NodeState
import Threads

/// The route `/events`, which combines member and job events into one stream for the web UI.
extension WebServer {
    /// All tabs share one stream, because browsers open at most six connections to a host.
    func addPageStreamRoute(to router: Router<BasicRequestContext>) {
        router.get("events") { request, _ in
            let subscriptions = try request.uri.queryParameters[values: "job"].map { text in
                guard let subscription = JobSubscription(text) else {
                    throw Problem(
                        .badRequest,
                        "job=\(text.prefix(60)) is not a job id; send job=ID, or job=ID:TERM.NUMBER to "
                            + "resume after that event")
                }
                return subscription
            }
            return ServerSentEvent.response(self.pageStream(of: subscriptions, self.members(for: request)))
        }
    }

    /// Streams the members and the events of some jobs. A heartbeat each second shows that the node is alive.
    func pageStream(of subscriptions: [JobSubscription], _ members: MemberCache) -> EventClient {
        let client = EventClient()
        client.publish(ServerSentEvent.alive)
        let tasks = [
            Task {
                while !Task.isCancelled {
                    do { try await node.clock.sleep(for: .seconds(1)) } catch { return }
                    client.publish(ServerSentEvent.alive)
                }
            },
            Task { _ = await members.join(after: nil, as: client) },
        ]
        // A coordinator that is slow to answer keeps only its own job waiting.
        let joining = subscriptions.map { subscription in
            Task { [node, streams] in
                // A client with earlier events may have missed the job's end. For other clients, an ended job
                // has no new events until it is resumed.
                var job = subscription.last == nil ? nil : await node.job(subscription.job)
                if job == nil {
                    do { job = try await node.start(of: subscription.job) } catch { return }
                }
                if let job { _ = await streams.join(job, after: subscription.last, as: client) }
            }
        }
        client.onEnd { for task in tasks + joining { task.cancel() } }
        return client
    }
}

/// A job whose events a page wants.
struct JobSubscription: Equatable {
    let job: JobID
    /// The page's last event; nil to start with the job's current state.
    let last: LiveEventID?

    /// Reads `ID` or `ID:TERM.NUMBER`; nil for anything else.
    init?(_ text: some StringProtocol) {
        let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        guard let job = JobID(String(parts[0])) else { return nil }
        self.job = job
        last = parts.count == 2 ? LiveEventID(parts[1]) : nil
        guard parts.count == 1 || last != nil else { return nil }
    }
}

extension ServerSentEvent {
    /// A heartbeat as a real event, because scripts cannot see comment lines such as `heartbeat`.
    static let alive = ByteBuffer(string: "event: alive\ndata: {}\n\n")
}
