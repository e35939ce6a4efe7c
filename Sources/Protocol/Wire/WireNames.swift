public import Cluster
import Foundation
import SwiftProtobuf

/// Encodes and decodes the record of a name, for the journal.
public enum WireNames {
    /// Returns the bytes of a record.
    public static func encode(_ record: NameRecord) -> [UInt8] { Field.write(ProtoNameRecord(record)) }

    /// Reads a record. The caller checks `isPlausible`.
    public static func decode(_ bytes: [UInt8]) throws(WireError) -> NameRecord {
        try NameRecord(Field.read(ProtoNameRecord.self, bytes, "name"))
    }
}

extension ProtoNameMessage {
    init(_ message: NameMessage) {
        self.init()
        switch message {
        case .summary(let clock, let root, let answer, let waits):
            summary = .with { ($0.clock, $0.root, $0.answer, $0.waits) = (Int64(clock), root, answer, waits) }
        case .digests(let all): digests = .with { $0.digests = all }
        case .records(let all): records = .with { $0.records = all.map(ProtoNameRecord.init) }
        }
    }
}

extension NameMessage {
    init(_ proto: ProtoNameMessage) throws(WireError) {
        switch try Field.requiredCase(proto.says, "names") {
        case .summary(let summary):
            try Field.checkCount(summary.waits.count, most: NameTable.maxNames, "names.waits")
            let longest = summary.waits.map { max($0.utf8.count, $1.utf8.count) }.max() ?? 0
            try Field.checkCount(longest, most: Self.waitLimit, "names.waits")
            self = .summary(
                clock: Int(summary.clock), root: summary.root, answer: summary.answer, waits: summary.waits)
        case .digests(let list):
            try Field.checkCount(list.digests.count, most: NameTable.maxRecords, "names.digests")
            self = .digests(list.digests)
        case .records(let list):
            try Field.checkCount(list.records.count, most: Self.maxRecords, "names.records")
            var records: [NameRecord] = []
            for record in list.records { records.append(try NameRecord(record)) }
            self = .records(records)
        }
    }
}

extension ProtoNameRecord {
    fileprivate init(_ record: NameRecord) {
        self.init()
        name = record.name
        generation = Int64(record.generation)
        removed = record.isRemoved
        owner = record.owner
        versions = record.versions.map { version in
            .with {
                $0.job = Data(version.job)
                $0.order = Int64(version.order)
                $0.due = Int64(version.due)
                $0.inputs = version.inputs
                $0.scheduled = version.isScheduled
                $0.wasComplete = version.wasComplete
                $0.warning = version.warning
            }
        }
        if let known = record.schedule {
            schedule = .with {
                $0.revision = Int64(known.revision)
                $0.salt = Data(known.salt)
                $0.request = Data(known.request)
                $0.interval = Int64(known.interval)
                $0.anchor = Int64(known.anchor)
                $0.paused = known.isPaused
                $0.user = known.user
                if let token = known.token { $0.token = Data(token) }
                $0.requestChanges = Int64(known.changes.request)
                $0.tokenChanges = Int64(known.changes.token)
                $0.timingChanges = Int64(known.changes.timing)
                $0.pauseChanges = Int64(known.changes.pause)
                guard let rule = known.calendar else { return }
                ($0.zone, $0.minute, $0.monthly) = (rule.zone, Int64(rule.minute), rule.isMonthly)
            }
        }
        triggerNumber = Int64(record.trigger.number)
        triggerTime = Int64(record.trigger.time)
        check = .with {
            $0.order = Int64(record.check.order)
            $0.due = Int64(record.check.due)
            $0.trigger = Int64(record.check.trigger)
            $0.failures = Int64(record.check.failures)
            $0.error = record.check.error
            $0.formerSuccess = Int64(record.check.formerSuccess)
            ($0.goneCount, $0.goneSum) = (Int64(record.check.goneCount), record.check.goneSum)
        }
    }
}

extension NameRecord {
    fileprivate init(_ proto: ProtoNameRecord) throws(WireError) {
        self.init(
            name: proto.name, generation: Int(proto.generation), isRemoved: proto.removed, owner: proto.owner)
        try Field.checkCount(proto.versions.count, most: 2 * Self.maxVersions, "name.versions")
        for version in proto.versions {
            versions.append(
                NameVersion(
                    job: try Field.job(version.job, "name.versions.job"), order: Int(version.order),
                    due: Int(version.due),
                    inputs: version.inputs, isScheduled: version.scheduled, wasComplete: version.wasComplete))
            versions[versions.count - 1].warning = version.warning
        }
        if proto.hasSchedule {
            let stored = proto.schedule
            schedule = Schedule(
                salt: try Field.job(stored.salt, "schedule.salt"),
                request: try Field.digest(stored.request, "schedule.request"),
                interval: Int(stored.interval), anchor: Int(stored.anchor), user: stored.user,
                token: try Field.digest(stored.hasToken, stored.token, "schedule.token"))
            schedule?.revision = Int(stored.revision)
            schedule?.isPaused = stored.paused
            schedule?.changes.request = Int(stored.requestChanges)
            schedule?.changes.token = Int(stored.tokenChanges)
            schedule?.changes.timing = Int(stored.timingChanges)
            schedule?.changes.pause = Int(stored.pauseChanges)
            if !stored.zone.isEmpty {
                schedule?.calendar = CalendarRule(
                    minute: Int(stored.minute), zone: stored.zone, isMonthly: stored.monthly)
            }
        }
        trigger = UpdateTrigger(number: Int(proto.triggerNumber), time: Int(proto.triggerTime))
        let last = proto.check
        check = UpdateCheck(
            order: Int(last.order), due: Int(last.due), trigger: Int(last.trigger),
            failures: Int(last.failures), error: last.error)
        check.formerSuccess = Int(last.formerSuccess)
        (check.goneCount, check.goneSum) = (Int(last.goneCount), last.goneSum)
    }
}
