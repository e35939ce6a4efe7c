import Cluster
import Foundation
import NodeRuntime

/// A job as OGC API Processes tells it (18-062r2, section 7.12), with what this cluster adds.
struct JobAnswer: Codable {
    let jobID: String
    let type: String
    /// `accepted`, `running`, `successful`, `failed`, `dismissed`.
    let status: String
    let title: String
    /// Why it stands so, or what it waits for; nil when all is well.
    let message: String?
    let state: JobState
    /// What happens now.
    let phase: String
    let run: UInt32
    let coordinator: String
    let keepers: [String]
    /// Nodes that hold the outputs.
    let holders: [String]
    /// How the outputs' copy in object storage stands; nil without one, and in lists.
    let copy: CopyStanding?
    /// Bytes of the outputs; nil while there are none, or no holder says it.
    let size: Int?
    /// When it was submitted, when its last run began and ended, as far as this node knows: RFC 3339.
    let created: String?
    let started: String?
    let finished: String?
    /// Percent of the tasks that are done; nil while nobody knows.
    let progress: Int?

    /// - Parameters:
    ///   - size: bytes of the outputs.
    ///   - share: of the tasks, done.
    init(
        _ job: JobView, copy: CopyStanding? = nil, size: Int? = nil, times: JobTimes? = nil,
        share: Double? = nil
    ) {
        (self.copy, self.size) = (copy, size)
        func text(_ seconds: Double?) -> String? {
            seconds.map { Date(timeIntervalSince1970: $0).formatted(.iso8601) }
        }
        (created, started) = (text(times?.created), text(times?.started))
        finished = text(times?.finished)
        progress = job.state == .complete ? 100 : share.map { Int($0 * 100) }
        jobID = "\(job.id)"
        type = "process"
        title = job.title
        message = job.reason.isEmpty ? nil : job.reason
        phase = "\(job.phase)"
        run = job.run
        coordinator = "\(job.coordinator)"
        keepers = job.keepers.map { "\($0)" }
        holders = job.holders.map { "\($0)" }
        state = job.state
        status =
            switch state {
            case .running: [.accepted, .planning].contains(job.phase) ? "accepted" : "running"
            case .cancelled: "dismissed"
            case .failed: "failed"
            case .complete, .partial: "successful"
            }
    }
}

/// All jobs.
struct JobList: Codable {
    let jobs: [JobAnswer]
    let links: [String]
}

/// An output file of a finished job, with the fields of STAC's file extension.
struct Artifact: Codable {
    let href: String
    let type: String
    /// Bytes.
    let size: Int
    /// A multihash: 0xb220 (BLAKE2b-256) as a varint, 0x20 bytes, the digest.
    let checksum: String

    enum CodingKeys: String, CodingKey {
        case href, type
        case size = "file:size"
        case checksum = "file:checksum"
    }

    init(job: JobID, file: JobOutput) {
        href = "/artifacts/\(job)/\(file.name)"
        type = Self.type(of: file.name)
        (size, checksum) = (file.bytes, "a0e40220\(file.digest)")
    }

    /// The media type of an output by its name.
    static func type(of name: String) -> String {
        switch name.split(separator: ".").last {
        case "tif": "image/tiff; application=geotiff"
        case "png": "image/png"
        case "csv": "text/csv"
        case "json": "application/json"
        case "xml", "qml": "application/xml"
        default: "text/plain"
        }
    }
}
