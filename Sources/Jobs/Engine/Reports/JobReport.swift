public import Plans
public import Requests

/// A snapshot of a running job's counters, from which the progress line is drawn.
public struct RenderProgress: Sendable, Hashable {
    /// What the workers do now.
    public enum Phase: String, Sendable, Codable { case rendering, assembling }

    public var phase = Phase.rendering
    public var tasksTotal = 0
    /// The number of finished tasks, including reused and failed ones.
    public var tasksDone = 0
    /// The number of tasks whose results were cached.
    public var tasksReused = 0
    public var tasksFailed = 0
    public var pixelsTotal = 0
    public var pixelsDone = 0
    /// Compressed bytes read from sources.
    public var bytesRead = 0
    /// How often a source file was opened for its pixels.
    var filesOpened = 0
    /// The output bytes written so far and their estimated total. Both are set only during assembly.
    public var bytesWritten = 0
    public var bytesExpected = 0

    public init() {}
}

/// The final report of a job: its outputs, statistics, timings and warnings.
public struct JobSummary: Sendable, Codable {
    /// How the job ended. `partial` means that some tasks failed and their pixels are marked.
    public enum State: String, Sendable, Codable { case done, partial }

    /// The statistics and files of one output.
    public struct Output: Sendable, Codable {
        public var name: String
        public var counts: ReasonCounts
        /// The statistics cover the valid pixels, and are nil if there are none.
        public var minimum: Double?
        public var maximum: Double?
        public var mean: Double?
        public var standardDeviation: Double?
        /// Names in the output folder.
        public var files: [String]
        /// The pixels that the integer type cannot hold, or nil if there are none. They count as undefined.
        public var outOfRange: Int?
    }

    /// For zonal statistics, the number of fields and how they are named.
    public var fields: Int?
    public var fieldNaming: String?
    /// Notes on how the fields were read and measured.
    public var fieldNotes: [String]?
    public var state: State
    public var output: String
    /// The names of all output files, in the order of writing.
    public var files: [String]
    public var columns: Int
    public var rows: Int
    public var crs: String
    /// The outputs. The name is that of the released JSON field.
    public var products: [Output]
    /// Wall time from the end of planning.
    public var seconds: Double
    /// The part of `seconds` spent reading, rendering and compressing tasks.
    public var renderSeconds: Double
    public var bytesRead: Int
    /// The bytes received from servers, including file headers and blocks that were not needed.
    public var bytesDownloaded: Int?
    /// Bytes of all output files.
    public var bytesWritten: Int
    public var tasks: Int
    public var tasksReused: Int
    public var tasksFailed: Int
    /// Source blocks decoded; each block once when the cache sufficed. Clusters do not count them.
    public var blocksDecoded: Int?
    /// Error messages about sources that could not be read.
    public var failures: [String]
    public var warnings: [String]
    /// The product types and masks that the scenes were recognised as having.
    public var readAs: [RecognitionCount]?
    /// The given files, bands and dates that the job does not use, or nil if it uses all.
    public var unused: [UnusedInputs]?
    /// The number of samples assumed to be nodata in bands that declare no nodata value, or nil if none.
    public var assumedNodata: Int?
    /// The entries of `warnings` that explain why an output is empty, or has lost values to its type.
    public var emptyOutputs: [String]?
    /// The warnings of the sheets that have searched for their own scenes.
    public var sheetWarnings: [String]?
    /// Where the time of the run went.
    public var usage: JobUsage?
    /// The limiting factor, derived from `usage`.
    public var bottleneck: Bottleneck?
}

extension JobSummary {
    /// Records the downloaded bytes. The tasks' own counters cover only the blocks that they decoded.
    public mutating func count(downloaded bytes: Int) {
        if bytes > 0 {
            bytesDownloaded = bytes
            bytesRead = max(bytesRead, bytes)
        }
    }
}
