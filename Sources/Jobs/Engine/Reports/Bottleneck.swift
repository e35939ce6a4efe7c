import Foundation

/// The one thing that limited a run most, and whether more nodes would help (Monitoring.md).
public struct Bottleneck: Codable, Equatable, Sendable {
    /// What a run can be limited by.
    public enum Kind: String, Codable, Sendable { case cpu, server, peer, disk, planning, assembly, waiting }

    /// What a job writes, which decides how many nodes can assemble it.
    enum Files { case one, many, table }

    /// Tasks are limited by their input if they wait for this share of their time, and longer than they
    /// compute.
    private static let inputShare = 0.4
    /// A job counts as waiting if its total task time is below this fraction of a long rendering phase.
    private static let idleShare = 0.25
    private static let minIdleSeconds = 5.0

    public let kind: Kind
    /// The conclusion as a sentence without a full stop.
    public let text: String

    /// - Parameter preparations: what else the job did before its tasks, such as "measuring the area".
    init(_ usage: JobUsage, slots: Int, files: Files, preparations: [String] = []) {
        let whole = usage.planningSeconds + usage.renderingSeconds + usage.assemblySeconds
        let rendering = usage.tasks > 0 ? usage.renderingSeconds : 0
        func part(_ seconds: Double) -> String {
            "\(Int((100 * seconds / max(whole, 1e-9)).rounded())) % of the time"
        }
        let cause: String
        if usage.planningSeconds > max(rendering, usage.assemblySeconds) {
            kind = .planning
            cause =
                preparations.isEmpty
                ? "finding and opening the scenes (\(part(usage.planningSeconds))); "
                    + "more nodes help only with many scenes that they can all read"
                : "\(preparations.joined(separator: ", ")) and planning (\(part(usage.planningSeconds)))"
        } else if usage.assemblySeconds >= rendering {
            kind = .assembly
            cause = "writing the output files (\(part(usage.assemblySeconds))); \(Self.advice(on: files))"
        } else if let source = usage.sources.first,
            usage.waitSeconds > max(usage.cpuSeconds, Self.inputShare * usage.taskSeconds)
        {
            kind = source.kind
            cause = Self.cause(source, seconds: rendering)
        } else if rendering > Self.minIdleSeconds, usage.taskSeconds < Self.idleShare * rendering {
            kind = .waiting
            cause =
                "waiting for other jobs, nodes or scenes; tasks ran for at most \(part(usage.taskSeconds))"
        } else {
            kind = .cpu
            cause =
                usage.tasks > slots
                ? "CPU; more cores or nodes will help, up to one core per task (\(usage.tasks) tasks)"
                : "CPU; more nodes will not help, because the job has only "
                    + (usage.tasks == 1 ? "one task" : "\(usage.tasks) tasks")
        }
        text = "Limited by " + cause
    }

    private static func advice(on files: Files) -> String {
        switch files {
        case .one: "more nodes will not help, unless the mosaic is cut into sheets"
        case .many: "more nodes help with large files, up to one node per file"
        case .table: "more nodes will not help"
        }
    }

    private static func cause(_ source: JobUsage.Source, seconds: Double) -> String {
        let megabytes = Double(source.bytes) / 1e6 / seconds
        let rate =
            megabytes < 0.95
            ? String(format: "%.0f kB/s", megabytes * 1000)
            : String(format: megabytes < 9.95 ? "%.1f MB/s" : "%.0f MB/s", megabytes)
        return switch source.kind {
        case .server: "downloads from \(source.name) at \(rate); more nodes will not help"
        case .peer:
            "reading scenes from the disk of node \(source.name) at \(rate); "
                + "more nodes will not help, unless they have the scenes too"
        default:
            "reading scenes from disk at \(rate); "
                + "more nodes will not help, unless they have the scenes on their own disks"
        }
    }
}
