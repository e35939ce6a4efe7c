// A large mosaic is tiled into sheets. Users see one job, but the protocol runs a child job for each sheet
// (ChildJobs.md, Sheets).

/// The progress of a mosaic's sheets.
public struct SheetTally: Hashable, Sendable {
    /// The number of sheets that have ended, successfully or not.
    public let ended: Int
    public let count: Int

    public init(ended: Int, count: Int) {
        self.ended = ended
        self.count = count
    }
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
        self.number = number
        self.key = key
        self.readers = readers
    }
}

extension JobHeader {
    /// The job's own tasks wait until its sheets have ended.
    public var waitsForSheets: Bool { isLive && termState.sheets.map { $0.ended < $0.count } == true }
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
