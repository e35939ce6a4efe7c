/// Counts the nodes that died while they led each phase of a job (Jobs.md, Jobs that kill nodes).
///
/// A death may have nothing to do with the job, so the count never fails a job. It only moves the phase into
/// a child process.
public struct PhaseDeaths: Hashable, Sendable {
    /// After this many deaths, a phase runs in a child process.
    public static let limit: UInt32 = 2
    private static let phases: [JobPhase] = [.planning, .running, .assembling]

    private var planning: UInt32 = 0
    private var running: UInt32 = 0
    private var assembling: UInt32 = 0

    /// Takes the `counts` of a stored or received header.
    public init(_ counts: [UInt32] = []) {
        let known = (counts.prefix(3) + [0, 0, 0]).map { min($0, Self.limit) }
        (planning, running, assembling) = (known[0], known[1], known[2])
    }

    /// The deaths in planning, rendering and assembly.
    public var counts: [UInt32] { [planning, running, assembling] }

    /// Whether no node has died.
    public var isEmpty: Bool { planning + running + assembling == 0 }

    /// Returns whether a phase has to run in a child process.
    public func isolates(_ phase: JobPhase) -> Bool {
        !isEmpty && zip(Self.phases, counts).contains { $0 == phase && $1 == Self.limit }
    }

    /// A coordinator may die of a task before others learn that planning is over.
    var isolatesTasks: Bool { planning + running >= Self.limit }

    /// Partitions are assembled while tasks still run, so the deaths of both phases count for them.
    var isolatesPartitions: Bool { running + assembling >= Self.limit }

    mutating func add(in phase: JobPhase) {
        self = PhaseDeaths(zip(Self.phases, counts).map { $0 == phase ? $1 + 1 : $1 })
    }

    /// Takes the higher counts, since a header that a release up to 0.5.0 stored has none.
    func merged(with other: PhaseDeaths) -> PhaseDeaths {
        self == other ? self : PhaseDeaths(zip(counts, other.counts).map { max($0, $1) })
    }
}
