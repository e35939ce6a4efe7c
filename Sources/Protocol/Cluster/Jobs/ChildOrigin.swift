// A large mosaic is tiled into sheets. Users see one job, but the protocol runs a sub-job for each sheet,
// whose header refers to the parent job (Jobs.md, Sheets).

/// Names the job that a sheet or a partition belongs to.
public struct ChildOrigin: Hashable, Sendable {
    /// The maximum number of sheets of one mosaic.
    public static let maxCount = 65_535

    /// The job of the whole mosaic.
    public let parent: JobID
    /// The sheet's number in that mosaic, counted row by row from 1.
    public let number: Int
    /// A hash of everything that determines the sheet's files; nil for a sheet of release 0.3.0.
    public let key: Digest?
    /// The run of the parent job that requested the sheet.
    public let run: RunID

    public init(parent: JobID, number: Int, key: Digest?, run: RunID) {
        (self.parent, self.number, self.key, self.run) = (parent, number, key, run)
    }

    /// A hash that is the same on every node.
    var comparisonHash: UInt64 {
        let name = scrambled(parent.high ^ scrambled(parent.low ^ scrambled(UInt64(number))))
        return scrambled(name ^ scrambled(key?.words.0 ?? 0) ^ UInt64(run.number))
    }

    /// Returns the more complete value, since older releases drop it when they forward a header.
    static func moreComplete(_ a: ChildOrigin?, _ b: ChildOrigin?) -> ChildOrigin? {
        [a, b].compactMap(\.self).max {
            ($0.key == nil ? 0 : 1, $0.comparisonHash) < ($1.key == nil ? 0 : 1, $1.comparisonHash)
        }
    }

    /// Returns a job id for the sheet, which differs for each `attempt`.
    func id(attempt: Int) -> JobID {
        let high = scrambled(comparisonHash &+ UInt64(attempt))
        return JobID(high: high, low: scrambled(high ^ parent.low ^ (key?.words.1 ?? 0)))
    }
}

extension ChildOrigin {
    /// Release 0.3.0 identifies a sheet by the parent's id, with the sheet's number in these bits.
    private static let legacyBits: UInt64 = 0xFFFF

    /// Recognises a sheet of release 0.3.0 by its id and a title that ends like `, sheet 3, 0`.
    public init?(legacy id: JobID, title: String) {
        let titleParts = title.split(separator: ",").suffix(2)
        guard id.low & Self.legacyBits != 0, titleParts.count == 2, let column = titleParts.first,
            let row = titleParts.last,
            column.hasPrefix(" sheet "), UInt16(column.dropFirst(7)) != nil, UInt16(row.dropFirst()) != nil
        else { return nil }
        self.init(
            parent: JobID(high: id.high, low: id.low & ~Self.legacyBits),
            number: Int(id.low & Self.legacyBits), key: nil, run: .first)
    }

    /// The id under which release 0.3.0 finds the sheet, or nil if the parent's id does not allow one.
    var legacyID: JobID? {
        parent.low & Self.legacyBits == 0 ? JobID(high: parent.high, low: parent.low | UInt64(number)) : nil
    }
}

/// The progress of a mosaic's sheets.
public struct SheetTally: Hashable, Sendable {
    /// The number of sheets that have ended, successfully or not.
    public let ended: Int
    public let count: Int

    public init(ended: Int, count: Int) { (self.ended, self.count) = (ended, count) }
}

/// One sheet of a plan.
public struct PlannedSheet: Hashable, Sendable {
    /// The sheet's number in the mosaic, counted row by row from 1.
    public let number: Int
    /// A hash of all that decides its files. A later plan keeps the sheets whose keys stay.
    public let key: Digest

    /// The nodes that have most of its inputs on their own disks.
    public let readers: Set<NodeID>

    public init(number: Int, key: Digest, readers: Set<NodeID> = []) {
        (self.number, self.key, self.readers) = (number, key, readers)
    }
}

extension JobHeader {
    /// The job's own tasks wait until its sheets have ended.
    public var waitsForSheets: Bool { isLive && termState.sheets.map { $0.ended < $0.count } == true }

    /// The job is running, and its assembly has not begun.
    var isRendering: Bool { isLive && termState.phase != .assembling }

    /// The run is complete.
    public var isComplete: Bool { if case .complete = state.outcome { true } else { false } }

    /// Returns whether the run is complete and a live or suspect node has its outputs on a sound disk.
    func isServed(in view: PeerView) -> Bool {
        isComplete && outputReplicas.contains(where: view.hasSoundReplicas)
    }
}

extension [JobHeader] {
    /// Returns the job whose outputs count, among several jobs for the same sheet.
    public func bestSheet(in view: PeerView) -> JobHeader? {
        func rank(_ header: JobHeader) -> (Int, RunID, JobID) {
            let kind =
                header.isServed(in: view)
                ? 4 : header.isLive ? 3 : header.isComplete ? 2 : header.state.outcome.outputs == nil ? 0 : 1
            return (kind, header.origin?.run ?? .first, header.id)
        }
        return self.max { rank($0) < rank($1) }
    }
}
