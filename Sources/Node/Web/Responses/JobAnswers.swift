package import API
import Cluster
import Foundation
package import Mosaic
import NodeRuntime
import Raster

extension JobReport {
    /// A job as OGC API Processes tells it (18-062r2, section 7.12), with what this cluster adds.
    ///
    /// - Parameters:
    ///   - size: bytes of the outputs.
    ///   - share: of the tasks, done.
    init(
        _ job: JobView, copy: CopyStanding? = nil, size: Int? = nil, times: JobTimes? = nil,
        share: Double? = nil
    ) {
        func text(_ seconds: Double?) -> String? {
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
            keepers: job.keepers.map { "\($0)" }, holders: job.holders.map { "\($0)" })
        self.copy = copy?.report
        self.size = size
        cause = job.cause
        type = "process"
        created = text(times?.created)
        started = text(times?.started)
        finished = text(times?.finished)
        progress = job.state == .complete ? 100 : share.map { Int($0 * 100) }
    }
}

extension OutputReport {
    /// The checksum is a multihash: 0xb220 (BLAKE2b-256) as a varint, 0x20 bytes, the digest.
    init(job: JobID, file: JobOutput) {
        self.init(
            href: "/artifacts/\(job)/\(file.name)", type: Self.type(of: file.name), size: file.bytes,
            checksum: "a0e40220\(file.digest)")
        holders = file.holders.map { "\($0)" }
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
    /// Without what opens the addresses in it.
    package init(_ warning: JobWarning) {
        self.init(code: warning.code.rawValue, scenes: warning.scenes, text: warning.sentence.withoutSecrets)
    }
}
