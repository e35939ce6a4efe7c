/// The records of all names that a node knows, including tombstones.
public struct NameTable: Sendable {
    /// Users can create this many names, and give this many of them a schedule.
    public static let maxNames = 1000
    public static let maxSchedules = 200
    /// The limit with tombstones. Their digests fit into one frame.
    public static let maxRecords = 50_000

    private var records: [String: (record: NameRecord, digest: UInt64)] = [:]
    private var namesInUse: Set<String> = []
    /// The sum of the records' digests.
    private(set) var root: UInt64 = 0

    /// The record or the tombstone of a name.
    public subscript(name: String) -> NameRecord? { records[name]?.record }

    /// The names that are not removed, sorted.
    public var names: [String] { namesInUse.sorted() }

    var isEmpty: Bool { records.isEmpty }
    var digests: [UInt64] { records.values.map(\.digest).sorted() }

    /// Returns the records that a node with these digests lacks.
    func records(besides digests: [UInt64]) -> [NameRecord] {
        let known = Set(digests)
        return records.values.filter { !known.contains($0.digest) }.map(\.record).sorted { $0.name < $1.name }
    }

    /// Merges a record, and returns whether the table has changed.
    mutating func merge(_ other: NameRecord, jobs: JobTable) -> Bool {
        let old = records[other.name]
        guard old != nil || records.count < Self.maxRecords else { return false }
        var new = (old?.record ?? other).merged(with: other)
        new.tidy(by: jobs)
        guard new != old?.record else { return false }
        let digest = new.digest
        records[new.name] = (new, digest)
        root = root &- (old?.digest ?? 0) &+ digest
        if new.isRemoved { namesInUse.remove(new.name) } else { namesInUse.insert(new.name) }
        return true
    }

    /// Returns why no job can be submitted under a name, or nil if one can.
    public func refusal(toAddTo name: String, isScheduled: Bool) -> String? {
        let remedy = "remove one with arbutus schedule rm NAME"
        if self[name]?.schedule != nil {
            return isScheduled
                ? nil
                : "\(name) has a schedule, whose next update would replace this job; give an interval to "
                    + "replace its request, or first run arbutus schedule rm \(name)"
        }
        if self[name] == nil, records.count >= Self.maxRecords {
            return "the cluster has had \(Self.maxRecords) different names; use one of them again"
        }
        if !namesInUse.contains(name), namesInUse.count >= Self.maxNames {
            return "the cluster has \(Self.maxNames) names, which is the limit; \(remedy)"
        }
        guard isScheduled, namesInUse.count(where: { self[$0]?.schedule != nil }) >= Self.maxSchedules else {
            return nil
        }
        return "the cluster has \(Self.maxSchedules) schedules, which is the limit; \(remedy)"
    }
}
