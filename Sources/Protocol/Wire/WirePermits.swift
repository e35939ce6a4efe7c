import Cluster
import SwiftProtobuf

// Encodes and decodes the messages between the arbiter of permits and the nodes that send requests.

extension ProtoPermitMessage {
    init(_ message: PermitMessage) {
        switch message {
        case .report(let stamp, let requests):
            self.init(stamp, .report(.with { $0.requests = requests.map(ProtoPermitRequest.init) }))
        case .grant(let stamp, let tickets): self.init(stamp, .grant(.with { $0.tickets = tickets }))
        }
    }

    private init(_ stamp: ReportStamp, _ content: OneOf_Says) {
        self.init()
        start = stamp.start.bits
        sent = stamp.sent.nanoseconds
        says = content
    }
}

extension ProtoPermitRequest {
    init(_ request: PermitRequest) {
        self.init()
        ticket = request.ticket
        host = request.host.bits
        running = request.isRunning
    }
}

extension PermitMessage {
    init(_ proto: ProtoPermitMessage) throws(WireError) {
        let stamp = ReportStamp(
            start: StartID(bits: try Field.required(proto.hasStart, proto.start, "permits.start")),
            sent: Instant(nanoseconds: try Field.required(proto.hasSent, proto.sent, "permits.sent")))
        switch try Field.requiredCase(proto.says, "permits") {
        case .report(let report):
            try Field.checkCount(report.requests.count, most: Self.maxRequests, "permits.requests")
            let requests = report.requests.map {
                PermitRequest(ticket: $0.ticket, host: HostID(bits: $0.host), isRunning: $0.running)
            }
            self = .report(stamp, requests)
        case .grant(let grant):
            try Field.checkCount(grant.tickets.count, most: Self.maxRequests, "permits.tickets")
            self = .grant(stamp, tickets: grant.tickets)
        }
    }
}
