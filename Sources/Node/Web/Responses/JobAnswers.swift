package import API
package import Basics
import Cluster
import Foundation
import NodeDisk
import NodeRuntime
import NodeState

/// Builds the HTTP API's report from the node's internal view of a job.
extension JobReport {
    /// Describes a job as in OGC API Processes (18-062r2, section 7.12), with additional fields.
    ///
    /// - Parameters:
    ///   - size: the size of the outputs in bytes.
    ///   - share: the fraction of tasks that are done.
    init(
        _ job: JobView, copy: StorageCopyStatus? = nil, size: Int? = nil, times: JobTimes? = nil,
        share: Double? = nil
    ) {
        func timestamp(_ seconds: Double?) -> String? {
            seconds.map { Date(timeIntervalSince1970: $0).formatted(.iso8601) }
        }
        let status =
            switch job.state {
            case .running: [.accepted, .planning].contains(job.phase) ? "accepted" : "running"
            case .cancelled: "dismissed"
            case .failed: "failed"
            case .complete, .partial: "successful"
            }
        self.init(
            jobID: "\(job.id)", status: status, title: job.title,
            message: job.reason.isEmpty ? nil : job.reason,
            state: job.state.rawValue, phase: "\(job.phase)", run: Int(job.run),
            coordinator: "\(job.coordinator)",
            keepers: job.recordReplicas.map { "\($0)" }, holders: job.outputReplicas.map { "\($0)" })
        self.copy = copy?.report
        self.size = size
        cause = job.cause
        type = "process"
        created = timestamp(times?.created)
        started = timestamp(times?.started)
        finished = timestamp(times?.finished)
        progress = job.state == .complete ? 100 : share.map { Int($0 * 100) }
    }
}

extension OutputReport {
    /// The checksum is a multihash: 0xb220 (BLAKE2b-256) as a varint, 0x20 bytes, the digest.
    init(job: JobID, file: JobOutput) {
        self.init(
            href: "/artifacts/\(job)/\(file.name)", type: Self.type(of: file.name), size: file.bytes,
            checksum: "a0e40220\(file.digest)")
        holders = file.replicas.map { "\($0)" }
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

extension WarningReport {
    /// Converts a warning, and removes credentials from the URLs in it.
    package init(_ warning: JobWarning) {
        self.init(code: warning.code.rawValue, scenes: warning.scenes, text: warning.sentence.withoutSecrets)
    }
}
