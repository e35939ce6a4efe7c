/// Why a job or a task stands as it does. Programs go by the code and the values. The text is for people, and
/// for nodes that do not know the code: nobody looks into it (Jobs.md, Reasons).
public struct JobReason: Hashable, Sendable, CustomStringConvertible {
    /// What kind of reason it is.
    public enum Code: String, CaseIterable, Sendable {
        /// Any other error, and whatever a node of another version says.
        case other
        /// How far planning is.
        case findingScenes, openingFiles, checkingScenes
        /// How many sheets have ended.
        case makingSheets
        /// Planning waits for nodes that may have its scenes.
        case waitingForNodes
        /// Planning tries again after an error that may pass.
        case waitingToRetry
        /// A task cannot read a file.
        case unreadable
        /// No node has the memory that the job needs. The tally has the limit and the need, in MB.
        case noMemory
        /// A task did not get on.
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

        /// It tells how far the work is, and nothing hinders that.
        public var isProgress: Bool {
            [.findingScenes, .openingFiles, .checkingScenes, .makingSheets].contains(self)
        }

        /// Its text says what is waited for, and that it is.
        public var isWait: Bool { self == .waitingForNodes || self == .waitingToRetry || isWaitOfNode }

        /// The work waits for something that a node lacks.
        var isWaitOfNode: Bool {
            [.noMemory, .waitingForMemory, .waitingForRead, .waitingForTurn].contains(self)
        }
    }

    /// So many of so many.
    public struct Tally: Hashable, Sendable {
        public let count: Int
        public let total: Int

        public init(_ count: Int, of total: Int) { (self.count, self.total) = (count, total) }
    }

    /// The most nodes that a reason names.
    public static let maxNodes = 4
    /// The most bytes of a file's address.
    public static let maxFileBytes = 1024
    /// All is well.
    public static let none = JobReason("")

    public let code: Code
    /// A sentence.
    public private(set) var text: String
    /// What is done, or has failed.
    public let tally: Tally?
    /// Those that are waited for, or are at fault.
    public let nodes: [NodeID]
    /// The one that cannot be read; only of tasks.
    public private(set) var file: String?

    public init(
        _ text: String, code: Code = .other, tally: Tally? = nil, nodes: [NodeID] = [], file: String? = nil
    ) {
        (self.text, self.code, self.tally) = (text, code, tally)
        self.nodes = Array(nodes.prefix(Self.maxNodes))
        self.file = file?.cut(toBytes: Self.maxFileBytes)
    }

    public var description: String { text }

    /// Whether all is well.
    public var isEmpty: Bool { text.isEmpty }

    /// It keeps the work from going on.
    public var hinders: Bool { !isEmpty && !code.isProgress }

    /// Equal for tasks that fail of one thing, as at different places of one file.
    var cause: [String] { [code.rawValue, file ?? ([.other, .unreadable].contains(code) ? text : "")] }

    /// Bytes on the wire, counted generously.
    var encodedSize: Int {
        text.utf8.count + (code == .other ? 0 : 40 + 8 * nodes.count + (file?.utf8.count ?? 0))
    }

    /// With a text of at most so many bytes.
    func cut(toBytes limit: Int) -> JobReason {
        var short = self
        short.text = text.cut(toBytes: limit)
        return short
    }

    /// As a job's header holds it.
    var forHeader: JobReason {
        var short = cut(toBytes: JobHeader.noteLimit)
        short.file = nil
        return short
    }

    /// The same one of two, whichever comes first. An older node hands on the text alone, which loses.
    static func fuller(_ one: JobReason, _ other: JobReason) -> JobReason {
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
        let (need, limit) = (
            (needed + EngineState.baseMemory) / 1_000_000 + 1, (largest + EngineState.baseMemory) / 1_000_000
        )
        return JobReason(
            "waiting for a node with \(need) MB of memory; the largest has \(limit) MB. "
                + "Start one with --memory \(need)MB", code: .noMemory, tally: Tally(limit, of: need))
    }
}
