// A mosaic in sheets is one job for people, and a job for each sheet in the protocol. What ties them together
// is in their headers (Jobs.md, Sheets).

/// Names the job that a sheet or a partition belongs to.
public struct SheetOrigin: Hashable, Sendable {
    /// The most sheets of one mosaic.
    public static let maxCount = 65_535

    /// The job of the whole mosaic.
    public let whole: JobID
    /// The sheet's place in that mosaic, counted row by row from 1.
    public let number: Int
    /// A hash of all that decides the sheet's files; nil for a sheet of release 0.3.0.
    public let key: Digest?
    /// The run of the whole that wanted it.
    public let run: RunID

    /// Sheet `number` of `whole`.
    public init(whole: JobID, number: Int, key: Digest?, run: RunID) {
        (self.whole, self.number, self.key, self.run) = (whole, number, key, run)
    }

    /// A hash that is the same on every node.
    var word: UInt64 {
        let name = scrambled(whole.high ^ scrambled(whole.low ^ scrambled(UInt64(number))))
        return scrambled(name ^ scrambled(key?.words.0 ?? 0) ^ UInt64(run.number))
    }

    /// The one that says more. An older node hands headers on without it.
    static func fuller(_ a: SheetOrigin?, _ b: SheetOrigin?) -> SheetOrigin? {
        [a, b].compactMap(\.self).max { ($0.key == nil ? 0 : 1, $0.word) < ($1.key == nil ? 0 : 1, $1.word) }
    }

    /// An id for the sheet's job; another one for each `attempt`.
    func id(attempt: Int) -> JobID {
        let high = scrambled(word &+ UInt64(attempt))
        return JobID(high: high, low: scrambled(high ^ whole.low ^ (key?.words.1 ?? 0)))
    }
}

extension SheetOrigin {
    /// Release 0.3.0 knows sheets by their ids alone: that of the whole, with their number in these bits.
    private static let legacyBits: UInt64 = 0xFFFF

    /// What a header of release 0.3.0 says by its id, and by a title that ends like `, sheet 3, 0`.
    public init?(legacy id: JobID, title: String) {
        let words = title.split(separator: ",").suffix(2)
        guard id.low & Self.legacyBits != 0, words.count == 2, let column = words.first, let row = words.last,
            column.hasPrefix(" sheet "), UInt16(column.dropFirst(7)) != nil, UInt16(row.dropFirst()) != nil
        else { return nil }
        self.init(
            whole: JobID(high: id.high, low: id.low & ~Self.legacyBits),
            number: Int(id.low & Self.legacyBits), key: nil, run: .first)
    }

    /// The id under which a node of that release finds the sheet; nil when there is none.
    var legacyID: JobID? {
        whole.low & Self.legacyBits == 0 ? JobID(high: whole.high, low: whole.low | UInt64(number)) : nil
    }
}

/// How far the sheets of a mosaic are.
public struct SheetTally: Hashable, Sendable {
    /// Those that have ended, well or not.
    public let ended: Int
    /// All of them.
    public let count: Int

    /// So many of `count` have ended.
    public init(ended: Int, count: Int) { (self.ended, self.count) = (ended, count) }
}

/// One sheet of a plan.
public struct PlannedSheet: Hashable, Sendable {
    /// Its place in the mosaic, counted row by row from 1.
    public let number: Int
    /// A hash of all that decides its files. A later plan keeps the sheets whose keys stay.
    public let key: Digest

    /// The nodes that have most of its inputs on their own disks.
    public let readers: Set<NodeID>

    /// A sheet as the planner describes it.
    public init(number: Int, key: Digest, readers: Set<NodeID> = []) {
        (self.number, self.key, self.readers) = (number, key, readers)
    }
}

extension JobHeader {
    /// The job's own tasks wait until its sheets have ended.
    public var waitsForSheets: Bool { isLive && reign.sheets.map { $0.ended < $0.count } == true }

    /// The job is running, and its assembly has not begun.
    var isRendering: Bool { isLive && reign.phase != .assembling }

    /// The run is complete.
    public var isComplete: Bool { if case .complete = state.manifest { true } else { false } }

    /// The run is complete, and a node that may answer has its outputs.
    func isServed(in view: PeerView) -> Bool { isComplete && outputHolders.contains(where: view.mayAnswer) }
}

extension [JobHeader] {
    /// Of the jobs that made or make one sheet, the one whose outputs count.
    public func bestSheet(in view: PeerView) -> JobHeader? {
        func rank(_ header: JobHeader) -> (Int, RunID, JobID) {
            let kind =
                header.isServed(in: view)
                ? 4 : header.isLive ? 3 : header.isComplete ? 2 : header.state.manifest.outputs == nil ? 0 : 1
            return (kind, header.sheet?.run ?? .first, header.id)
        }
        return self.max { rank($0) < rank($1) }
    }
}
