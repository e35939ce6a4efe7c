import Threads

/// Gives out the permits of a process that belongs to no cluster, in the order of the requests.
final class LocalPermits: PermitSource {
    private struct State {
        var lastTicket: UInt64 = 0
        /// The running and waiting requests, the oldest first.
        var requests: [(ticket: UInt64, archive: String)] = []
    }

    private let limits: [String: Int]
    private let state = Monitor(State())

    init(_ limits: [String: Int]) { self.limits = limits }

    func isLimited(_ archive: String) -> Bool { limits[archive] != nil }

    func acquire(for archive: String) -> UInt64? {
        let ticket = state.withLock { state in
            state.lastTicket += 1
            state.requests.append((state.lastTicket, archive))
            return state.lastTicket
        }
        return state.wait { state -> UInt64? in
            let earlier = state.requests.count { $0.archive == archive && $0.ticket < ticket }
            return earlier < limits[archive, default: .max] ? ticket : nil
        }
    }

    func release(_ ticket: UInt64) { state.change { $0.requests.removeAll { $0.ticket == ticket } } }
}
