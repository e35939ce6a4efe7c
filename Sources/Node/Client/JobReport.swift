import Foundation

/// A job as a node tells of it; what a later version adds is left out.
public struct JobReport: Codable, Equatable, Sendable {
    /// 32 hexadecimal digits.
    public var jobID: String
    /// OGC's word: `accepted`, `running`, `successful`, `failed`, `dismissed`.
    public var status: String
    public var title: String
    /// Why it stands so; nil when all is well.
    public var message: String?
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
    /// When it was submitted, as RFC 3339; nil where the asked node did not see it.
    public var created: String?
    /// When its last run ended; nil while it goes on.
    public var finished: String?
    /// Tasks of the plan, and those that are done; nil until an event tells.
    public var tasksTotal: Int?
    public var tasksDone: Int?
    /// How long the rest will take, from and to.
    public var secondsLeft: [Double]?

    /// The share of the tasks that are done, in percent.
    public var progress: Int? {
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

/// The sheets of a mosaic.
public struct SheetsReport: Codable, Equatable, Sendable {
    /// None of a mosaic that is one file.
    public var sheets: [SheetReport]
    /// Left, bottom, right and top of the whole mosaic, in units of its coordinate system.
    public var bounds: [Double]?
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
}

/// How the copy of a job's outputs in object storage stands.
public struct CopyReport: Codable, Equatable, Sendable {
    /// `waiting`, `copying` or `copied`.
    public var state: String
    /// The folder with the files: `s3://bucket/mosaics/JOB/CONTENT`.
    public var address: String
    /// Why it waits, and what to do.
    public var reason: String?
}

/// A member as the answering node sees it.
public struct MemberReport: Codable, Equatable, Sendable {
    public var node: String
    /// What its operator calls it; nil while unknown, and from a node of an older version.
    public var name: String?
    /// `alive`, `suspect`, `dead`, `left`.
    public var state: String
    public var address: String
    /// Counts its starts.
    public var epoch: Int
    /// Tasks at a time.
    public var slots: Int?
    public var hasRoom: Bool?
    /// It is being drained; nil for others, and for a node of an older version.
    public var isDraining: Bool?
    /// Why it is in this state, in a sentence.
    public var why: String?
    /// What it says of itself; nil while it was not heard.
    public var facts: MemberFacts?
}

/// What a member says of itself, as far as commands show it.
public struct MemberFacts: Codable, Equatable, Sendable {
    /// What its operator calls it.
    public var name: String?
    /// Of its program.
    public var version: String?
    /// What it waits for before it leaves; nil unless it is being drained.
    public var drain: String?
}

/// The membership in one node's view.
public struct MembersReport: Codable, Equatable, Sendable {
    /// Who answers.
    public var node: String
    public var members: [MemberReport]
    /// What is wrong with the cluster as a whole; nil from a node of an older version.
    public var warnings: [String]?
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

    enum CodingKeys: String, CodingKey {
        case href, type
        case size = "file:size"
        case checksum = "file:checksum"
    }
}
