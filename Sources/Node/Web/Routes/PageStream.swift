import Cluster
import HTTPTypes
import Hummingbird
import NIOCore
import NodeRuntime

extension WebServer {
    /// What a browser's tabs ask for together. Browsers open six connections to a host, whatever their tabs
    /// show.
    func addPageRoutes(to router: Router<BasicRequestContext>) {
        router.get("events") { request, _ in
            let wishes = try request.uri.queryParameters[values: "job"].map { text in
                guard let wish = JobWish(text) else {
                    throw Problem(
                        .badRequest,
                        "job=\(text.prefix(60)) is not a job; send job=ID, or job=ID:TERM.NUMBER to "
                            + "get the events after that one")
                }
                return wish
            }
            return ServerSentEvent.response(self.pageStream(of: wishes, self.members(for: request)))
        }
    }

    /// One stream of the members and of what happens to some jobs. A sign of life each second tells a page
    /// that its node is well.
    func pageStream(of wishes: [JobWish], _ members: MemberCache) -> EventClient {
        let client = EventClient()
        client.tell(ServerSentEvent.alive)
        let tasks = [
            Task {
                while !Task.isCancelled {
                    do { try await Task.sleep(for: .seconds(1)) } catch { return }
                    client.tell(ServerSentEvent.alive)
                }
            },
            Task { _ = await members.join(after: nil, as: client) },
        ]
        // A coordinator that is slow to answer keeps only its own job waiting.
        let joining = wishes.map { wish in
            Task { [node, streams] in
                // Who knows a job's events may have yet to hear of its end. For others, a job that has ended
                // has no news until somebody resumes it.
                var job = wish.last == nil ? nil : await node.job(wish.job)
                if job == nil {
                    do { job = try await node.start(of: wish.job) } catch { return }
                }
                if let job { _ = await streams.join(job, after: wish.last, as: client) }
            }
        }
        client.onEnd { for task in tasks + joining { task.cancel() } }
        return client
    }
}

/// A job whose events a page wants.
struct JobWish: Equatable {
    let job: JobID
    /// The last event that it has; nil: it begins with the job as it stands.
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
    /// The node is well. Pages cannot see comments, such as `heartbeat`.
    static let alive = ByteBuffer(string: "event: alive\ndata: {}\n\n")
}
