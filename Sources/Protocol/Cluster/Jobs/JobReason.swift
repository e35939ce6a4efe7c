/// Explains the state of a job or task. Programs use the code and the values. The text is only displayed,
/// even by nodes that do not know the code, and is never parsed.
public struct JobReason: Hashable, Sendable, CustomStringConvertible {
    /// What kind of reason it is.
    public enum Code: String, CaseIterable, Sendable {
        /// Any other error, including unknown codes from other releases.
        case other
        /// These codes report the progress of planning.
        case findingScenes, openingFiles, checkingScenes
        /// Reports how many sheets (sub-jobs of a tiled mosaic) have ended.
        case makingSheets
        /// Planning waits for nodes that may have its scenes.
        case waitingForNodes
        /// Planning will be retried after a transient error.
        case waitingToRetry
        /// A task cannot read a file.
        case unreadable
        /// No node has the memory that the job needs. The tally has the limit and the need, in MB.
        case noMemory
        /// A task made no progress.
        case hung
        /// A task gave two different results.
        case conflict
        case tasksFailed, sheetsFailed
        /// A lost result was computed again, and differs from the first.
        case inputChanged
        /// A node has the memory, but other work is using it.
        case waitingForMemory
        /// A disk, a server or another node does not answer a read.
        case waitingForRead
        /// The tasks of other users have the slots.
        case waitingForTurn
        /// The job killed the child process that planned or assembled it.
        case crashed
        /// The outputs are those of an earlier run. The tally has that run and the present one.
        case republished
        /// Requests to a server wait, because the cluster is using all the connections that it may.
        case waitingForConnection
        /// The only nodes that have the scenes or can do the work have no connection to the coordinator.
        case waitingForLink
        /// Reports how many tasks of a stage have ended, which measures the job's area statistics.
        case measuringArea
        /// Planning waits for the result of another job, which is running or offline.
        case waitingForJob

        /// Whether the code reports progress and not a problem.
        public var isProgress: Bool {
            [.findingScenes, .openingFiles, .checkingScenes, .makingSheets, .measuringArea].contains(self)
        }

        /// Whether the reason's text already says that the job is waiting, and for what.
        public var isWait: Bool {
            [.waitingForNodes, .waitingToRetry, .waitingForLink, .waitingForJob].contains(self)
                || isWaitOfNode
        }

        /// Whether the work waits for a resource of a node: memory, a read, a connection or a slot.
        var isWaitOfNode: Bool {
            [.noMemory, .waitingForMemory, .waitingForRead, .waitingForConnection, .waitingForTurn].contains(
                self)
        }
    }

    /// A count out of a total.
    public struct Tally: Hashable, Sendable {
        public let count: Int
        public let total: Int

        public init(_ count: Int, of total: Int) {
            self.count = count
            self.total = total
        }
    }

    /// The maximum number of nodes that a reason names.
    public static let maxNodes = 4
    /// The maximum number of bytes of a file's address.
    public static let maxFileBytes = 1024
    /// The empty reason, which means that all is well.
    public static let none = JobReason("")

    public let code: Code
    /// The message for users.
    public private(set) var text: String
    /// The counts that the reason reports, such as finished or failed items out of a total.
    public let tally: Tally?
    /// The nodes that are awaited or at fault.
    public let nodes: [NodeID]
    /// The file that a task cannot read.
    public private(set) var file: String?

    public init(
        _ text: String, code: Code = .other, tally: Tally? = nil, nodes: [NodeID] = [], file: String? = nil
    ) {
        self.text = text
        self.code = code
        self.tally = tally
        self.nodes = Array(nodes.prefix(Self.maxNodes))
        self.file = file?.cut(toBytes: Self.maxFileBytes)
    }

    public var description: String { text }

    /// Whether all is well.
    public var isEmpty: Bool { text.isEmpty }

    /// Whether the reason blocks the work.
    public var blocksWork: Bool { !isEmpty && !code.isProgress }

    /// A key that is equal for failures with one cause, such as different parts of one unreadable file.
    var cause: [String] { [code.rawValue, file ?? ([.other, .unreadable].contains(code) ? text : "")] }

    /// An upper estimate of the encoded size in bytes.
    var encodedSize: Int {
        text.utf8.count + (code == .other ? 0 : 40 + 8 * nodes.count + (file?.utf8.count ?? 0))
    }

    /// Returns the reason with its text truncated to `limit` bytes.
    func cut(toBytes limit: Int) -> JobReason {
        var short = self
        short.text = text.cut(toBytes: limit)
        return short
    }

    /// The reason as a header stores it: truncated, and without the file.
    var forHeader: JobReason {
        var short = cut(toBytes: JobHeader.noteLimit)
        short.file = nil
        return short
    }

    /// Chooses between two reasons commutatively. The bare text that older releases stored loses.
    static func moreComplete(_ one: JobReason, _ other: JobReason) -> JobReason {
        guard one.text == other.text else { return one.text > other.text ? one : other }
        func rank(_ reason: JobReason) -> [UInt64] {
            let numbers = [
                Code.allCases.firstIndex(of: reason.code), reason.tally?.count, reason.tally?.total,
            ]
            return numbers.map { UInt64(clamping: ($0 ?? -1) + 1) } + reason.nodes.map(\.short)
        }
        return rank(one).lexicographicallyPrecedes(rank(other)) ? other : one
    }
}

extension JobReason: ExpressibleByStringInterpolation {
    /// A reason without a code of its own.
    public init(stringLiteral text: String) { self.init(text) }
}

extension JobReason {
    /// Says that a job needs a larger node. Both sizes are in the terms of `EngineState.memory`.
    public static func noMemory(needed: Int, largest: Int) -> JobReason {
        let need = (needed + EngineState.baseMemory) / 1_000_000 + 1
        let limit = (largest + EngineState.baseMemory) / 1_000_000
        return JobReason(
            "waiting for a node with \(need) MB of memory; the largest has \(limit) MB. "
                + "Start one with --memory \(need)MB", code: .noMemory, tally: Tally(limit, of: need))
    }
}
