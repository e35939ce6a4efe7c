// This file defines the messages, events and actions of names and schedules.

/// A message with which two nodes synchronise their names and compare their clocks.
public enum NameMessage: Equatable, Sendable {
    /// The sender's clock and the digest of its records. `answer` asks for the receiver's. `waits` says what
    /// the sender's checks of schedules wait for, by name.
    case summary(clock: Int, root: UInt64, answer: Bool, waits: [String: String] = [:])
    /// The digests of all the sender's records, after the roots differed. It asks for the other records.
    case digests([UInt64])
    case records([NameRecord])

    /// The maximum number of records in a message.
    public static let maxRecords = 100
    /// The maximum size in bytes of the reason why a check waits.
    public static let waitLimit = 256

    /// An upper estimate of the encoded size in bytes.
    var encodedSize: Int {
        switch self {
        case .summary(_, _, _, let waits):
            waits.reduce(28) { $0 + 10 + $1.key.utf8.count + $1.value.utf8.count }
        case .digests(let digests): 10 + 8 * digests.count
        case .records(let records): records.reduce(10) { $0 + $1.encodedSize }
        }
    }
}

/// A user's change of a name. The runtime has checked that the user may make it.
public enum NameChange: Equatable, Sendable {
    /// Makes a submitted job the newest version. A schedule replaces the former one.
    case add(NameVersion, Schedule?, owner: String)
    case pause
    /// A token replaces the schedule's.
    case resume(token: Digest?)
    case setInterval(Int, CalendarRule? = nil)
    case runNow
    case remove
}

/// One attempt to bring a name up to date.
public struct ScheduledUpdate: Equatable, Sendable {
    public let name: String
    public let schedule: Schedule
    /// The time that `now` means in the request.
    public let due: Int
    /// The id of the job, if one is needed.
    public let job: JobID
    /// The jobs that the names in the request stand for.
    public let inputs: [String: JobID]
    /// The version whose scenes the update must not lose.
    public let current: JobHeader?
    let trigger: Int
    /// The order of the check that this one follows.
    let lastCheck: Int
    /// Tells this attempt from earlier ones that were cancelled.
    let began: Instant
}

/// What a check has found.
public struct CheckResult: Equatable, Sendable {
    /// The value for `NameVersion.inputs`.
    public let inputs: UInt64
    /// The encoded request with the scenes of the check's search, which the job must use.
    public let request: [UInt8]
    /// Whether the job of the current version has read something else, whatever its own check had found.
    public var isStale = false
    /// A hash of each scene that the current version has and that is gone, the oldest first.
    public var gone: [UInt64] = []
    /// Names these scenes, or says that they could not be compared.
    public var warning = ""

    public init(inputs: UInt64, request: [UInt8]) {
        self.inputs = inputs
        self.request = request
    }
}

/// What the runtime reports about names.
public indirect enum NameEvent: Equatable, Sendable {
    /// This machine's clock shows these seconds since 1970. It is reported at the start, and then regularly.
    case clock(Int)
    /// These records were on the disk at the start.
    case restored([NameRecord])
    /// The record with this digest is on disk, with the request of its schedule.
    case persisted(name: String, digest: UInt64)
    /// `NameAction.answered` follows with the same number.
    case change(name: String, NameChange, number: UInt64)
    /// The request of a schedule is here, and reads these results.
    case reads(name: String, NameInputs)
    /// The check waits for an input, or continues.
    case checkWaits(ScheduledUpdate, reason: String?)
    case checked(ScheduledUpdate, CheckResult)
    case submitted(ScheduledUpdate)
    /// The check or the submission has failed.
    case failed(ScheduledUpdate, reason: String)
}

/// What the runtime has to do for names.
public indirect enum NameAction: Equatable, Sendable {
    /// Store the record and the request of its schedule. This is repeated until `NameEvent.persisted`.
    case persist(NameRecord)
    /// Take a snapshot of the inputs. Then `checked`, or `failed` once it makes no progress.
    case check(ScheduledUpdate)
    /// Stop a check that no longer counts.
    case cancel(ScheduledUpdate)
    case submit(ScheduledUpdate, request: [UInt8])
    case answered(number: UInt64, UserAnswer)
}
