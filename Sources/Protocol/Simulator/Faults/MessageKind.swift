import Cluster

// Names every kind of message, so that the simulator can drop or duplicate each in turn
// (`ScheduleKind.messages`). The switches are exhaustive, so a new message without a kind does not compile.

/// The fault that is applied to all messages of one kind.
public enum MessageFault: String, CaseIterable, Sendable { case dropped, doubled }

/// A kind of message between nodes.
public enum MessageKind: String, CaseIterable, Sendable {
    // Datagrams.
    case ping, ack, pingRequest, nack, gossip, digest, notMe, echo, echoReply, dialRequest, dialReport
    case jobRumour, aliveRumour, suspectRumour, deadRumour, leftRumour
    // Frames.
    case hello, packet, buckets, entries, keys
    // Frames that synchronise job tables. The wire format calls a job table a book.
    case bookRoot, bookBuckets, bookHeaders, bookWant
    // Messages about one job.
    case keep, kept, notKept, beat, header, handOver, probe, coordinating, results, knows, wantResults
    case heartbeat, reply, ask, victim, grant, nothing, finished, failed, holdings, holdingsSeen, assemble
    case damaged, keepOutputs, outputsKept, request, answer, takeSheet, leaving, staying, partition
    case outputsNotKept, confirmReplica, replicaConfirmed
    // Frames about the permits for limited hosts.
    case permits
    // Frames about the names of results.
    case names
    // The order to fetch a result before the assembly.
    case fetch

    init(_ message: Datagram.Message) {
        self =
            switch message {
            case .ping: .ping
            case .ack: .ack
            case .pingRequest: .pingRequest
            case .nack: .nack
            case .gossip: .gossip
            case .digest: .digest
            case .notMe: .notMe
            case .echo: .echo
            case .echoReply: .echoReply
            case .dialRequest: .dialRequest
            case .dialReport: .dialReport
            case .job: .jobRumour
            }
    }

    init(_ rumour: Rumour) {
        self =
            switch rumour {
            case .alive: .aliveRumour
            case .suspect: .suspectRumour
            case .dead: .deadRumour
            case .left: .leftRumour
            }
    }

    init(_ frame: Frame) {
        self =
            switch frame {
            case .hello, .dialling: .hello
            case .packet: .packet
            case .buckets: .buckets
            case .entries: .entries
            case .keys: .keys
            case .permits: .permits
            case .names: .names
            case .jobTable(.root): .bookRoot
            case .jobTable(.buckets), .jobTable(.slices): .bookBuckets
            case .jobTable(.headers): .bookHeaders
            case .jobTable(.want): .bookWant
            case .job(let message): MessageKind(message.body)
            }
    }

    init(_ body: JobMessage.Body) {
        self =
            switch body {
            case .order(.keep): .keep
            case .report(.kept): .kept
            case .report(.notKept): .notKept
            case .order(.beat): .beat
            case .peer(.header): .header
            case .order(.handOver): .handOver
            case .peer(.probe): .probe
            case .peer(.coordinating): .coordinating
            case .peer(.results): .results
            case .report(.knows): .knows
            case .order(.wantResults): .wantResults
            case .report(.heartbeat): .heartbeat
            case .order(.reply): .reply
            case .peer(.ask): .ask
            case .order(.victim): .victim
            case .order(.grant): .grant
            case .peer(.nothing): .nothing
            case .report(.finished): .finished
            case .report(.failed): .failed
            case .report(.holdings): .holdings
            case .order(.holdingsSeen): .holdingsSeen
            case .order(.fetch): .fetch
            case .order(.assemble): .assemble
            case .report(.partition): .partition
            case .order(.damaged): .damaged
            case .order(.keepOutputs): .keepOutputs
            case .report(.outputsKept): .outputsKept
            case .peer(.request): .request
            case .peer(.answer): .answer
            case .order(.takeSheet): .takeSheet
            case .peer(.leaving): .leaving
            case .peer(.staying): .staying
            case .peer(.outputsNotKept): .outputsNotKept
            case .peer(.confirmReplica): .confirmReplica
            case .peer(.replicaConfirmed): .replicaConfirmed
            }
    }
}
