// What nodes say of jobs over HTTP, as the server writes it and clients read it.

/// A job as a node tells of it; what a later version adds is left out.
public struct JobReport: Codable, Equatable, Sendable {
    /// 32 hexadecimal digits.
    public var jobID: String
    /// OGC's word: `accepted`, `running`, `successful`, `failed`, `dismissed`.
    public var status: String
    public var title: String
    /// The name of the token that submitted it; nil where the node has no tokens.
    public var owner: String?
    /// Why it stands so; nil when all is well.
    public var message: String?
    /// The code and the values of that.
    public var cause: CauseReport?
    /// `running`, `complete`, `partial`, `failed` or `cancelled`.
    public var state: String
    /// What happens now.
    public var phase: String
    /// Counts the attempts from 1.
    public var run: Int
    /// The node that coordinates it.
    public var coordinator: String
    /// Nodes that keep its record.
    public var keepers: [String]
    /// Nodes that hold its outputs.
    public var holders: [String]
    /// How the outputs' copy in object storage stands; nil without one.
    public var copy: CopyReport?
    /// Bytes of its outputs; nil while there are none.
    public var size: Int?
    /// When it was submitted, as RFC 3339; nil where nobody remembers.
    public var created: String?
    /// When its last run ended; nil while it goes on.
    public var finished: String?
    /// When its last run began.
    public var started: String?
    /// Percent of the tasks that are done, as the node knows it.
    public var progress: Int?
    /// OGC's `process`.
    public var type: String?
    /// Tasks of the plan, and those that are done; nil until an event tells.
    public var tasksTotal: Int?
    public var tasksDone: Int?
    /// How long the rest will take, from and to.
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

    /// It has a mosaic, and every node that has a copy is away.
    public var lacksHolders: Bool { holders.isEmpty && (ending == .done || ending == .partial) }

    /// How a job ended.
    public enum Ending: Equatable, Sendable {
        case done
        /// Some tasks failed; holes are marked.
        case partial
        /// Failed, or cancelled.
        case failed
    }

    /// Nil while it goes on.
    public var ending: Ending? {
        switch state {
        case "complete": .done
        // A partial of an earlier reign, while a later one still works on the job, is no end.
        case "partial": phase == "ended" ? .partial : nil
        case "failed", "cancelled": .failed
        default: nil
        }
    }
}

/// All jobs.
public struct JobsReport: Codable, Equatable, Sendable {
    public var jobs: [JobReport]
    public var links: [String]?
    /// How many jobs there are without the question's `limit`; nil from a node of an older version.
    public var numberMatched: Int?

    package init(jobs: [JobReport], links: [String]? = nil, numberMatched: Int? = nil) {
        (self.jobs, self.links, self.numberMatched) = (jobs, links, numberMatched)
    }
}

/// The sheets of a mosaic.
public struct SheetsReport: Codable, Equatable, Sendable {
    /// None of a mosaic that is one file.
    public var sheets: [SheetReport]
    /// Left, bottom, right and top of the whole mosaic, in units of its coordinate system.
    public var bounds: [Double]?

    package init(sheets: [SheetReport], bounds: [Double]?) { (self.sheets, self.bounds) = (sheets, bounds) }
}

/// A sheet of a mosaic that is cut into some.
public struct SheetReport: Codable, Equatable, Sendable {
    /// The job whose outputs it is.
    public var jobID: String
    /// Its place among the others, counted from the upper left.
    public var column: Int
    public var row: Int
    /// As that of a job.
    public var state: String
    /// Why it stands so; nil when all is well.
    public var message: String?

    package init(jobID: String, column: Int, row: Int, state: String, message: String? = nil) {
        (self.jobID, self.column, self.row) = (jobID, column, row)
        (self.state, self.message) = (state, message)
    }

    /// It has outputs, or is making them again.
    public var hasFiles: Bool { !["failed", "cancelled"].contains(state) }
}

/// What was deleted of a job.
public struct DeletionReport: Codable, Equatable, Sendable {
    /// 32 hexadecimal digits.
    public var jobID: String
    public var title: String
    /// Bytes of its outputs; nil when it had none.
    public var size: Int?
    /// The copy in object storage, which stays; nil without one.
    public var copy: CopyReport?

    package init(jobID: String, title: String, size: Int? = nil, copy: CopyReport? = nil) {
        self.jobID = jobID
        self.title = title
        self.size = size
        self.copy = copy
    }
}

/// How the copy of a job's outputs in object storage stands.
public struct CopyReport: Codable, Equatable, Sendable {
    /// `waiting`, `copying` or `copied`.
    public var state: String
    /// The folder with the files: `s3://bucket/mosaics/JOB/CONTENT`.
    public var address: String
    /// Why it waits, and what to do.
    public var reason: String?

    package init(state: String, address: String, reason: String? = nil) {
        (self.state, self.address, self.reason) = (state, address, reason)
    }
}

/// An output file as a node offers it.
public struct OutputReport: Codable, Equatable, Sendable {
    /// Below the node's address.
    public var href: String
    /// Media type.
    public var type: String
    /// Bytes.
    public var size: Int?
    /// A multihash in hexadecimal (STAC's file extension).
    public var checksum: String?
    /// The ids of the live nodes that store the file. Releases up to 0.5.0 name none.
    public var holders: [String]?

    package init(href: String, type: String, size: Int?, checksum: String?) {
        (self.href, self.type, self.size, self.checksum) = (href, type, size, checksum)
    }

    enum CodingKeys: String, CodingKey {
        case href, type, holders
        case size = "file:size"
        case checksum = "file:checksum"
    }
}
