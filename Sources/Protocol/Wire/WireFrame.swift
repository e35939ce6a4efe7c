public import Cluster
import SwiftProtobuf

#if canImport(FoundationEssentials)
    internal import FoundationEssentials
#else
    internal import Foundation
#endif

/// Encodes and decodes the control messages that nodes exchange over TCP, as Protocol Buffers.
public enum WireFrame {
    /// Encodes a message as the payload of a frame.
    public static func encode(_ frame: Frame) -> [UInt8] {
        var proto = ProtoFrame()
        proto.says =
            switch frame {
            case .hello(let record, let root, let keys, let rumour, let seenAt):
                .hello(ProtoHello(record, root, keys: keys, ofYou: rumour, seenAt: seenAt))
            case .packet(let message, let rumours): .packet(ProtoDatagram(message, rumours))
            case .buckets(let digests): .buckets(.with { $0.digests = digests })
            case .entries(let entries, let wanted):
                .entries(
                    .with {
                        $0.entries = entries.map(ProtoTableEntry.init)
                        $0.wanted = Data(wanted)
                    })
            case .keys(let table): .keys(ProtoKeyTable(table))
            case .job(let message): .job(ProtoJobMessage(message))
            case .jobTable(let message): .book(ProtoJobTableMessage(message))
            case .permits(let message): .permits(ProtoPermitMessage(message))
            case .names(let message): .names(ProtoNameMessage(message))
            case .dialling(.dialBack): .dialBack(true)
            case .dialling(.reached(let address)): .reachedAt(address.text)
            }
        return Field.write(proto)
    }

    /// Reads a payload. Signatures of records are not verified.
    public static func decode(_ bytes: [UInt8]) throws(WireError) -> Frame {
        let proto = try Field.read(ProtoFrame.self, bytes, "frame")
        switch try Field.requiredCase(proto.says, "frame") {
        case .hello(let hello): return try hello.decoded()
        case .packet(let packet):
            let (message, rumours) = try packet.decoded()
            return .packet(message, rumours)
        case .buckets(let buckets):
            try Field.checkCount(buckets.digests.count, most: 256, "buckets.digests")
            return .buckets(buckets.digests)
        case .entries(let entries):
            try Field.checkCount(entries.wanted.count, most: 256, "entries.wanted")
            var rows: [TableEntry] = []
            for entry in entries.entries { rows.append(try TableEntry(entry)) }
            return .entries(rows, wanted: [UInt8](entries.wanted))
        case .keys(let table): return .keys(try KeyTable(table))
        case .job(let message): return .job(try JobMessage(message))
        case .book(let message): return .jobTable(try JobTableMessage(message))
        case .permits(let message): return .permits(try PermitMessage(message))
        case .names(let message): return .names(try NameMessage(message))
        case .dialBack: return .dialling(.dialBack)
        case .reachedAt(let text):
            return .dialling(.reached(at: Address(try Field.text(text, most: 255, "reachedAt"))))
        }
    }

    /// Returns a frame's membership records, whose signatures the runtime verifies before `Cluster` sees
    /// them.
    public static func records(in frame: Frame) -> [AliveRecord] {
        switch frame {
        case .hello(let record, _, _, let rumour, _): [record] + records(in: rumour.map { [$0] } ?? [])
        case .packet(_, let rumours): records(in: rumours)
        case .entries(let entries, _): entries.map(\.record)
        case .buckets, .keys, .job, .jobTable, .permits, .names, .dialling: []
        }
    }

    /// Returns the membership records in rumours, whose signatures must be verified too.
    public static func records(in rumours: [Rumour]) -> [AliveRecord] {
        rumours.compactMap { rumour in
            if case .alive(let record) = rumour { record } else { nil }
        }
    }
}

extension ProtoHello {
    init(
        _ record: AliveRecord, _ root: MemberTable.Root, keys: UInt64, ofYou rumour: Rumour?, seenAt: Address?
    ) {
        self.init()
        self.record = Data(record.sealed)
        tableHigh = root.high
        tableLow = root.low
        self.keys = keys
        if let rumour { ofYou = ProtoRumour(rumour) }
        if let seenAt { self.seenAt = seenAt.text }
    }

    func decoded() throws(WireError) -> Frame {
        if record.isEmpty { throw .missing("hello.record") }
        let rumours = try Rumour.known(hasOfYou ? [ofYou] : [])
        let seen = hasSeenAt ? Address(try Field.text(seenAt, most: 255, "hello.seenAt")) : nil
        return .hello(
            try WireRecord.decode([UInt8](record)), MemberTable.Root(high: tableHigh, low: tableLow),
            keys: keys, ofYou: rumours.first, seenAt: seen)
    }
}

extension ProtoTableEntry {
    init(_ entry: TableEntry) {
        self.init()
        record = Data(entry.record.sealed)
        epoch = entry.version.epoch
        incarnation = entry.version.incarnation
        standing =
            switch entry.status {
            case .alive: .alive
            case .suspect: .suspect
            case .dead: .dead
            case .left: .left
            }
        shutDown = entry.hasShutDown
    }
}

extension TableEntry {
    init(_ proto: ProtoTableEntry) throws(WireError) {
        if proto.record.isEmpty { throw .missing("entry.record") }
        let standing: MemberStatus =
            switch proto.standing {
            case .unspecified: throw .missing("entry.standing")
            case .alive: .alive
            case .suspect: .suspect
            case .dead: .dead
            case .left: .left
            case .UNRECOGNIZED(let number): throw .unknown("standing \(number) of a member")
            }
        self.init(
            record: try WireRecord.decode([UInt8](proto.record)),
            version: try Field.version(proto.epoch, proto.incarnation, "entry.version"), status: standing,
            hasShutDown: proto.shutDown && standing == .dead)
    }
}
