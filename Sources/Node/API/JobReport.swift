/// The status of a job in the HTTP API, as the server encodes it and clients decode it. Decoding ignores
/// fields that a later version adds.
public struct JobReport: Codable, Equatable, Sendable {
    /// The job's id: 32 hexadecimal digits.
    public var jobID: String
    /// The status in OGC API Processes: `accepted`, `running`, `successful`, `failed` or `dismissed`.
    public var status: String
    public var title: String
    /// The name of the token that submitted the job; nil if the node uses no tokens.
    public var owner: String?
    /// The ids of the jobs whose results it reads; nil without any.
    public var inputs: [String]?
    /// Explains why the job is waiting or has failed; nil when all is well.
    public var message: String?
    /// The machine-readable form of `message`.
    public var cause: CauseReport?
    /// `running`, `complete`, `partial`, `failed` or `cancelled`.
    public var state: String
    /// The current phase, such as `planning` or `assembling`.
    public var phase: String
    /// The number of the current run, which starts at 1 and increases with each resume.
    public var run: Int
    /// The node that coordinates it.
    public var coordinator: String
    /// The nodes that store a replica of the job's record.
    public var keepers: [String]
    /// The nodes that store a replica of the job's outputs.
    public var holders: [String]
    /// Where the files are, including those of sheets and partitions; nil without outputs, and from releases
    /// up to 0.6.0.
    public var storage: StorageReport?
    /// The state of the outputs' copy in object storage; nil without one.
    public var copy: CopyReport?
    /// The total size of the outputs in bytes; nil while there are none.
    public var size: Int?
    /// When the job was submitted, as RFC 3339; nil if unknown.
    public var created: String?
    /// When the last run ended; nil while it is running.
    public var finished: String?
    /// When its last run began.
    public var started: String?
    /// Percent of the tasks that are done, as the node knows it.
    public var progress: Int?
    /// Always `process`, as OGC API Processes requires.
    public var type: String?
    /// The numbers of planned and finished tasks; nil until an event reports them.
    public var tasksTotal: Int?
    public var tasksDone: Int?
    /// The lower and upper estimate of the remaining time.
    public var secondsLeft: [Double]?

    package init(
        jobID: String, status: String, title: String, message: String? = nil, state: String, phase: String,
        run: Int,
        coordinator: String, keepers: [String], holders: [String]
    ) {
        self.jobID = jobID
        self.status = status
        self.title = title
        self.message = message
        self.state = state
        self.phase = phase
        self.run = run
        self.coordinator = coordinator
        self.keepers = keepers
        self.holders = holders
    }

    /// `tasksDone` in percent.
    public var tasksPercent: Int? {
        guard let tasksTotal, let tasksDone, tasksTotal > 0 else { return nil }
        return 100 * tasksDone / tasksTotal
    }

    /// Whether the job has outputs, but none of their replica nodes is reachable.
    public var lacksReplicas: Bool { holders.isEmpty && (ending == .done || ending == .partial) }

    /// How a job ended.
    public enum Ending: Equatable, Sendable {
        case done
        /// Some tasks failed, and the outputs mark their areas as missing.
        case partial
        /// Failed, or cancelled.
        case failed
    }

    /// How the job ended; nil while it is running.
    public var ending: Ending? {
        switch state {
        case "complete": .done
        // A partial result is not final while a new coordinator is still working on the job.
        case "partial": phase == "ended" ? .partial : nil
        case "failed", "cancelled": .failed
        default: nil
        }
    }
}

/// The response of `GET /jobs`.
public struct JobsReport: Codable, Equatable, Sendable {
    public var jobs: [JobReport]
    public var links: [String]?
    /// The number of matching jobs before `limit` is applied; nil from a node of an older version.
    public var numberMatched: Int?

    package init(jobs: [JobReport], links: [String]? = nil, numberMatched: Int? = nil) {
        self.jobs = jobs
        self.links = links
        self.numberMatched = numberMatched
    }
}

/// Lists the sheets of a mosaic: the separate files into which a large mosaic is split.
public struct SheetsReport: Codable, Equatable, Sendable {
    /// The list is empty if the mosaic is a single file.
    public var sheets: [SheetReport]
    /// Left, bottom, right and top of the whole mosaic, in units of its CRS.
    public var bounds: [Double]?

    package init(sheets: [SheetReport], bounds: [Double]?) {
        self.sheets = sheets
        self.bounds = bounds
    }
}

/// One of the sheets into which a large mosaic is cut.
public struct SheetReport: Codable, Equatable, Sendable {
    /// The job that produces the sheet.
    public var jobID: String
    /// The position in the grid of sheets, counted from the upper left.
    public var column: Int
    public var row: Int
    /// The state of the sheet's job, as in `JobReport`.
    public var state: String
    /// Explains why the sheet is waiting or has failed; nil when all is well.
    public var message: String?

    package init(jobID: String, column: Int, row: Int, state: String, message: String? = nil) {
        self.jobID = jobID
        self.column = column
        self.row = row
        self.state = state
        self.message = message
    }

    /// Whether the sheet has outputs, or is recomputing them.
    public var hasFiles: Bool { !["failed", "cancelled"].contains(state) }
}

/// The response to the deletion of a job.
public struct DeletionReport: Codable, Equatable, Sendable {
    /// The job's id: 32 hexadecimal digits.
    public var jobID: String
    public var title: String
    /// The total size of the deleted outputs in bytes; nil if the job had none.
    public var size: Int?
    /// The copy in object storage, which is not deleted; nil if there is none.
    public var copy: CopyReport?

    package init(jobID: String, title: String, size: Int? = nil, copy: CopyReport? = nil) {
        self.jobID = jobID
        self.title = title
        self.size = size
        self.copy = copy
    }
}

/// The state of the copy of a job's outputs in object storage.
public struct CopyReport: Codable, Equatable, Sendable {
    /// `waiting`, `copying` or `copied`.
    public var state: String
    /// The folder with the files: `s3://bucket/mosaics/JOB/CONTENT`.
    public var address: String
    /// The error that delays the copy, with its remedy.
    public var reason: String?

    package init(state: String, address: String, reason: String? = nil) {
        self.state = state
        self.address = address
        self.reason = reason
    }
}

/// An output file as a node offers it.
public struct OutputReport: Codable, Equatable, Sendable {
    /// The path of the file, relative to the node's URL.
    public var href: String
    /// Media type.
    public var type: String
    /// The file size in bytes.
    public var size: Int?
    /// A multihash in hexadecimal (STAC's file extension).
    public var checksum: String?
    /// The ids of the live nodes that store the file. Releases up to 0.5.0 name none.
    public var holders: [String]?

    package init(href: String, type: String, size: Int?, checksum: String?) {
        self.href = href
        self.type = type
        self.size = size
        self.checksum = checksum
    }

    enum CodingKeys: String, CodingKey {
        case href, type, holders
        case size = "file:size"
        case checksum = "file:checksum"
    }
}
